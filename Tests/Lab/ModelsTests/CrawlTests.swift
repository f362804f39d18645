import StarlingModels
import Testing

@Suite("Crawls of simulated discv5 networks")
struct CrawlTests {
    private static func scenario(nodes: Int, seed: UInt64 = 1, loss: Double = 0) -> CrawlScenario {
        var scenario = CrawlScenario()
        scenario.nodes = nodes
        scenario.seed = seed
        scenario.deadShare = 0.1
        scenario.loss = loss
        return scenario
    }

    @Test func aCrawlFindsAllLiveNodesFromOneRecord() {
        let result = Self.scenario(nodes: 300).run()
        #expect(result.alive == 270)
        #expect(result.found == 270)
        #expect(result.silent == 30)
        // A ping with a handshake, and three queries; two pings to those who are silent.
        #expect(result.sent.datagrams == 5 * 270 + 2 * 30)
    }

    @Test func theSeedDecidesEverything() {
        let result = Self.scenario(nodes: 60).run()
        #expect(result == Self.scenario(nodes: 60).run())
        #expect(result.trace != Self.scenario(nodes: 60, seed: 2).run().trace)
    }

    /// Of the first pings a tenth fails, as there are four datagrams with the handshake, and of the second ones too.
    @Test func aSecondPingFindsThoseWhoseDatagramWasLost() {
        let result = Self.scenario(nodes: 200, loss: 0.03).run()
        #expect((175...180).contains(result.found))
    }
}
