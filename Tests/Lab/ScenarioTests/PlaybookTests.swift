import Foundation
import StarlingEngines
import StarlingFaults
import StarlingSimulator
import Testing

@testable import StarlingLab
@testable import StarlingScenarios

@Suite("Playbooks in the simulator")
struct PlaybookTests {
    static func report(_ scenario: Scenario, seed: UInt64 = 1) throws -> Report {
        var scenario = scenario
        if scenario.consensusName == QBFT.title { scenario.consensus = QBFT.self }
        if scenario.consensusName == ProofOfStake.title { scenario.consensus = ProofOfStake.self }
        let run = try ScenarioRun(scenario, seed: seed, crypto: .plain)
        try run.run()
        return run.report(realSeconds: 1)
    }

    static func broken(_ scenario: Scenario, seed: UInt64 = 1) throws -> [String] {
        try report(scenario, seed: seed).verdicts.filter { !$0.holds }.map(\.text)
    }

    /// One signer and two others.
    static func small(_ rest: String) throws -> Scenario {
        try ScenarioFileTests.parse(
            "{ nodes: 3, seconds: 40, start_within: 1, blocks: { signers: 1, period: 1 }, \(rest) }")
    }

    @Test(arguments: ScenarioFolder.playbooks)
    func thoseThatComeAlongHold(_ name: String) throws {
        var scenario = try ScenarioFolder.scenario(name)
        scenario.load?.perSecond = 5
        #expect(try Self.broken(scenario) == [])
    }

    @Test(
        "each fault shows, and the node recovers from it",
        arguments: [
            ("kind: 'isolate'", 18, "lag(3) >= 6"), ("kind: 'link', delay_ms: 4000", 18, "lag(3) >= 3"),
            ("kind: 'link', loss: 0.8", 12, "lag(3) >= 2 within 8s"),
            ("kind: 'link', bandwidth: 100", 18, "lag(3) >= 3"),
            ("kind: 'skew', by: -60", 18, "lag(3) >= 6"), ("kind: 'disk'", 18, "lag(3) >= 6"),
            ("kind: 'pause'", 18, "up == 2 && peers == 2"), ("kind: 'crash'", 18, "up == 2 && peers == 1"),
        ])
    func faults(_ fault: String, _ at: Int, _ shows: String) throws {
        var scenario = try Self.small(
            "faults: [{ \(fault), nodes: 3, at: 10, for: 10 }], expect: [{ at: \(at), that: '\(shows)' }]")
        scenario.seconds = 90
        #expect(try Self.broken(scenario) == [])
    }

    @Test func aPausedSignerSealsNothing() throws {
        let text =
            "faults: [{ kind: 'pause', nodes: 1, at: 10, for: 8 }], expect: [{ at: 11, that: 'blocks == 0 for 6s' }]"
        #expect(try Self.broken(Self.small(text)) == [])
    }

    @Test func aWipedNodeHasNothingAndFaultsEndOneByOne() throws {
        let scenario = try Self.small(
            """
            faults: [{ kind: 'wipe', nodes: 3, at: 10, for: 1 }, { kind: 'partition', nodes: 3, at: 10 },
                { kind: 'partition', nodes: 2, at: 11, for: 1 }],
            expect: [{ at: 12, that: 'height(3) == 0 for 28s' }], limits: { lag_blocks: 100 }
            """)
        #expect(try Self.broken(scenario) == [])
    }

    @Test func aRunEndsEarlyOnlyAfterItsFaultsAndIfAllHolds() throws {
        let faults = "end_early: true, faults: [{ kind: 'crash', nodes: 3, at: 28, for: 1 }]"
        #expect((30..<40).contains(try Self.report(Self.small(faults)).seconds))
        #expect(try Self.report(Self.small(faults + ", expect: [{ that: 'up > 3' }]")).seconds == 40)
    }

