import StarlingDevP2P
import StarlingEthCrypto
import StarlingPrimitives
import StarlingRLP
import StarlingSansIO
import StarlingTopics

/// The messages of st.piece/1, and a capability that three peers drive with the same bytes as a program.
package func fuzzPieces(_ bytes: [UInt8]) throws(BrokenProperty) {
    for payload in RLPMender.variants(bytes) {
        for id in 0...PiecesMessage.reservedIDs {
            let name: String = "st.piece/1 message \(id)"
            let message: PiecesMessage? = try HeldMemory.bounded(name, wireBytes: payload.count, factor: 2) {
                try? PiecesMessage(id: id, payload: payload[...])
            }
            guard let message else { continue }
            try require(message.id == id, "\(name) becomes message \(message.id)")
            try checkEncoding(message, version: 1, of: payload, name)
        }
    }
    guard var session = PiecesSession() else { throw BrokenProperty("the sample payload has no manifest") }
    var input: FuzzInput = FuzzInput(bytes)
    while !input.isAtEnd { try session.step(&input) }
}

/// A capability that may only ever send and deliver the publisher's bytes, and penalizes only forged pieces.
private struct PiecesSession {
    static let payload: [UInt8] = (0..<33_000).map { UInt8($0 % 251) }
    static let start: Instant = Instant(unixSeconds: 1_760_000_000)
    static let manifest: PieceManifest? = PieceManifest(
        payload: payload, on: PieceChannel(topic: FuzzNotes.topic), subject: TopicMessageID(1, 2),
        timestamp: start.unixSeconds, key: Fixed.peerKeys[0])

    let manifest: PieceManifest
    var host: CapabilityHost<PiecesCapability> = CapabilityHost(PiecesCapability())
    var node: HostContext<PieceEvent> = HostContext(now: start, random: NodeRandom(seed: 1))
    var isDelivered: Bool = false

    init?() {
        guard let manifest = Self.manifest else { return nil }
        self.manifest = manifest
        host.withContext(&node) {
            $0.subscribe(to: manifest.channel, publishers: [Fixed.peerKeys[0].publicKey.address], owner: .host(0), &$1)
        }
    }

    mutating func step(_ input: inout FuzzInput) throws(BrokenProperty) {
        let connection: ConnectionID = ConnectionID(rawValue: UInt64(input.choice(3)))
        var message: PiecesMessage?
        var isForged: Bool = false
        switch input.choice(8) {
        case 0:
            let peer: Peer = Peer(
                connection: connection, id: NodeID(), publicKey: PublicKey(), isInbound: false, clientID: "",
                endpoint: Fixed.endpoints[0])
            host.take(.joined(peer, index: 0), &node)
            message = .subscribe(manifest.channel, stripes: PieceSet(rawValue: input.uint64()))
        case 1: message = .manifest(manifest)
        case 2:
            let (index, content): (Int, Int) = (input.choice(PieceSet.capacity), input.choice(manifest.layout.count))
            isForged = index != content
            message = .piece(
                manifest.id, index: index, hops: input.byte(), Self.payload[manifest.layout.range(of: content)])
        case 3: message = .have(manifest.id, PieceSet(rawValue: input.uint64()))
        case 4: message = .want(manifest.id, PieceSet(rawValue: input.uint64()))
        case 5: message = .unsubscribe(manifest.channel)
        case 6: host.take(.left(connection, index: 0), &node)
        default:
            node.now = node.now + .milliseconds(Int(input.uint16()))
            host.take(.deadlineReached, &node)
            try require(host.deadline ?? .distantFuture > node.now, "a deadline stays due")
        }
        if let message {
            var writer: RLPWriter = RLPWriter()
            message.encode(into: &writer)
            host.take(.received(connection, index: 0, id: message.id, payload: writer.bytes), &node)
        }
        for effect in node.effects { try check(effect, isForged: isForged) }
        node.effects = []
    }

    private mutating func check(_ effect: HostEffect<PieceEvent>, isForged: Bool) throws(BrokenProperty) {
        switch effect {
        case .offence(_, let offence): try require(isForged, "an honest message is penalized as \(offence)")
        case .event(let event):
            guard case .completed(let payload, _) = event.change else { return }
            try require(payload == Self.payload && !isDelivered, "a payload is delivered wrongly or twice")
            isDelivered = true
        case .send(_, let message):
            guard let rlp = message.rlp, let sent = try? PiecesMessage(id: message.id, payload: rlp[...]) else {
                throw BrokenProperty("a sent message doesn't decode")
            }
            guard case .piece(_, let index, _, let bytes) = sent else { return }
            try require(manifest.matches(bytes, at: index), "a forged piece is forwarded")
        default: break
        }
    }
}

extension Seeds {
    @Sendable static func pieces() -> [[UInt8]] {
        guard let manifest = PiecesSession.manifest else { return [] }
        let messages: [PiecesMessage] = [
            .subscribe(manifest.channel, stripes: PieceSet(first: 64)), .unsubscribe(manifest.channel), .ping(.max),
            .manifest(manifest), .piece(manifest.id, index: 63, hops: 255, [1, 2, 3]),
            .have(manifest.id, [3]),
        ]
        let program: [UInt8] = FuzzOutput.program { output in
            output.put(0, 0, 1, 5, 1, 0, 1, 7, 0, 1)
            output.put(0, 3, 1, 7, 0, 7, 2, 0, 0, 2, 0, 1, 0)
            output.put(0, 2, 0, 0, 0, 0, 2, 1, 1, 255, 0, 2, 2, 2, 1, 1, 4, 1, 7, 0, 6, 0, 7, 255, 255)
        }
        return [program]
            + messages.map { message in
                var writer: RLPWriter = RLPWriter()
                message.encode(into: &writer)
                return writer.bytes
            }
    }
}
