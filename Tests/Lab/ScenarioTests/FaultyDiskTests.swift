import StarlingEngines
import StarlingEthNode
import StarlingFaults
import StarlingPrimitives
import StarlingSansIO
import StarlingSimulator
import StarlingStorage
import Testing

@testable import StarlingLab
@testable import StarlingScenarios

@Suite("Nodes whose disks fail")
struct FaultyDiskTests {
    /// A node redials a private address within seconds, but waits at least 35 s for a public one, and longer after a failed dial.
    private static func run(_ consensus: String, seed: UInt64, isPublic: Bool) throws -> ScenarioRun {
        var scenario = try ScenarioFileTests.parse(
            """
            { nodes: 5, seconds: \(isPublic ? 120 : 42), addresses: "\(isPublic ? "public" : "private")",
              start_within: 1, heal_at: 25, blocks: { signers: 4, period: 1 },
              transactions: { per_second: 1, from: 5, accounts: 4 },
              faults: [{ kind: "writes", at: 3, share: 0.8, failures: 0.1, breakdowns: 0.04, power_cuts: 0.1, away: 3 },
                       { kind: "disk", at: 10, for: 6, share: 0.2, room: 3000 }] }
            """)
        if consensus == QBFT.title { scenario.consensus = QBFT.self }
        let run = try ScenarioRun(scenario, seed: seed, crypto: .plain)
        try run.run()
        return run
    }

    @Test(
        "writes fail, and nodes end in the middle of them: all come back, and there is one chain",
        arguments: [Clique.title, QBFT.title], [false, true])
    func faultyDisks(consensus: String, isPublic: Bool) throws {
        let run = try Self.run(consensus, seed: 4, isPublic: isPublic)
        let report = run.report(realSeconds: 1)
        #expect(report.verdicts.filter { $0.outcome != .holds }.map(\.name) == [])
        // There were faults of each kind.
        let restarts = run.uptimes.reduce(0) { $0 + $1.count - 1 }
        #expect(restarts > 2 && !report.failures.isEmpty, "\(restarts) restarts")
    }

    @Test(
        "the same with many seeds",
        .enabled(if: isLongRun, "only with --long"),
        arguments: [Clique.title, QBFT.title], 10..<30 as Range<UInt64>)
    func manySeeds(consensus: String, seed: UInt64) throws {
        for isPublic in [false, true] {
            let report = try Self.run(consensus, seed: seed, isPublic: isPublic).report(realSeconds: 1)
            #expect(report.verdicts.filter { $0.outcome != .holds }.map(\.name) == [], "public: \(isPublic)")
        }
    }

    @Test("a node with a faulty disk is added in one line, and comes back by itself")
    func comesBack() throws {
        let network = Network(nodes: 2, signers: 1)
        let simulation = Simulation(seed: 1)
        try simulation.add(network.configuration(0))
        let disk = SimulatedDisk(seed: 7)
        let node = try simulation.add(network.configuration(1), store: disk)
        disk.faults = DiskFaults(failedWrite: 0.05, powerCut: 0.05, outage: .seconds(3))
        var lives: [Bool] = []
        simulation.lifeObserver = { lives.append($0.isRunning) }
        simulation.run(for: .seconds(120))
        disk.faults = DiskFaults()
        simulation.run(for: .seconds(30))
        #expect(lives.count > 4 && lives == lives.indices.map { $0 % 2 == 1 }, "\(lives)")
        #expect(simulation.startFailures.isEmpty && node.isRunning)
        let heights = simulation.nodes.map(\.chain.status.head.number)
        #expect(heights[0] > 70 && heights[1] + 1 >= heights[0], "\(heights)")
    }
}
