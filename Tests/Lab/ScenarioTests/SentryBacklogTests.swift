import StarlingBlocks
import StarlingEngines
import StarlingSimulator
import Testing

@Suite("QBFT behind sentries on slow links")
struct SentryBacklogTests {
    @Test func aProposalOfPooledTransactionsCostsAlmostNoTraffic() throws {
        let network = try SentryNetwork()
        network.submit(network.backlog(count: 80), at: 0..<8)
        let blocks = try network.mine(80, seconds: 10).filter { !$0.transactions.isEmpty }
        #expect(blocks.map(\.transactions.count) == [40, 40])
        #expect(blocks.allSatisfy { $0.header.bft?.round == 0 })
        #expect(network.simulation.nodes.allSatisfy { $0.traffic.bytesReceived < 400_000 && $0.offenceCount == 0 })
    }

    /// Node 0 is a validator, and node 4 its sentry.
    @Test(arguments: [0, 4]) func aBacklogThatEntersAtOneNodeCostsAtMostOneRound(entry: Int) throws {
        let network = try SentryNetwork()
        network.submit(network.backlog(count: 160), at: [entry])
        let blocks = try network.mine(160, seconds: 90)
        #expect(blocks.flatMap(\.transactions).count == 160)
        #expect(blocks.count { $0.header.bft?.round != 0 } <= 1)
        #expect(network.simulation.nodes.allSatisfy { $0.traffic.bytesReceived < 2 * 16_000_000 })
    }
}
