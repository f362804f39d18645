import CLibCrypto

/// Derives a 32-byte key from a password.
package enum PasswordKey {
    /// PBKDF2 with HMAC-SHA256 (RFC 8018). `iterations` must be 1 to `Int32.max`.
    package static func pbkdf2(_ password: [UInt8], salt: [UInt8], iterations: Int) -> [UInt8] {
        var key = [UInt8](repeating: 0, count: 32)
        let status = PKCS5_PBKDF2_HMAC(
            password.map { CChar(truncatingIfNeeded: $0) }, Int32(password.count), salt, Int32(salt.count),
            Int32(iterations), EVP_sha256(), Int32(key.count), &key)
        precondition(status == 1, "OpenSSL has PBKDF2 with SHA-256")
        return key
    }
}
