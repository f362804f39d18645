import StarlingBlocks
import StarlingEngines
import StarlingSimulator
import Testing

@testable import StarlingLab
@testable import StarlingScenarios

@Suite struct ProofOfStakeTests {
    private func scenario(validators: Int, _ rest: String) throws -> Scenario {
        var scenario = try ScenarioFileTests.parse(
            "{ start_within: 1, end_early: true, blocks: { signers: \(validators), period: 1, fork: 'london' }, \(rest) }"
        )
        scenario.consensus = ProofOfStake.self
        return scenario
    }

    @Test func aDeepReorganizationLosesNoLocalTransaction() throws {
        let report = try PlaybookTests.report(
            scenario(
                validators: 2,
                """
                nodes: 2, seconds: 380, pool_slots: 64, heal_at: 305, limits: { lost: 0 },
                transactions: { mix: 'uniform', per_second: 20, accounts: 2, from: 6, until: 16 },
                faults: [{ kind: 'partition', at: 5, nodes: 2 }]
                """))
        #expect(report.deepestReorganization > 128)
        #expect(report.verdicts.filter { !$0.holds }.map(\.text) == [])
    }

    @Test func aNodeWithoutPeersRecoversFromAFullDisk() throws {
        let scenario = try scenario(
            validators: 1,
            """
            nodes: 3, seconds: 45, topology: 'line',
            faults: [{ kind: 'crash', at: 3, nodes: 2 }, { kind: 'disk', at: 10, for: 5, nodes: 3 }],
            expect: [{ at: 15, that: 'lag(3) >= 3 && peers(3) == 0' }, { at: 16, that: 'lag(3) == 0 within 20s' }]
            """)
        #expect(try PlaybookTests.broken(scenario) == [])
    }

    @Test func theTraceIsTheSameOnAnyNumberOfThreads() throws {
        let scenario = try scenario(
            validators: 4,
            "nodes: 6, seconds: 30, transactions: { mix: 'uniform' }, faults: [{ kind: 'wipe', at: 15, for: 2, nodes: 6 }]"
        )
        let hashes = try [1, 3].map { threads in
            let run = try ScenarioRun(scenario, seed: 1, crypto: .plain)
            run.use(threads: threads)
            try run.run()
            return run.report(realSeconds: 1).traceHash
        }
        #expect(hashes[0] == hashes[1])
    }

    @Test func theInvariantsReportAChainThatGrowsWithoutFinality() throws {
        let scenario = try scenario(validators: 1, "nodes: 1, seconds: 60")
        var checks = ScenarioWatch(scenario, scenario.roster, config: Genesis.devnet().config)
        for second: UInt64 in [5, 60] {
            var survey = Survey()
            survey.readings[0] = Survey.Reading(height: second, final: 0, peers: 0, pool: 0)
            checks.observe(survey, at: Double(second))
        }
        #expect(checks.liveness.filter { $0.outcome == .fails }.map(\.name) == ["every node finalizes new blocks"])
    }
}
