import CLibCrypto
import CSecp256k1

/// A private key with its chain code, from which child keys are derived (BIP-32).
package struct ExtendedKey: Sendable {
    /// The first index of a hardened child, which paths write as `0'`.
    package static let hardened: UInt32 = 1 << 31

    package let key: PrivateKey
    private let chainCode: [UInt8]

    /// Returns the 64-byte seed of a mnemonic (BIP-39). Both texts must be in Unicode normalization form KD.
    package static func seed(mnemonic: String, passphrase: String = "") -> [UInt8] {
        let salt: [UInt8] = Array("mnemonic\(passphrase)".utf8)
        var seed: [UInt8] = [UInt8](repeating: 0, count: 64)
        let status: Int32 = PKCS5_PBKDF2_HMAC(
            mnemonic, Int32(mnemonic.utf8.count), salt, Int32(salt.count), 2048, EVP_sha512(), 64, &seed)
        precondition(status == 1, "OpenSSL has PBKDF2 with SHA-512")
        return seed
    }

    /// Creates the master key of a seed.
    ///
    /// - Throws: `invalidPrivateKey`, with a probability below 2^-127.
    package init(seed: [UInt8]) throws(CryptoError) {
        let digest: [UInt8] = Self.hmacSHA512(key: Array("Bitcoin seed".utf8), seed)
        self.init(key: try PrivateKey(digest.prefix(32)), chainCode: Array(digest.suffix(32)))
    }

    private init(key: PrivateKey, chainCode: [UInt8]) { (self.key, self.chainCode) = (key, chainCode) }

    /// Returns the key at a derivation path that is relative to this key.
    ///
    /// - Throws: `invalidPrivateKey`, with a probability below 2^-127 for each index.
    package func descendant(at path: [UInt32]) throws(CryptoError) -> ExtendedKey {
        var current: ExtendedKey = self
        for index in path { current = try current.child(index) }
        return current
    }

    private func child(_ index: UInt32) throws(CryptoError) -> ExtendedKey {
        var message: [UInt8] = index >= Self.hardened ? [0] + key.bytes : key.publicKey.compressed
        withUnsafeBytes(of: index.bigEndian) { message.append(contentsOf: $0) }
        let digest: [UInt8] = Self.hmacSHA512(key: chainCode, message)
        var scalar: [UInt8] = key.bytes
        guard secp256k1_ec_seckey_tweak_add(Secp256k1.context, &scalar, Array(digest.prefix(32))) == 1 else {
            throw .invalidPrivateKey
        }
        return ExtendedKey(key: try PrivateKey(scalar), chainCode: Array(digest.suffix(32)))
    }

    private static func hmacSHA512(key: [UInt8], _ message: [UInt8]) -> [UInt8] {
        var digest: [UInt8] = [UInt8](repeating: 0, count: 64)
        let isComputed: Bool = HMAC(EVP_sha512(), key, Int32(key.count), message, message.count, &digest, nil) != nil
        precondition(isComputed, "OpenSSL has HMAC with SHA-512")
        return digest
    }
}
