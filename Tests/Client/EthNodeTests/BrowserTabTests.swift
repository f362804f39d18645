import StarlingBlocks
import StarlingDevP2P
import StarlingEngines
import StarlingEthCrypto
import StarlingEthNode
import StarlingEthWire
import StarlingExecution
import StarlingKeyValue
import StarlingNodeCore
import StarlingPrimitives
import StarlingSansIO
import StarlingStorage
import StarlingTestKernel
import StarlingTopics
import Testing

private struct Chat: Capability {
    typealias Message = NoMessages
    typealias Command = [UInt8]

    static let name = CapabilityName("chat", version: 1)

    mutating func started(_ node: inout CapabilityContext<Self>) { node.subscribe(to: Topic("browser/chat")) }

    mutating func commandReceived(_ bytes: [UInt8], _ node: inout CapabilityContext<Self>) {
        node.publish(bytes, on: Topic("browser/chat"))
    }
}

@Suite("What browser tabs can cost a node")
struct BrowserTabTests {
    private let now = Instant(unixSeconds: 1_760_000_000)

    private func keys(_ count: UInt8) throws -> [PrivateKey] {
        try (1...count).map { try PrivateKey([UInt8](repeating: $0, count: 32)) }
    }

    @Test func aTabGetsOnlyTheHashOfANewBlock() throws {
        let keys = try keys(3)
        var genesis = Genesis.devnet(signers: [keys[0].publicKey.address], period: 10, chainID: 7)
        genesis.timestamp = now.unixSeconds
        let nodes = try keys.indices.map { index in
            var configuration = ChainNodeConfiguration(
                key: keys[index], clientID: "test", genesis: genesis, networkID: 7,
                consensus: try #require(Clique(genesis.config, key: index == 0 ? keys[0] : nil)),
                executor: TransferExecutor(), advertisedIP: .loopback, udpPort: 30303, tcpPort: 30303)
            (configuration.node.discoveryEnabled, configuration.node.browsers) = (false, BrowserOptions())
            return try NodeCore(configuration, store: MemoryStore(), random: NodeRandom(seed: UInt64(index)), now: now)
        }
        let eth68 = try #require(nodes[0].localHello.capabilities.firstIndex { $0.name.name == "eth" })
        var wire = try HandWire(nodes, keys: keys, now: now)
        try wire.connect(0, 1, sharing: [eth68])
        try wire.connect(0, 2, sharing: [eth68], isTab: true)
        var pushed: [Int] = []
        wire.arrives = { from, to, message in
            if from == 0, message.id == EthMessageID.newBlock.rawValue { pushed.append(to) }
            return true
        }
        try wire.run(for: .seconds(13))
        #expect(pushed == [1])
        #expect(wire.nodes.map(\.ethNode.status.head.number) == [1, 1, 1])
    }

    /// Each of 20 tabs stays within its own burst of 50, but all tabs together have only 500.
    @Test func tabsShareOneRate() throws {
        let keys = try keys(21)
        let nodes = try keys.indices.map { index in
            var configuration = NodeConfiguration(key: keys[index], clientID: "test", udpPort: 30303, tcpPort: 30303)
            (configuration.discoveryEnabled, configuration.browsers) = (false, index == 0 ? BrowserOptions() : nil)
            var core = try NodeCore(
                configuration: configuration, store: MemoryStore(), random: NodeRandom(seed: UInt64(index)), now: now)
            if index > 0 { core.register(Chat()) }
            return core
        }
        let topics = try #require(nodes[0].localHello.capabilities.firstIndex { $0.name.name == "topics" })
        var wire = try HandWire(nodes, keys: keys, now: now)
        for tab in 1...20 { try wire.connect(0, tab, sharing: [topics], isTab: true) }
        try wire.run(for: .seconds(5))
        wire.arrives = { from, _, message in from != 0 || message.id == Topics2Message.Kind.credit.rawValue }
        for number in 0..<600 { try wire.handle(.command(Chat.name, Array("\(number)".utf8)), at: 1 + number % 20) }
        try wire.run(for: .milliseconds(100))
        let dropped = wire.nodes[0].snapshot(now: wire.now).metrics.first {
            $0.name == "browser_messages_dropped_total"
        }
        #expect((90...100).contains(try #require(dropped).value))
    }
}
