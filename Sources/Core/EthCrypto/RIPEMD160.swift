import CLibCrypto

/// RIPEMD-160 (ISO/IEC 10118-3), which Ethereum has in a precompiled contract only.
package enum RIPEMD160 {
    /// The hash of `bytes`, 20 bytes.
    package static func hash(_ bytes: UnsafeRawBufferPointer) -> [UInt8] {
        [UInt8](unsafeUninitializedCapacity: Int(RIPEMD160_DIGEST_LENGTH)) { digest, count in
            starling_ripemd160(
                bytes.assumingMemoryBound(to: UInt8.self).baseAddress, bytes.count, digest.baseAddress)
            count = digest.count
        }
    }
}
