import CLibCrypto
public import StarlingPrimitives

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

    /// Computes the SHA-1 hash of all the bytes that `body` passes to its argument.
    package static func sha1<Failure>(_ body: (_ update: ([UInt8]) -> Void) throws(Failure) -> Void) throws(Failure)
        -> Hash20
    {
        let context = EVP_MD_CTX_new()
        defer { EVP_MD_CTX_free(context) }
        let isReady = context != nil && EVP_DigestInit_ex(context, EVP_sha1(), nil) == 1
        precondition(isReady, "libcrypto can't compute SHA-1")
        try body { _ = EVP_DigestUpdate(context, $0, $0.count) }
        var hash = Hash20()
        hash.withUnsafeMutableBytes { _ = EVP_DigestFinal_ex(context, $0.baseAddress, nil) }
        return hash
    }

    /// The bytes in hexadecimal, without a prefix.
    public var description: String { hex }

    public static func < (left: Self, right: Self) -> Bool { left.storage < right.storage }
}
