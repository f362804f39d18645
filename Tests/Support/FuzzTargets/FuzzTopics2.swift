import StarlingDevP2P
import StarlingMessaging
import StarlingPrimitives
import StarlingRLP
import StarlingSansIO
import StarlingTopics

/// The messages of topics/2 and of typed topics, and a capability that three peers drive with the same bytes as a program.
package func fuzzTopics2(_ bytes: [UInt8]) throws(BrokenProperty) {
    for payload in RLPMender.variants(bytes) {
        for id in 0...Topics2Message.reservedIDs {
            let name = "topics/2 message \(id)"
            let message = try HeldMemory.bounded(name, wireBytes: payload.count, factor: 4) {
                try? Topics2Message(id: id, payload: payload[...])
            }
            guard let message else { continue }
            try require(message.id == id, "\(name) becomes message \(message.id)")
            try checkEncoding(message, version: 2, of: payload, name)
        }
    }
    if let publication = TopicPublication(bytes), publication.author(on: FuzzNotes.topic) != nil {
        try require(publication.bytes == bytes, "a signed publication has a second encoding")
    }
    var session = Topics2Session()
    var input = FuzzInput(bytes)
    while !input.isAtEnd { try session.step(&input) }
}

/// A capability that may send only accepted messages, and delivers none twice within four minutes.
private struct Topics2Session {
    static let topic = FuzzNotes.topic
    static let contents = (0..<8).map { [UInt8](repeating: UInt8($0), count: $0 < 6 ? $0 : 40_000) }
    static let ids = contents.map { Topics2Capability.messageID($0, topic) } + [TopicMessageID(0, 1)]

    var host = CapabilityHost(Topics2Capability(maxStoredCost: 60_000))
    var node = HostContext<Topics2Capability.Event>(now: Instant(unixSeconds: 1), random: NodeRandom(seed: 1))
    var accepted: Set<[UInt8]> = []
    var deliveries: [TopicMessageID: Instant] = [:]

    mutating func step(_ input: inout FuzzInput) throws(BrokenProperty) {
        let connection = ConnectionID(rawValue: UInt64(input.choice(3)))
        let index = input.choice(Self.contents.count)
        switch input.choice(16) {
        case 0: host.withContext(&node) { $0.subscribe(to: Self.topic, owner: 0, &$1) }
        case 1: host.withContext(&node) { $0.unsubscribe(from: Self.topic, &$1) }
        case 2:
            let peer = Peer(
                connection: connection, id: NodeID(), publicKey: PublicKey(), isInbound: false, clientID: "",
                endpoint: Fixed.endpoints[0])
            host.take(.joined(peer, index: 0), &node)
        case 3: host.take(.left(connection, index: 0), &node)
        case 4:
            accepted.insert(Self.contents[index])
            host.withContext(&node) { $0.publish(Self.contents[index], on: Self.topic, owner: 0, &$1) }
        case 5:
            let verdict = [TopicVerdict.accept, .ignore, .reject][input.choice(3)]
            if verdict == .accept { accepted.insert(Self.contents[index]) }
            host.withContext(&node) { $0.judge(Self.ids[index], verdict, owner: 0, &$1) }
        case 6:
            node.now = node.now + .milliseconds(Int(input.uint16()))
            host.take(.deadlineReached, &node)
            try require(host.deadline ?? .distantFuture > node.now, "a deadline stays due")
        default:
            let message = Self.message(&input)
            var writer = RLPWriter()
            message.encode(into: &writer)
            host.take(.received(connection, index: 0, id: message.id, payload: writer.bytes), &node)
        }
        for effect in exchange(&node.effects, with: []) { try check(effect) }
    }

    static func message(_ input: inout FuzzInput) -> Topics2Message {
        let (kind, number, index) = (input.choice(11), UInt64(input.choice(2)), input.choice(ids.count))
        let amount = [0, 1, 40_000, 1 << 20, Int(UInt32.max)][input.choice(5)]
        let items = [Topics2Message.Item(ids[index], amount)]
        let bodies: [Topics2Message.Body] = [
            .push(maxBytes: amount), .publish(contents[index % contents.count], isValidated: amount > 0), .have(items),
            .want([ids[index]]), .gone([ids[index]]), .lost(items), .ack(announced: amount, reports: amount),
            .part([3], offset: index % 3, total: 3, isValidated: true),
        ]
        switch kind {
        case 0: return .subscribe([.init(number: number, topic: topic, ageMilliseconds: UInt32(amount))])
        case 1: return .unsubscribe(number, lost: items)
        case 2: return .credit(amount)
        default: return .topic(number, bodies[kind - 3])
        }
    }

    private mutating func check(_ effect: HostEffect<Topics2Capability.Event>) throws(BrokenProperty) {
        switch effect {
        case .event(.message(let message, _)):
            guard let earlier = deliveries.updateValue(node.now, forKey: message.id) else { return }
            try require(node.now - earlier >= .seconds(240), "a message is delivered twice")
        case .send(_, let message):
            guard let rlp = message.rlp, let sent = try? Topics2Message(id: message.id, payload: rlp[...]) else {
                throw BrokenProperty("a sent message doesn't decode")
            }
            guard case .topic(_, .publish(let bytes, _)) = sent else { return }
            try require(accepted.contains(bytes), "a message is forwarded before it is accepted")
        default: break
        }
    }
}

extension Seeds {
    @Sendable static func topics2() -> [[UInt8]] {
        let program = FuzzOutput.program { output in
            output.put(0, 0, 0)
            for peer in UInt8(0)..<3 { output.put(peer, 0, 2, peer, 0, 7, 0, 0, 0, 0) }
            for kind in UInt8(2)..<11 { output.put(0, kind, 4, kind, 0, 7, kind, 0, 1, 1, 0, 1, 5, 0, 0, 0, 6, 9, 0) }
            output.put(0, 0, 6, 255, 255, 0, 0, 3, 0, 0, 1)
        }
        let value = EncodedValue(values: [1], shape: [2])
        let publication = TopicPublication(value, nonce: 1, on: FuzzNotes.topic, key: Fixed.peerKeys[0])
        return [program, publication.bytes]
            + (0..<Topics2Message.reservedIDs).map { kind in
                var input = FuzzInput([kind, 0, 1, 1])
                var writer = RLPWriter()
                Topics2Session.message(&input).encode(into: &writer)
                return writer.bytes
            }
    }
}
