import StarlingSansIO
import StarlingVirtualNetwork
import Testing

@testable import StarlingModels

@Suite("The physical limit, and how near blocks/1 comes to it")
struct LimitTests {
    private static func scenario(nodes: Int) -> PropagationScenario {
        var scenario = PropagationScenario()
        (scenario.nodes, scenario.blocks) = (nodes, 3)
        (scenario.warmUp, scenario.interval) = (.seconds(3), .seconds(2))
        return scenario
    }

    @Test func theShortestPathDependsOnWhatAHopCosts() {
        func delays(relaying: Duration) -> [Duration?] {
            PhysicalLimit.delays(from: 0, peers: [[1, 2], [2], [], [0]], relaying: relaying) { from, to in
                .milliseconds(to - from == 2 ? 25 : 10)
            }
        }
        #expect(delays(relaying: .zero) == [.zero, .milliseconds(10), .milliseconds(20), nil])
        #expect(delays(relaying: .milliseconds(20)) == [.zero, .milliseconds(10), .milliseconds(25), nil])
    }

    @Test func floodingAlongALineReachesTheLimitWithValidation() {
        var scenario = Self.scenario(nodes: 4)
        scenario.links = LinkModel(minimumDelay: .milliseconds(10), maximumDelay: .milliseconds(10))
        var graph = PeerGraph(nodes: 4)
        for node in 0..<3 { graph.connect(node, node + 1) }
        var swarm = RelaySwarm<FloodRelay>(scenario, form: .whole, graph: graph, publishers: [0])
        swarm.run()
        let result = Propagation(.flooding, .whole, swarm)
        func milliseconds(_ delays: Distribution) -> [Double] { delays.values.map { ($0 * 1_000).rounded() } }
        // 150 KB take 5 ms on a line of 30 MB/s.
        #expect(milliseconds(result.limit) == [15, 30, 45])
        #expect(milliseconds(result.validatedLimit) == [15, 50, 85])
        #expect(milliseconds(result.delays) == [15, 50, 85])
    }

    @Test(arguments: RelayPolicy.allCases, BlockForm.allCases)
    func nothingIsFasterThanTheLimit(_ policy: RelayPolicy, _ form: BlockForm) {
        var scenario = Self.scenario(nodes: 40)
        (scenario.form, scenario.validation, scenario.links.jitter, scenario.poolShare) = (form, .zero, .zero, 1)
        let result = Propagation.run(policy, scenario)
        #expect(result.limit.values.count == 3 * 39 && result.reached == 1)
        #expect(zip(result.delays.values, result.limit.values).allSatisfy { $0 >= $1 })
    }

    @Test func pullingSavesBytesAndTimeAndMixesWithTheMeshAlone() throws {
        var scenario = Self.scenario(nodes: 200)
        scenario.links.lines = []
        let pulling = Propagation.run(.mesh, scenario)
        let meshAlone = Propagation.run(.mesh, Ablation.noPull.applied(to: scenario))
        #expect(pulling.bytesPerNode < 0.7 * meshAlone.bytesPerNode)
        #expect(try #require(pulling.delays.quantile(0.5)) < #require(meshAlone.delays.quantile(0.5)))
        scenario.pullShare = 0.5
        let mixed = Propagation.run(.mesh, scenario)
        #expect([pulling, meshAlone, mixed].allSatisfy { $0.reached == 1 })
    }
}
