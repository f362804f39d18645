import Starling
import Testing

/// The snippets in the `Starling` DocC article. Tools/lint checks that the article matches this code.
@Suite("Examples of the reference", .timeLimit(.minutes(1)))
struct ReferenceTests {
    /// What one node says, all hear, over any number of hops.
    struct Rumours: Capability {
        typealias Message = NoMessages
        typealias Event = String
        typealias Command = String

        static let name = CapabilityName("rumours", version: 1)
        static let topic = Topic("rumours/all")

        mutating func started(_ node: inout CapabilityContext<Self>) { node.subscribe(to: Self.topic) }

        mutating func commandReceived(_ text: String, _ node: inout CapabilityContext<Self>) {
            node.publish(Array(text.utf8), on: Self.topic)
        }

        mutating func topicMessage(
            _ message: TopicMessage, _ node: inout CapabilityContext<Self>
        ) -> TopicVerdict {
            guard let text = String(validating: message.bytes, as: UTF8.self) else { return .reject }
            node.emit(text)
            return .accept
        }
    }

    /// A node without a chain.
    private static func startNode() async throws -> NodeService {
        var random = SystemRandomNumberGenerator()
        var node = NodeConfiguration(key: .generate(using: &random), clientID: "rumours/v1", udpPort: 0, tcpPort: 0)
        node.bootnodes = []  // try NodeReference("enode://…") for each
        var configuration = NodeServiceConfiguration(node: node)
        configuration.bindHost = "127.0.0.1"
        let service = NodeService(configuration: configuration, store: MemoryStore())
        try await service.register(Rumours())
        try await service.start()
        return service
    }

    /// A node that makes a block each second, and answers JSON-RPC.
    private static func startChain() async throws -> (NodeService, RPCServer, url: String)? {
        let key = DevAccounts.signerKey(0)
        let genesis = Genesis.devnet(signers: [key.publicKey.address], period: 1)
        guard let clique = Clique(genesis.config, key: key) else { return nil }
        var node = ChainNodeConfiguration(
            key: key, clientID: "mine/v1", genesis: genesis, networkID: genesis.config.chainID, consensus: clique,
            executor: EVMExecutor(), advertisedIP: .loopback, udpPort: 0, tcpPort: 0)
        node.chain.pool = PoolLimits()
        var configuration = NodeServiceConfiguration(node: node.node)
        configuration.bindHost = "127.0.0.1"
        let service = NodeService(configuration: configuration, store: MemoryStore(), hosts: [node.chain])
        try await service.start()

        let greeting = RPCMethod("mine_greeting", "A word of welcome.") { _ in .string("hello") }
        let server = RPCServer(access: try await RunningNode(service), port: 0, methods: [greeting])
        return (service, server, url: server.url(port: try await server.start()))
    }

    @Test("a node without a chain")
    func node() async throws {
        let service = try await Self.startNode()
        #expect(try await service.snapshot.capabilities.contains { $0.name == Rumours.name })
        await service.stop()
    }

    @Test("a node with a chain, and JSON-RPC")
    func chain() async throws {
        let (service, server, url) = try #require(try await Self.startChain())
        #expect(url.hasPrefix("http://127.0.0.1:"))
        for await event in service.events() {
            if case .newHead(let head, _)? = event.ofChain, head.number >= 1 { break }
        }
        await server.stop()
        await service.stop()
    }

    @Test("nodes in the simulator")
    func simulation() throws {
        let simulation = Simulation(seed: 1)
        for index in 0..<4 {
            var node = NodeConfiguration(
                key: DevAccounts.nodeKey(index), clientID: "node\(index)",
                advertisedIP: .v4(0x0a00_0001 + UInt32(index)), udpPort: 30303, tcpPort: 30303)
            node.bootnodes = simulation.nodes.prefix(1).map { .contact($0.core.snapshot(now: simulation.now).contact) }
            try simulation.add(node, hosts: [CapabilityConfiguration(Rumours())])
        }
        simulation.run(for: .seconds(10))
        simulation.handle(.command(Rumours.name, "the king has donkey's ears"), at: simulation.nodes[0])
        simulation.run(for: .seconds(5))
        let heard = simulation.nodes.map { node in node.events.compactMap { $0.event(of: Rumours.self) } }

        #expect(heard == [[]] + Array(repeating: ["the king has donkey's ears"], count: 3))
    }
}
