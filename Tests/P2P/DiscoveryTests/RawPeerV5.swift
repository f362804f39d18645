import StarlingEthCrypto
import StarlingNodeRecord
import StarlingPrimitives
import StarlingSansIO

@testable import StarlingDiscovery

/// A discv5 peer made of single packets.
struct RawPeerV5 {
    let key: PrivateKey
    let endpoint: Endpoint
    let record: NodeRecord
    let node: NodeID
    let nodeKey: PublicKey
    var random: NodeRandom
    /// The keys of the session with the node: to write, to read.
    var session: (write: [UInt8], read: [UInt8])?

    /// - Parameter hasAddress: whether the peer's record names its endpoint.
    init(_ number: UInt64, _ endpoint: Endpoint, of node: PublicKey, hasAddress: Bool = true) throws {
        key = Sample.key(number)
        self.endpoint = endpoint
        nodeKey = node
        self.node = node.nodeID
        random = NodeRandom(seed: number)
        var draft = NodeRecordDraft()
        if hasAddress {
            draft.setAddress(endpoint.ip)
            draft.set("udp", integer: UInt64(endpoint.port))
            draft.set("tcp", integer: 30303)
        }
        record = try draft.signed(seq: 5, by: key)
    }

    var id: NodeID { key.publicKey.nodeID }
    var contact: NodeContact { NodeContact(record, at: endpoint) ?? Sample.contact(1) }

    mutating func packet(_ authdata: PacketV5.Authdata, nonce: [UInt8]? = nil) -> PacketV5 {
        PacketV5(authdata, nonce: nonce ?? random.bytes(12), maskingIV: random.bytes(16))
    }

    /// A packet that the node can't decrypt.
    mutating func probe() -> [UInt8] {
        packet(.message(from: id)).masked(for: node, message: random.bytes(20))
    }

    /// A message in the session.
    mutating func datagram(_ body: MessageV5.Body, requestID: RequestIDV5 = [1]) -> [UInt8] {
        datagram(plaintext: MessageV5(requestID: requestID, body).encoded)
    }

    mutating func datagram(plaintext: [UInt8]) -> [UInt8] {
        let packet = packet(.message(from: id))
        let key = session?.write ?? [UInt8](repeating: 0, count: 16)
        return packet.masked(
            for: node, message: AES128GCM.seal(plaintext, key: key, nonce: packet.nonce, authenticating: packet.head))
    }

    /// Answers a WHOAREYOU packet with a handshake and a message, and keeps the session.
    mutating func handshake(
        _ challenge: PacketV5, _ body: MessageV5.Body, requestID: RequestIDV5 = [1], signedBy signer: PrivateKey? = nil,
        record: [UInt8]? = nil
    ) throws -> [UInt8] {
        let ephemeral = PrivateKey.generate(using: &random)
        let point = ephemeral.publicKey.compressed
        let keys = SessionKeysV5(
            secret: try ephemeral.sharedPoint(with: nodeKey), challenge: challenge.head, initiator: id,
            recipient: node)
        let signature = SessionKeysV5.sign(
            challenge.head, ephemeralKey: point, recipient: node, by: signer ?? key)
        let packet = packet(
            .handshake(
                HandshakeV5(
                    source: id, signature: signature, ephemeralKey: point, record: record ?? self.record.encoded)))
        session = (keys.initiator, keys.recipient)
        return packet.masked(
            for: node,
            message: AES128GCM.seal(
                MessageV5(requestID: requestID, body).encoded, key: keys.initiator, nonce: packet.nonce,
                authenticating: packet.head))
    }

    /// The message in a packet of the node; nil if it isn't one of the session.
    func open(_ packet: PacketV5) -> MessageV5? {
        guard let session,
            let plaintext = AES128GCM.open(
                packet.message, key: session.read, nonce: packet.nonce, authenticating: packet.head)
        else { return nil }
        return try? MessageV5(plaintext)
    }
}
