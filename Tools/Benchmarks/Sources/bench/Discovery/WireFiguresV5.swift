import CBench
import StarlingDiscovery
import StarlingEthCrypto
import StarlingNodeRecord
import StarlingPrimitives
import StarlingSansIO

/// Packets of discv5, from the datagram to the message, as a node decodes them. go-ethereum's benchmarks `V5_DecodePing` and
/// `V5_DecodeHandshakePingSecp256k1` do the same.
enum WireFiguresV5 {
    private static let group = DiscoveryFigures.group

    static func all() throws -> [Figure] {
        var random = NodeRandom(seed: 31)
        let (sender, recipient) = (PrivateKey.generate(using: &random), PrivateKey.generate(using: &random))
        return try messages(sender, recipient, &random) + handshakes(sender, recipient, &random)
    }

    private static func messages(
        _ sender: PrivateKey, _ recipient: PrivateKey, _ random: inout NodeRandom
    ) throws -> [Figure] {
        let id = sender.publicKey.nodeID
        let key = random.bytes(16)
        let head = PacketV5(.message(from: id), nonce: random.bytes(12), maskingIV: random.bytes(16))
        let ping = MessageV5(requestID: [1, 2, 3, 4, 5], .ping(recordSeq: 5))
        let datagram = head.masked(
            for: recipient.publicKey.nodeID,
            message: AES128GCM.seal(ping.encoded, key: key, nonce: head.nonce, authenticating: head.head))
        let sessions = [id: key]
        var reader = PacketReaderV5(for: recipient.publicKey.nodeID)
        func decode() throws -> MessageV5? {
            guard case .message(let source) = try reader.read(datagram[...]), let key = sessions[source],
                reader.open(with: key)
            else { return nil }
            return try MessageV5(reader.plaintext)
        }
        guard try decode() == ping else { throw BenchFailure.unexpected("another message") }
        let timing = time { count in for _ in 0..<count { keep(try? decode()) } }
        let start = bench_allocations()
        for _ in 0..<1_000 { keep(try? decode()) }
        let allocations = Double(bench_allocations() - start) / 1_000
        return [
            Figure(group, "discv5 ping in a session decoded", timing, unit: "us"),
            Figure(group, "discv5 ping in a session decoded: allocations", allocations, "", goal: .atMost(0)),
        ]
    }

    private static func handshakes(
        _ sender: PrivateKey, _ recipient: PrivateKey, _ random: inout NodeRandom
    ) throws -> [Figure] {
        let id = recipient.publicKey.nodeID
        let challenge = PacketV5(
            .whoareyou(idNonce: random.bytes(16), recordSeq: 0), nonce: random.bytes(12), maskingIV: random.bytes(16)
        ).head
        var draft = NodeRecordDraft()
        draft.setAddress(.loopback)
        let record = try draft.signed(seq: 1, by: sender)
        let ping = MessageV5(requestID: [1, 2, 3, 4, 5], .ping(recordSeq: 1))
        let (datagram, _) = try HandshakeV5.answer(
            to: challenge, of: recipient.publicKey, by: sender, record, ping, &random)
        var reader = PacketReaderV5(for: id)
        func decode(knowing known: NodeRecord?) throws -> MessageV5? {
            guard case .handshake(let handshake) = try reader.read(datagram[...]) else { return nil }
            let record = try known ?? NodeRecord(encoded: handshake.record)
            guard
                let keys = SessionKeysV5(
                    accepting: handshake, of: record.publicKey, challenge: challenge, by: recipient),
                reader.open(with: keys.initiator)
            else { return nil }
            return try MessageV5(reader.plaintext)
        }
        guard try decode(knowing: nil) == ping else { throw BenchFailure.unexpected("another handshake") }
        let timings = race([
            { count in for _ in 0..<count { keep(try? decode(knowing: nil)) } },
            {
                bench_verify(2 * $0)
                bench_ecdh($0)
            },
            { count in for _ in 0..<count { keep(try? decode(knowing: record)) } },
            {
                bench_verify($0)
                bench_ecdh($0)
            },
        ])
        // The keys are compressed, which costs a square root each on top.
        return [
            Figure(
                group, "discv5 handshake decoded", timings[0], besides: "bare: 2 verifications, 1 ECDH", timings[1],
                unit: "us", goal: .ratio(0.75)),
            Figure(
                group, "discv5 handshake of a node with a known record decoded", timings[2],
                besides: "bare: 1 verification, 1 ECDH", timings[3], unit: "us", goal: .ratio(0.75)),
        ]
    }
}

extension HandshakeV5 {
    /// Answers a WHOAREYOU packet with a handshake and a message; returns the keys of the session too.
    static func answer(
        to challenge: [UInt8], of recipient: PublicKey, by key: PrivateKey, _ record: NodeRecord, _ message: MessageV5,
        _ random: inout NodeRandom
    ) throws -> (datagram: [UInt8], keys: SessionKeysV5) {
        let (source, destination) = (key.publicKey.nodeID, recipient.nodeID)
        let ephemeral = PrivateKey.generate(using: &random)
        let point = ephemeral.publicKey.compressed
        let keys = SessionKeysV5(
            secret: try ephemeral.sharedPoint(with: recipient), challenge: challenge, initiator: source,
            recipient: destination)
        let handshake = HandshakeV5(
            source: source,
            signature: SessionKeysV5.sign(challenge, ephemeralKey: point, recipient: destination, by: key),
            ephemeralKey: point, record: record.encoded)
        let packet = PacketV5(.handshake(handshake), nonce: random.bytes(12), maskingIV: random.bytes(16))
        let sealed = AES128GCM.seal(
            message.encoded, key: keys.initiator, nonce: packet.nonce, authenticating: packet.head)
        return (packet.masked(for: destination, message: sealed), keys)
    }
}
