import CLibCrypto
public import Primitives

/// A 160-bit value of BitTorrent: a SHA-1 hash, an info hash, or an ID or key in its DHT.
public struct Hash20: FixedBytes {
    private var storage: Address = Address()

    /// Creates the value with all bytes zero.
    public init() {}

    /// Computes the SHA-1 hash of the bytes.
    public init(sha1Of bytes: ArraySlice<UInt8>) {
        self.init()
        bytes.withUnsafeBufferPointer { input in
            withUnsafeMutableBytes { _ = SHA1(input.baseAddress, input.count, $0.baseAddress) }
        }
    }

    /// The bytes in hexadecimal, without a prefix.
    public var description: String { hex }

    public static func < (left: Self, right: Self) -> Bool { left.storage < right.storage }
}
