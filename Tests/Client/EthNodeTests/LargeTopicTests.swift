import StarlingDevP2P
import StarlingEthCrypto
import StarlingKeyValue
import StarlingNodeCore
import StarlingPrimitives
import StarlingSansIO
import StarlingTestKernel
import StarlingTopics
import Testing

/// Emits the messages of a topic, and rejects those that begin with a zero byte.
private struct Snapshots: Capability {
    typealias Message = NoMessages
    typealias Event = [UInt8]
    typealias Command = [UInt8]

    static let name: CapabilityName = CapabilityName("snapshots", version: 1)

    let publishers: Set<NodeID>
    var lagged = 0

    mutating func topicEvent(_ event: TopicEvent, _ node: inout CapabilityContext<Self>) { lagged += event.count }

    mutating func started(_ node: inout CapabilityContext<Self>) {
        node.subscribe(to: Topic("snapshots", publishers: publishers))
    }

    mutating func topicMessage(_ message: TopicMessage, _ node: inout CapabilityContext<Self>) -> TopicVerdict {
        node.emit(message.bytes)
        return message.bytes.first == 0 ? .reject : .accept
    }

    mutating func commandReceived(_ bytes: [UInt8], _ node: inout CapabilityContext<Self>) {
        node.publish(bytes, on: Topic("snapshots"))
    }
}

@Suite("Large topic messages over st.piece/1, between whole nodes")
struct LargeTopicTests {
    enum LastNode: CaseIterable {
        case current, withoutPieces, trustsAnotherPublisher
    }

    private static let (topics, pieces) = (1, 2)

    /// Three nodes in a line. The first is the trusted publisher.
    private func line(_ last: LastNode) throws -> HandWire {
        let now = Instant(unixSeconds: 1_760_000_000)
        let keys = try (1...3).map { try PrivateKey([UInt8](repeating: $0, count: 32)) }
        let nodes = try keys.indices.map { index in
            var configuration = NodeConfiguration(
                key: keys[index], clientID: "test", advertisedIP: .loopback, udpPort: 30303, tcpPort: 30303)
            configuration.discoveryEnabled = false
            var node = try NodeCore(
                configuration: configuration, store: MemoryStore(), random: NodeRandom(seed: UInt64(index)), now: now)
            let publisher: Int = index == 2 && last == .trustsAnotherPublisher ? 1 : 0
            node.register(Snapshots(publishers: [keys[publisher].publicKey.nodeID]))
            return node
        }
        var wire = try HandWire(nodes, keys: keys, now: now)
        try wire.connect(0, 1, sharing: [0, Self.topics, Self.pieces])
        try wire.connect(1, 2, sharing: [0, Self.topics] + (last == .withoutPieces ? [] : [Self.pieces]))
        try wire.run(for: .seconds(3))
        return wire
    }

    /// Publishes a message. Returns how often each node got it, and the nodes to which `topics/2` carried its content.
    private func publish(
        _ bytes: [UInt8], at node: Int = 0, _ wire: inout HandWire
    ) throws -> (deliveries: [Int], whole: [Int]) {
        var whole: [Int] = []
        wire.arrives = { _, to, message in
            let kind = message.capability == Self.topics ? Topics2Message.Kind(rawValue: message.id) : nil
            if kind == .publish || kind == .part, !whole.contains(to) { whole.append(to) }
            return true
        }
        try wire.handle(.command(Snapshots.name, bytes), at: node)
        try wire.run(for: .seconds(5))
        return (wire.notes.map { $0.count { $0 == bytes } }, whole)
    }

    @Test(arguments: LastNode.allCases, [256 << 10, 1 << 20 + 1])
    func everySubscriberGetsWhatItsProtocolsCanCarry(last: LastNode, size: Int) throws {
        var wire = try line(last)
        let (deliveries, whole) = try publish([UInt8](repeating: 1, count: size), &wire)
        let usesFallback: Bool = last != .current && size <= 1 << 20
        #expect(deliveries == [0, 1, last == .current || usesFallback ? 1 : 0])
        #expect(whole == (usesFallback ? [2] : []) && wire.offences.isEmpty)
    }

    @Test(arguments: [(0, 256 << 10 - 1), (2, 256 << 10)])
    func smallMessagesAndThoseOfOtherNodesTravelWhole(node: Int, size: Int) throws {
        var wire = try line(.current)
        #expect(try publish([UInt8](repeating: 1, count: size), at: node, &wire).whole == [1, 2 - node])
    }

    @Test(arguments: LastNode.allCases)
    func messagesArriveOrAreReportedAsLost(last: LastNode) throws {
        var wire = try line(last)
        #expect(try publish([2], at: 2, &wire).deliveries == [1, 1, 0])
        for size in [1, 256 << 10] {
            #expect(try publish([UInt8](repeating: 1, count: size), &wire).deliveries == [0, 1, 1])
        }
        let large = try publish([UInt8](repeating: 1, count: 1 << 20 + 1), &wire)
        #expect(large.deliveries == [0, 1, last == .current ? 1 : 0] && wire.offences.isEmpty)
        let lagged = wire.nodes.map { $0.host(CapabilityHost<Snapshots>.self)?.capability.lagged }
        #expect(lagged == [0, 0, last == .current ? 0 : 1])
    }

    @Test func aRejectedMessagePenalizesNoForwarderAndReachesNoPeerWithoutPieces() throws {
        var wire = try line(.withoutPieces)
        #expect(try publish([UInt8](repeating: 0, count: 256 << 10), &wire).deliveries == [0, 1, 0])
        #expect(wire.offences.isEmpty)
    }
}
