import CLibCrypto

/// Ed25519 signatures (RFC 8032) with libcrypto, which checks the lengths of keys and signatures.
enum Ed25519 {
    static func publicKey(seed: [UInt8]) -> [UInt8]? {
        guard let key = EVP_PKEY_new_raw_private_key(EVP_PKEY_ED25519, nil, seed, seed.count) else { return nil }
        defer { EVP_PKEY_free(key) }
        var (bytes, count): ([UInt8], Int) = ([UInt8](repeating: 0, count: 32), 32)
        return EVP_PKEY_get_raw_public_key(key, &bytes, &count) == 1 ? bytes : nil
    }

    static func sign(_ message: [UInt8], seed: [UInt8]) -> [UInt8]? {
        var (signature, count): ([UInt8], Int) = ([UInt8](repeating: 0, count: 64), 64)
        let isSigned: Bool = using(EVP_PKEY_new_raw_private_key(EVP_PKEY_ED25519, nil, seed, seed.count)) {
            EVP_DigestSignInit($0, nil, nil, nil, $1) == 1
                && EVP_DigestSign($0, &signature, &count, message, message.count) == 1
        }
        return isSigned ? signature : nil
    }

    static func verify(_ signature: [UInt8], of message: [UInt8], publicKey: [UInt8]) -> Bool {
        using(EVP_PKEY_new_raw_public_key(EVP_PKEY_ED25519, nil, publicKey, publicKey.count)) {
            EVP_DigestVerifyInit($0, nil, nil, nil, $1) == 1
                && EVP_DigestVerify($0, signature, signature.count, message, message.count) == 1
        }
    }

    /// Calls `body` with a new digest context and the key, and frees both.
    private static func using(_ key: OpaquePointer?, _ body: (OpaquePointer, OpaquePointer) -> Bool) -> Bool {
        defer { EVP_PKEY_free(key) }
        guard let key, let context = EVP_MD_CTX_new() else { return false }
        defer { EVP_MD_CTX_free(context) }
        return body(context, key)
    }
}
