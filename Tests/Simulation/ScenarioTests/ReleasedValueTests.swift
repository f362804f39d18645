import Simulator
import Testing
import Trials

@testable import Scenarios
@testable import StarlingLab

@Suite("Strings that programs match stay as released")
struct ReleasedValueTests {
    @Test func failureKinds() {
        #expect(
            ConsensusVerdict.Failure.Kind.allCases.map(\.rawValue) == [
                "two final blocks of one height", "an honest validator is blamed", "the chain stands still",
                "a node traps",
                "nodes judge the same differently", "anybody can make a block", "signatures count unchecked",
                "the work has no bound", "a call never returns",
            ])
        #expect(TwinsCampaign.Failure.Kind.safety.rawValue == "two final blocks of one height")
        #expect(TwinsCampaign.Failure.Kind.liveness.rawValue == "no new block although no more messages are lost")
    }

    @Test func checkNames() throws {
        let scenario = try ScenarioFileTests.parse(
            """
            { nodes: 4, seconds: 12, start_within: 1, blocks: { signers: 2, period: 2 }, newcomers: { at: 6 },
            transactions: { mix: 'uniform', per_second: 1 }, limits: { lost: 0, block_seconds_p95: 1 } }
            """)
        let run = try ScenarioRun(scenario, seed: 1, crypto: .plain)
        try run.run()
        let verdicts = run.report(realSeconds: 1).verdicts
        let junit = JUnit.text(verdicts, suite: "names", seconds: 1)
        for name in [
            "blocks spread fast", "newcomers have the state of the head", "nothing acknowledged is lost",
            "no hearsay replaces an address where a node was reached",
            "no honest node ends a session with an honest one for an offence",
            "no honest node is charged with a fact by an honest one",
        ] {
            let verdict = try #require(verdicts.first { $0.name == name }, "\(name)")
            #expect(junit.contains("name=\"\(name)\""))
            #expect(!verdict.line.contains(name), "people see the label")
        }
    }
}
