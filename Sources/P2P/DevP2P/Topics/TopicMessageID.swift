public import StarlingPrimitives

/// The id of a topic's message: the first 16 bytes of a collision-resistant hash.
///
/// With 16 bytes, finding a second message for a given id takes 2^128 attempts. An author who makes two messages with
/// the same id only suppresses one of their own.
@frozen
public struct TopicMessageID: FixedBytes {
    @usableFromInline var a: UInt64 = 0
    @usableFromInline var b: UInt64 = 0

    /// Creates the all-zero id.
    @inlinable public init() {}

    /// Creates an id from two numbers, for programs that don't hash.
    @inlinable
    public init(_ high: UInt64, _ low: UInt64) {
        a = high.bigEndian
        b = low.bigEndian
    }

    /// Takes the first 16 bytes of a hash.
    public init(prefixOf hash: Hash32) {
        self.init()
        hash.withUnsafeBytes { source in
            withUnsafeMutableBytes { $0.copyMemory(from: UnsafeRawBufferPointer(rebasing: source[..<Self.byteCount])) }
        }
    }

    /// Compares the bytes.
    @inlinable
    public static func < (left: Self, right: Self) -> Bool {
        left.a != right.a ? left.a.bigEndian < right.a.bigEndian : left.b.bigEndian < right.b.bigEndian
    }
}
