import StarlingEngines
import StarlingLab
import StarlingScenarios
import StarlingSimulator
import Testing

/// Proof of work, whose nodes often find two blocks at a time.
@Suite("Nodes that mine")
struct ForkChoiceTests {
    @Test("branches are given up for the one with more work, after a network that fell apart too")
    func reorganizations() throws {
        var scenario = try ScenarioFileTests.parse(
            """
            {
                nodes: 8, seconds: 90, start_within: 2, heal_at: 40, blocks: { signers: 4, period: 2 },
                faults: [{ kind: "partition", at: 15, for: 20, share: 0.5 }],
                limits: { lag_blocks: 3, progress: 0.4 },
            }
            """)
        scenario.consensus = ProofOfWork.self
        let run = try ScenarioRun(scenario, seed: 4, crypto: .plain)
        try run.run()
        let report = run.report(realSeconds: 1)
        #expect(report.verdicts.filter { $0.outcome == .fails }.map(\.name) == [] && report.height >= 20)
        #expect(report.deepestReorganization > 1)
    }
}
