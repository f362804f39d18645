package import StarlingBencode
public import StarlingPrimitives

/// A mutable value in the DHT (BEP 44). Only the owner of the key can update it, but anyone can republish it.
public struct SignedValue: Hashable, Sendable {
    /// The publisher's Ed25519 public key.
    public let publicKey: Hash32
    /// Distinguishes the values of one publisher. It may be empty.
    public let salt: [UInt8]
    /// The version. A value with a higher number replaces one with a lower number.
    public let sequence: Int64
    /// The value in bencoding, exactly as it was signed.
    public let bencoded: [UInt8]
    package let signature: [UInt8]

    package init(publicKey: Hash32, salt: [UInt8], sequence: Int64, bencoded: [UInt8], signature: [UInt8]) {
        (self.publicKey, self.salt, self.sequence) = (publicKey, salt, sequence)
        (self.bencoded, self.signature) = (bencoded, signature)
    }

    /// The value; nil if it is a bencoded number, list or dictionary instead of a byte string.
    public var value: [UInt8]? { (try? BencodeReader.parse(bencoded[...]))?.bytes }

    /// The key under which a publisher's value is stored.
    package static func key(publicKey: Hash32, salt: [UInt8]) -> Hash20 {
        Hash20(sha1Of: (publicKey.bytes + salt)[...])
    }

    /// The bytes that the signature covers.
    static func message(salt: [UInt8], sequence: Int64, bencoded: [UInt8]) -> [UInt8] {
        let prefix: [UInt8] = salt.isEmpty ? [] : Array("4:salt".utf8) + Bencode.bytes(salt).encoded
        return prefix + Array("3:seqi\(sequence)e1:v".utf8) + bencoded
    }

    var isAuthentic: Bool {
        let message: [UInt8] = Self.message(salt: salt, sequence: sequence, bencoded: bencoded)
        return sequence >= 0 && Ed25519.verify(signature, of: message, publicKey: publicKey.bytes)
    }
}
