import StarlingPrimitives
import StarlingSimulator
import Testing

@testable import StarlingLab
@testable import StarlingScenarios

@Suite("Several threads give the run of one")
struct ThreadTests {
    private static let common = """
        nodes: 24, seconds: 24, start_within: 2, max_peers: 8, blocks: { signers: 3, period: 1 },
        transactions: { per_second: 8, from: 3, until: 22 }
        """

    private static func run(_ text: String, threads: Int) throws -> ScenarioRun {
        let run = try ScenarioRun(try ScenarioFileTests.parse("{ \(common), \(text) }"), seed: 3, crypto: .plain)
        run.use(threads: threads)
        try run.run()
        return run
    }

    @Test(arguments: [
        // Without jitter, many things happen at the same moment.
        "network: { delay_ms: [20, 20], jitter_ms: 0 }",
        "network: { regions: \"world\", measured: true, loss: 0.02, duplication: 0.05, upload: 100000, queue_bytes: 5000 }",
        """
        network: { delay_ms: [10, 60] }, adversaries: [{ behaviour: "garbage", share: 0.1 }],
        faults: [
            { kind: "power", at: 6, for: 4, share: 0.3 }, { kind: "pause", at: 8, for: 3, share: 0.2 },
            { kind: "partition", at: 12, for: 4, share: 0.3 }, { kind: "link", at: 17, for: 3, bandwidth: 20000 },
        ]
        """,
    ])
    func traceAndReportAreTheSame(_ text: String) throws {
        let (one, three) = (try Self.run(text, threads: 1), try Self.run(text, threads: 3))
        #expect(three.simulation.threads == 3 && one.simulation.trace.count > 10_000 && one.height > 5)
        #expect(one.simulation.trace.hash == three.simulation.trace.hash)
        #expect(try one.report(realSeconds: 1).json() == three.report(realSeconds: 1).json())
    }

    @Test func failingDisksTakeOneThread() throws {
        let text = "{ nodes: 4, blocks: { signers: 1 }, faults: [{ kind: \"disk\", at: 2, for: 2, share: 0.5 }] }"
        let run = try ScenarioRun(try ScenarioFileTests.parse(text), seed: 1, crypto: .plain)
        run.use(threads: 2)
        #expect(run.simulation.threads == 1)
    }

    @Test func measuredMachinesHaveNoFixedJobs() {
        #expect(throws: ScenarioError.self) {
            try ScenarioFileTests.parse("{ network: { measured: true, job_ms: 3 } }")
        }
    }
}
