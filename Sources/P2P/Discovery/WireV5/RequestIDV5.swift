import StarlingPrimitives

/// The id of a request, up to eight bytes, which its response repeats (discv5-wire.md, "Protocol Messages").
package struct RequestIDV5: Hashable, Sendable {
    /// The maximum size of an id, in bytes.
    package static let maxByteCount = 8

    /// The bytes as a big-endian number.
    private let value: UInt64
    private let count: UInt8

    /// An id of eight bytes.
    package init(_ number: UInt64) {
        value = number
        count = 8
    }

    /// The id with these bytes; nil for more than eight.
    package init?(_ bytes: some Collection<UInt8>) {
        guard bytes.count <= Self.maxByteCount else { return nil }
        value = UInt64(bigEndianBytes: bytes)
        count = UInt8(bytes.count)
    }

    /// The number that was passed to `init(_:)`; nil if the ID doesn't have eight bytes.
    var number: UInt64? { count == 8 ? value : nil }

    /// The bytes on the wire.
    package var bytes: [UInt8] { withUnsafeBytes(of: value.bigEndian) { Array($0.suffix(Int(count))) } }
}

extension RequestIDV5: ExpressibleByArrayLiteral {
    /// The id with these bytes. More than eight trap.
    package init(arrayLiteral bytes: UInt8...) {
        precondition(bytes.count <= Self.maxByteCount, "a request id has at most eight bytes")
        value = UInt64(bigEndianBytes: bytes)
        count = UInt8(bytes.count)
    }
}
