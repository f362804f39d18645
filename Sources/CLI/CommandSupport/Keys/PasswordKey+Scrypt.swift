import CSodium
import StarlingEthCrypto

extension PasswordKey {
    /// scrypt (RFC 7914). `n` must be a power of two, and `r` and `p` positive.
    ///
    /// It uses libsodium, because OpenSSL refuses n = 2^18 with r = 1, which Ethereum keystores use.
    ///
    /// - Complexity: O(n r p), with 128 n r bytes of memory.
    static func scrypt(_ password: [UInt8], salt: [UInt8], n: Int, r: Int, p: Int) throws(SetupError) -> [UInt8] {
        var key = [UInt8](repeating: 0, count: 32)
        guard sodium_init() >= 0,
            crypto_pwhash_scryptsalsa208sha256_ll(
                password, password.count, salt, salt.count, UInt64(n), UInt32(r), UInt32(p), &key, key.count) == 0
        else { throw SetupError("scrypt can't allocate the \((128 * n * r) >> 20) MiB of memory that it needs") }
        return key
    }
}
