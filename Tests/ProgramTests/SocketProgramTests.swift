import Chain
import Consensus
import EthNode
import EthService
import Execution
import KeyValue
import NodeCore
import NodeNIO
import Primitives
import Storage
import Testing

@Suite("A consensus program and a node with sockets", .timeLimit(.minutes(1)))
struct SocketProgramTests {
    /// Each life saves its number. The first raises an exception, the second hangs, the third makes a block.
    private static let methods = """
        sealing = "author"
        def on_started(self, record, blocks):
            self.life = (record or 0) + 1
            self.save(self.life)
            self.timer("begin", 1)
        def on_timer(self, name):
            if self.life == 1: raise ValueError("first life")
            if self.life == 2: time.sleep(600)
            self.build(self.head["hash"], self.now // 1000, content=self.life)
        def on_built(self, block):
            if block["content"] == 3: self.commit(block["hash"])
        """

    @Test func aProgramThatFailsOrHangsMayComeBack() async throws {
        let program = try ExampleProgram(methods: Self.methods)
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
        let deciding = try #require(try await ConsensusProgram(path: program.path, deciding: service))
        let (reports, report) = AsyncStream.makeStream(of: String.self)
        let task = Task { await deciding.run { report.yield($0) } }
        for await event in heads { if case .newHead = event { break } }
        program.end()
        var ends: [String] = []
        for await text in reports where !text.hasSuffix("decides on blocks") {
            ends.append(text)
            if ends.count == 3 { break }
        }
        #expect(
            ends[0].contains("ValueError: first life") && ends[1].contains("hasn't answered within 5 seconds"),
            "\(ends)")
        task.cancel()
        await task.value
        await service.stop()
    }
}
