import StarlingPrimitives

/// The key derivation HKDF with SHA-256 (RFC 5869).
package enum HKDFSHA256 {
    /// Derives `count` bytes from a secret. More than 8,160 bytes trap.
    ///
    /// - Parameters:
    ///   - salt: the key of the extraction; it isn't secret.
    ///   - info: what the derived bytes are for.
    package static func derive(_ secret: [UInt8], salt: [UInt8], info: [UInt8], count: Int) -> [UInt8] {
        precondition(count <= 255 * 32, "HKDF derives at most 255 blocks")
        let key = HMACSHA256.authenticate(key: salt, secret).bytes
        var derived: [UInt8] = []
        var block: [UInt8] = []
        var number: UInt8 = 0
        while derived.count < count {
            number += 1
            block = HMACSHA256.authenticate(key: key, block, info, [number]).bytes
            derived += block
        }
        return Array(derived.prefix(count))
    }
}