    @Test func aFaultThatWouldHitNobodyIsRefused() {
        #expect(throws: ScenarioError.self) {
            try ScenarioFileTests.parse("{ nodes: 5, faults: [{ kind: 'crash', at: 1 }] }")
        }
    }

    @Test func aBrokenExpectationNamesItsLine() throws {
        let report = try Self.report(
            Self.small("expect: [\r\n{ at: 9, that: 'agree' },\n/* \n */ { that: 'up > 3 within 5s' }]"))
        #expect(report.exitCode == 1 && report.verdicts.summary == "assertion failed: test.json5:4")
    }

    /// Without `expect` or `lost`, the run continues for the backlog. A node that has no peer even then fails it.
    @Test(arguments: [true, false]) func transactionsAreAwaitedAfterTheEnd(isConnected: Bool) throws {
        let scenario = try Self.small("transactions: { mix: 'uniform', per_second: 20, nodes: 2, from: 30, until: 40 }")
        let run = try ScenarioRun(scenario, seed: 1, crypto: .plain)
        run.simulation.block(from: 1, to: 0)
        try run.run { if !isConnected, $0.elapsed >= 35 { $0.simulation.setSide(1, of: $0.simulation.nodes[1]) } }
        var report = run.report(realSeconds: 1)
        #expect(!run.audit().unmined.isEmpty && report.exitCode == 0)
        try run.runDrainPeriod(adding: &report)
        #expect(report.verdicts.filter { !$0.holds }.map(\.name) == (isConnected ? [] : [ScenarioWatch.inclusionName]))
    }

    @Test func whatANodeAcknowledgesAndKeepsToItselfIsLost() throws {
        let scenario = try Self.small(
            """
            transactions: { mix: 'uniform', per_second: 1, from: 11, until: 20 }, faults: [{ kind: 'isolate', nodes: 2, at: 15.5 }],
            limits: { lost: 0, lag_blocks: 100 }
            """)
        #expect(
            try Self.broken(scenario) == [
                "no acknowledged transaction is lost: 5 of 10 transactions aren't in the chain; the first is pending"
                    + ": the node has no peers (limit 0)"
            ])
    }

    @Test(arguments: [
        ("faults: [{ kind: 'crash', at: 1, nodes: [4] }]", "faults[0].nodes is invalid: there is no node '4'"),
        ("faults: [{ kind: 'crash', at: 1, nodes: 1, share: 0.5 }]", "must be the only one"),
        ("faults: [{ kind: 'crash', at: 1, delay_ms: 5 }]", "applies only to the kind 'link'"),
        ("faults: [{ kind: 'link', at: 1 }]", "needs delay_ms"),
        ("topology: 'tree'", "topology must be discovery, full, ring, line, star"),
        ("transactions: { mix: 'mixed', data_bytes: 5 }", "applies only to the mix 'uniform'"),
        ("network: { regions: ['mars'] }", "the regions are"),
        ("\nexpect: [{ that: 'up' }]", "test.json5:2: the assertion"),
        ("expect: [{ at: 30, that: 'agree for 20s' }]", "set 'seconds' to 50"),
    ])
    func mistakes(_ text: String, _ words: String) {
        let error = #expect(throws: ScenarioError.self) { try Self.small(text) }
        #expect(error?.description.contains(words) == true)
    }

    @Test(arguments: 1...UInt64(ProcessInfo.processInfo.environment["TEST_STARLING_LONG"] == nil ? 6 : 500))
    func randomOnesHold(_ seed: UInt64) throws {
        let playbook = ChaosPlaybook(seed: seed, consensus: [Clique.title, QBFT.title])
        #expect(try Self.broken(playbook.scenario(), seed: seed) == [])
    }

    @Test func shrinkingKeepsTheFaultsThatAreNeeded() async {
        let playbook = ChaosPlaybook(seed: 1, consensus: [Clique.title], seconds: 3600)
        let needed = [playbook.faults[7], playbook.faults[50]]
        #expect(await playbook.shrunk { needed.allSatisfy($0.faults.contains) }.faults == needed)
    }
}
