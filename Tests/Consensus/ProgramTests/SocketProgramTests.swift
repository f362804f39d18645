import StarlingBlocks
import StarlingEngines
import StarlingEthNode
import StarlingEthRuntime
import StarlingExecution
import StarlingKeyValue
import StarlingNodeCore
import StarlingPlugins
import StarlingPrimitives
import StarlingRuntime
import StarlingStorage
import Testing

@Suite("A consensus program and a node with sockets", .timeLimit(.minutes(5)))
struct SocketProgramTests {
    private static let failing = """
        sealing = "author"
        def on_started(self, record, blocks): self.save("kept"), self.timer("next", 1)
        def on_timer(self, name): raise ValueError("a mistake")
        """
    private static let hanging = """
        sealing = "author"
        def on_started(self, record, blocks): time.sleep(600)
        """
    private static let working = """
        sealing = "author"
        def on_started(self, record, blocks): self.build(self.head["hash"], self.now // 1000, content=record)
        def on_built(self, block): block["content"] == "kept" and self.commit(block["hash"])
        """

    @Test func aProgramThatFailsOrHangsMayComeBack() async throws {
        var programs = [try ExampleProgram(methods: Self.failing)]
        let path = programs[0].path
        let genesis = Committee.genesis(ProgramConsensus<AuthorSealing>.self)
        var configured = ChainNodeConfiguration(
            key: DevAccounts.nodeKey(0), clientID: "test", genesis: genesis, networkID: 1,
            consensus: try #require(ProgramConsensus<AuthorSealing>(genesis: genesis, key: Committee.keys[0])),
            executor: TransferExecutor(), advertisedIP: .loopback, udpPort: 0, tcpPort: 0)
        configured.node.discoveryEnabled = false
        var configuration = NodeServiceConfiguration(node: configured.node)
        configuration.bindHost = "127.0.0.1"
        let service = NodeService(configuration: configuration, store: MemoryStore(), hosts: [configured.chain])
        try await service.start()
        let heads = service.events(of: EthNode.self)
        let deciding = try #require(try await ConsensusProgram(path: path, deciding: service))
        let (reports, report) = AsyncStream.makeStream(of: String.self)
        let task = Task { await deciding.run { report.yield($0) } }
        // The time limit ends a test that waits in vain.
        var texts = reports.makeAsyncIterator()
        for (words, next) in [
            ("ValueError: a mistake", Self.hanging), ("didn't respond within 5 seconds", Self.working),
        ] {
            while await texts.next()?.contains(words) == false {}
            programs.last?.end()
            programs.append(try ExampleProgram(methods: next, at: path))
        }
        for await event in heads { if case .newHead = event { break } }
        #expect(try await service.snapshot.chain?.status.head.header.beneficiary == Committee.accounts[0])
        programs.last?.end()
        task.cancel()
        await task.value
        await service.stop()
    }
}
