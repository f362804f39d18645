import StarlingDiscovery
import StarlingEthCrypto
import StarlingPrimitives
import StarlingSansIO

/// The recipient's side of a discv5 session, for a node of a `DiscoveryCrowd`.
struct CrowdSessionV5 {
    private let key: PrivateKey
    private let peer: PublicKey
    private var challenge: [UInt8] = []
    private var keys: SessionKeysV5?

    init(key: PrivateKey, peer: PublicKey) {
        self.key = key
        self.peer = peer
    }

    /// Decrypts a message or a handshake; nil if the sender needs a challenge.
    mutating func open(_ packet: PacketV5) -> MessageV5? {
        if case .handshake(let handshake) = packet.authdata {
            keys = SessionKeysV5(accepting: handshake, of: peer, challenge: challenge, by: key)
        }
        guard let keys,
            let plaintext = AES128GCM.open(
                packet.message, key: keys.initiator, nonce: packet.nonce, authenticating: packet.head)
        else { return nil }
        return try? MessageV5(plaintext)
    }

    /// Returns the WHOAREYOU datagram for a packet.
    mutating func challenge(_ packet: PacketV5, random: inout NodeRandom) -> [UInt8] {
        let response = PacketV5(
            .whoareyou(idNonce: random.bytes(16), recordSeq: 0), nonce: packet.nonce, maskingIV: random.bytes(16))
        challenge = response.head
        return response.masked(for: peer.nodeID, message: [])
    }

    func seal(_ message: MessageV5, random: inout NodeRandom) -> [UInt8]? {
        guard let keys else { return nil }
        let packet = PacketV5(
            .message(from: key.publicKey.nodeID), nonce: random.bytes(12), maskingIV: random.bytes(16))
        let sealed = AES128GCM.seal(
            message.encoded, key: keys.recipient, nonce: packet.nonce, authenticating: packet.head)
        return packet.masked(for: peer.nodeID, message: sealed)
    }
}
