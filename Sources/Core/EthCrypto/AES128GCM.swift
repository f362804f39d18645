import CLibCrypto

/// AES-128 in Galois/counter mode (NIST SP 800-38D), which encrypts and authenticates the messages of discv5.
///
/// An instance decrypts successive messages without allocating. Use the static functions for one-off messages.
package struct AES128GCM: Sendable {
    private var context = CipherContext(BlockCipher.aes128GCM)

    /// Creates a reusable decryptor that isn't tied to a key.
    package init() {}

    /// The length of the tag that follows the ciphertext: 16.
    package static var tagByteCount: Int { 16 }
    /// The length of a nonce: 12.
    package static var nonceByteCount: Int { 12 }

    /// Encrypts `plaintext`, and authenticates it together with `data`, which isn't encrypted. The tag follows the
    /// ciphertext.
    ///
    /// A nonce must never be used twice with the same key. Another length than 16 for the key or 12 for the nonce
    /// traps.
    package static func seal(
        _ plaintext: [UInt8], key: [UInt8], nonce: [UInt8], authenticating data: [UInt8]
    ) -> [UInt8] {
        let context = context(key, nonce)
        defer { EVP_CIPHER_CTX_free(context) }
        var written: Int32 = 0
        var isDone =
            EVP_EncryptInit_ex2(context, BlockCipher.aes128GCM.pointer, key, nonce, nil) == 1
            && EVP_EncryptUpdate(context, nil, &written, data, Int32(data.count)) == 1
        var sealed = plaintext + [UInt8](repeating: 0, count: tagByteCount)
        sealed.withUnsafeMutableBufferPointer { bytes in
            guard let start = bytes.baseAddress else { return }
            isDone =
                isDone && EVP_EncryptUpdate(context, start, &written, start, Int32(plaintext.count)) == 1
                && EVP_EncryptFinal_ex(context, start + plaintext.count, &written) == 1
                && EVP_CIPHER_CTX_ctrl(
                    context, EVP_CTRL_AEAD_GET_TAG, Int32(tagByteCount), start + plaintext.count) == 1
        }
        precondition(isDone, "AES-GCM encrypts every plaintext")
        return sealed
    }

    /// Decrypts the output of `seal`; nil if the tag doesn't authenticate the key, nonce, ciphertext and `data`.
    ///
    /// Another length than 16 for the key or 12 for the nonce traps.
    package static func open(
        _ sealed: some Collection<UInt8>, key: [UInt8], nonce: [UInt8], authenticating data: [UInt8]
    ) -> [UInt8]? {
        var cipher = AES128GCM()
        var bytes = [UInt8](sealed)
        let isAuthentic = nonce.withUnsafeBytes { nonce in
            data.withUnsafeBytes { cipher.open(&bytes, key: key, nonce: nonce, authenticating: $0) }
        }
        return isAuthentic ? bytes : nil
    }

    /// Decrypts `bytes` in place. Returns false if authentication fails, in which case `bytes` is unspecified.
    package mutating func open(
        _ bytes: inout [UInt8], key: [UInt8], nonce: UnsafeRawBufferPointer, authenticating data: UnsafeRawBufferPointer
    ) -> Bool {
        precondition(key.count == 16 && nonce.count == Self.nonceByteCount, "a key has 16 bytes and a nonce 12")
        let count = bytes.count - Self.tagByteCount
        guard count >= 0 else { return false }
        let context = context.use()
        let isAuthentic = bytes.withUnsafeMutableBufferPointer { bytes in
            guard let start = bytes.baseAddress else { return false }
            var written: Int32 = 0
            let (nonce, data) = (nonce.assumingMemoryBound(to: UInt8.self), data.assumingMemoryBound(to: UInt8.self))
            return EVP_DecryptInit_ex2(context, nil, key, nonce.baseAddress, nil) == 1
                // OpenSSL takes a call without bytes for the end of the message.
                && (data.isEmpty || EVP_DecryptUpdate(context, nil, &written, data.baseAddress, Int32(data.count)) == 1)
                && EVP_DecryptUpdate(context, start, &written, start, Int32(count)) == 1
                && EVP_CIPHER_CTX_ctrl(context, EVP_CTRL_AEAD_SET_TAG, Int32(Self.tagByteCount), start + count) == 1
                && EVP_DecryptFinal_ex(context, start + count, &written) == 1
        }
        bytes.removeLast(Self.tagByteCount)
        return isAuthentic
    }

    private static func context(_ key: [UInt8], _ nonce: [UInt8]) -> OpaquePointer {
        precondition(key.count == 16 && nonce.count == nonceByteCount, "a key has 16 bytes and a nonce 12")
        guard let context = EVP_CIPHER_CTX_new() else { preconditionFailure("out of memory") }
        return context
    }
}
