import CLibCrypto
public import StarlingPrimitives

/// SHA-256 (FIPS 180-4). Ethereum hashes with Keccak; SHA-256 is the hash of the key derivation and MAC of ECIES.
public enum SHA256 {
    /// The hash of the concatenation of `parts`.
    public static func hash(_ parts: UnsafeRawBufferPointer...) -> Hash32 {
        var context = SHA256_CTX()
        starling_sha256_init(&context)
        for part in parts { starling_sha256_update(&context, part.baseAddress, part.count) }
        return Hash32(writtenBy: { starling_sha256_final(&context, $0) })
    }

    /// The hash of `bytes`, without a copy if they are contiguous in memory.
    public static func hash(_ bytes: some Collection<UInt8>) -> Hash32 {
        if let hash = bytes.withContiguousStorageIfAvailable({ hash(UnsafeRawBufferPointer($0)) }) { return hash }
        return Array(bytes).withUnsafeBytes { hash($0) }
    }
}
