import Starling
import Testing

@testable import crawler
@testable import lottery

@Suite("Examples/Crawler", .timeLimit(.minutes(1)))
struct CrawlerTests {
    /// A node on sockets that follows a chain without blocks.
    private func node(_ index: Int, knowing first: NodeReference?) async throws -> NodeService {
        var genesis = Genesis.devnet()
        LeaderConsensus<Lottery>.configure(&genesis, producers: [DevAccounts.nodeKey(0).publicKey.address], period: 1)
        var node = ChainNodeConfiguration(
            key: DevAccounts.nodeKey(index), clientID: "client\(index % 2)/v1", genesis: genesis, networkID: 77,
            consensus: try #require(LeaderConsensus<Lottery>(genesis: genesis, key: nil)), executor: TransferExecutor(),
            advertisedIP: .loopback, udpPort: 0, tcpPort: 0)
        node.node.bootnodes = first.map { [$0] } ?? []
        var configuration = NodeServiceConfiguration(node: node.node)
        configuration.bindHost = "127.0.0.1"
        let service = NodeService(configuration: configuration, store: MemoryStore(), hosts: [node.chain])
        try await service.start()
        return service
    }

    @Test("all nodes of a network are found from one, and counted by what they say")
    func walk() async throws {
        let first = try await node(0, knowing: nil)
        let start = NodeReference.contact(try await first.snapshot.contact)
        let others = [try await node(1, knowing: start), try await node(2, knowing: start)]
        var census = Census()
        // The first node has to know the others before it can name them. The time limit ends a test in which it doesn't.
        while census.found < 3 { census = try await Crawler.walk(from: start, by: .v5, for: .seconds(10)) }
        #expect(census.answered == 3 && census.clients == ["client0": 2, "client1": 1])
        #expect(census.heads == ["network 77, block 0": 3] && census.capabilities["eth/69"] == 3)
        #expect(census.lines.starts(with: ["3 nodes found, 3 have answered the dial", "clients", "     2  client0"]))
        for service in [first] + others { await service.stop() }
    }
}
