package import StarlingEthCrypto
package import StarlingPrimitives

/// The keys of a session, and the proof of identity by which it begins (discv5-theory.md, "Handshake Steps").
package struct SessionKeysV5: Hashable, Sendable {
    /// The 16-byte key for messages from the initiator, the node that responded to the WHOAREYOU packet.
    package let initiator: [UInt8]
    /// The 16-byte key for messages from the recipient, the node that sent the WHOAREYOU packet.
    package let recipient: [UInt8]

    /// - Parameters:
    ///   - secret: the ECDH shared secret of one node's ephemeral key and the other's static key, a compressed point.
    ///   - challenge: the challenge-data: the masking-iv and the header of the WHOAREYOU packet.
    package init(secret: [UInt8], challenge: [UInt8], initiator: NodeID, recipient: NodeID) {
        let info = Array("discovery v5 key agreement".utf8) + initiator.bytes + recipient.bytes
        let keys = HKDFSHA256.derive(secret, salt: challenge, info: info, count: 32)
        self.initiator = Array(keys.prefix(16))
        self.recipient = Array(keys.suffix(16))
    }

    /// Checks the handshake that answers a WHOAREYOU packet, and derives the keys; nil if it doesn't prove the sender's
    /// identity.
    ///
    /// - Parameters:
    ///   - sender: the initiator's public key, from its record.
    ///   - challenge: the challenge-data of the WHOAREYOU packet.
    ///   - key: the recipient's private key.
    /// - Complexity: a signature check, a square root and a multiplication on the curve (about 70 us).
    package init?(accepting handshake: HandshakeV5, of sender: PublicKey, challenge: [UInt8], by key: PrivateKey) {
        let recipient = key.publicKey.nodeID
        guard
            Self.verify(
                handshake.signature, challenge, ephemeralKey: handshake.ephemeralKey, recipient: recipient, by: sender),
            let ephemeral = try? PublicKey(compressed: handshake.ephemeralKey),
            let secret = try? key.sharedPoint(with: ephemeral)
        else { return nil }
        self.init(secret: secret, challenge: challenge, initiator: handshake.source, recipient: recipient)
    }

    /// What the initiator signs with its static key.
    private static func proof(_ challenge: [UInt8], _ ephemeralKey: [UInt8], _ recipient: NodeID) -> Hash32 {
        SHA256.hash(Array("discovery v5 identity proof".utf8) + challenge + ephemeralKey + recipient.bytes)
    }

    /// The initiator's id-signature, 64 bytes.
    package static func sign(
        _ challenge: [UInt8], ephemeralKey: [UInt8], recipient: NodeID, by key: PrivateKey
    ) -> [UInt8] {
        let signature = key.sign(proof(challenge, ephemeralKey, recipient))
        return signature.r.bytes + signature.s.bytes
    }

    /// Whether a signature of 64 bytes is that of the initiator's key.
    package static func verify(
        _ signature: [UInt8], _ challenge: [UInt8], ephemeralKey: [UInt8], recipient: NodeID, by key: PublicKey
    ) -> Bool {
        Signature(signature + [0])?.verify(proof(challenge, ephemeralKey, recipient), by: key) ?? false
    }
}
