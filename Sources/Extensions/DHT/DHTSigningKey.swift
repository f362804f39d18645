import StarlingBencode
public import StarlingPrimitives

/// An Ed25519 private key that signs mutable DHT values (BEP 44).
public struct DHTSigningKey: Sendable, CustomReflectable {
    /// The key by which others find and verify the values.
    public let publicKey: Hash32
    private let seed: [UInt8]

    /// Derives the key from a secret seed (RFC 8032). Returns nil unless the seed has 32 bytes.
    public init?(seed: [UInt8]) {
        guard let publicKey = Ed25519.publicKey(seed: seed).flatMap({ Hash32($0) }) else { return nil }
        (self.publicKey, self.seed) = (publicKey, seed)
    }

    /// Omits the seed, so that printing a key doesn't reveal it.
    public var customMirror: Mirror { Mirror(self, children: ["publicKey": publicKey]) }

    /// Signs a byte string of at most 996 bytes.
    ///
    /// - Parameters:
    ///   - value: the bytes to publish.
    ///   - salt: at most 64 bytes that distinguish the values of this key.
    ///   - sequence: not negative, and higher than that of the value to replace.
    /// - Returns: the value with its signature.
    /// - Throws: if an argument is outside these limits.
    public func sign(_ value: [UInt8], salt: [UInt8] = [], sequence: Int64) throws(DHTError) -> SignedValue {
        try sign(bencoded: Bencode.bytes(value).encoded, salt: salt, sequence: sequence)
    }

    package func sign(bencoded: [UInt8], salt: [UInt8], sequence: Int64) throws(DHTError) -> SignedValue {
        let message: [UInt8] = SignedValue.message(salt: salt, sequence: sequence, bencoded: bencoded)
        let value: SignedValue = SignedValue(
            publicKey: publicKey, salt: salt, sequence: sequence, bencoded: bencoded,
            signature: Ed25519.sign(message, seed: seed) ?? [])
        if let defect = DHTItem.signed(value).defect { throw defect }
        return value
    }
}
