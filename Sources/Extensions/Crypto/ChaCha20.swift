import CLibCrypto
public import StarlingPrimitives

/// The ChaCha20 stream cipher (RFC 8439), without authentication.
public enum ChaCha20 {
    /// Returns `bytes` XORed with the keystream, starting at block 0. Encryption and decryption are the same operation.
    ///
    /// Never encrypt two different messages with the same key and nonce.
    ///
    /// - Parameters:
    ///   - bytes: less than 2 GiB; more traps.
    ///   - nonce: 12 bytes; another length traps. The default of zeros suits keys that are used only once.
    public static func apply(
        to bytes: [UInt8], key: Hash32, nonce: [UInt8] = [UInt8](repeating: 0, count: 12)
    ) -> [UInt8] {
        precondition(nonce.count == 12, "a ChaCha20 nonce has 12 bytes")
        guard let context = EVP_CIPHER_CTX_new() else { preconditionFailure("out of memory") }
        defer { EVP_CIPHER_CTX_free(context) }
        var output: [UInt8] = bytes
        var written: Int32 = 0
        // OpenSSL's IV is the 32-bit block counter, followed by the nonce.
        let isDone: Bool =
            EVP_EncryptInit_ex2(context, EVP_chacha20(), key.bytes, [0, 0, 0, 0] + nonce, nil) == 1
            && EVP_EncryptUpdate(context, &output, &written, bytes, Int32(bytes.count)) == 1
        precondition(isDone && written == bytes.count, "OpenSSL's default provider has ChaCha20")
        return output
    }
}
