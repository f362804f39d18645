import StarlingEngines
import StarlingSimulator
import Testing

@testable import StarlingCluster
@testable import StarlingLab
@testable import StarlingLabCommands
@testable import StarlingScenarios

@Suite("Steps and checks on both drivers", .serialized)
struct StepTests {
    private static func scenario(_ text: String) throws -> Scenario {
        var scenario = try ScenarioFile.parse(Array(text.utf8), file: "test")
        try scenario.chooseConsensus()
        return scenario
    }

    static func onProcesses(_ text: String, executable: String = LocalClusterTests.executable) async throws -> [Report
        .Verdict]
    {
        let folder = try ClusterFolder(datadir: nil)
        defer { folder.remove() }
        var options = ClusterOptions(executable: executable)
        options.plugins = [Clique.self, QBFT.self]
        options.datadir = folder.path + "/cluster"
        return try #require(try await PlaybookRun(scenario(text), options).run { Task.isCancelled }).verdicts
    }

    static func verdicts(_ text: String, on driver: Driver) async throws -> [Report.Verdict] {
        guard driver == .simulator else { return try await Self.onProcesses(text) }
        var scenario = try Self.scenario(text)
        scenario.prepareForSimulator(ExternalConsensus(socket: nil))
        let run = try ScenarioRun(scenario, seed: 1, crypto: .plain)
        try run.run()
        return run.report(realSeconds: 0).verdicts
    }

    /// Two validators and a third node. The fourth node is stopped, because no step starts it.
    private static func playbook(_ rest: String, seconds: Int = 2) -> String {
        """
        { nodes: 4, seconds: \(seconds), start_within: 0, blocks: { consensus: 'qbft', signers: 2, period: 1 },
          members: [{ nodes: 4, late: true }, { nodes: 3, peers: 1 }], \(rest) }
        """
    }

    /// For each kind of step, steps whose last one can have no effect.
    private static let ineffective: [String: String] =
        [
            "wait": "{ do: 'wait', until: 'height >= 99 within 1s' }",
            "finish": "{ do: 'wait', until: 'height >= 99', background: true }, { do: 'finish' }",
            "heal": "{ do: 'heal' }", "start": "{ do: 'start', nodes: 3 }", "restart": "{ do: 'restart', nodes: 4 }",
            "backup": "{ do: 'backup', nodes: 4 }", "restore": "{ do: 'restore', nodes: 3, from: 'empty' }",
            "resume": "{ do: 'resume', nodes: 4 }", "vote": "{ do: 'vote', remove: 3 }",
            "connect": "{ do: 'connect', nodes: 1, peers: 4 }",
            "disconnect": "{ do: 'disconnect', nodes: 1, peers: 4 }",
            "ban": "{ do: 'ban', nodes: 3, peers: 1 }", "unban": "{ do: 'unban', nodes: 1, peers: 2 }",
            "submit": "{ do: 'submit', nodes: 4 }", "end_load": "{ do: 'end_load' }",
            "misbehave": "{ do: 'misbehave', nodes: 4 }", "skew": "{ do: 'skew', by: 0, nodes: 1 }",
            "reorg": "{ do: 'reorg', depth: 1 }",
            "advance_time": "{ do: 'crash', nodes: 2, background: true }, { do: 'advance_time', by: '1d' }",
            "fund": "{ do: 'fund', address: '0x000000000000000000000000000000000000f00d', ether: 2000000 }",
            "link": "{ do: 'link', delay_ms: 1, for: 2 }",
        ].merging(
            ["crash", "power", "wipe", "pause", "partition", "isolate", "loss", "drift", "disk"].map {
                ($0, "{ do: '\($0)', share: 0 }")
            }, uniquingKeysWith: { $1 })

    @Test func theTableHasEveryKindOfStep() {
        #expect(
            Set(Self.ineffective.keys)
                == Set(StepReader.Verb.allCases.map(\.rawValue) + StepReader.faultKinds.map(\.rawValue)))
    }

    @Test(arguments: ineffective.keys.sorted(), [Driver.simulator, .processes])
    func aStepWithoutAnEffectDoesNotPass(_ kind: String, _ driver: Driver) async throws {
        let steps = try #require(Self.ineffective[kind])
        let text = Self.playbook("transactions: { from: 2 }, steps: [\(steps), { do: 'wait', for: 0 }]")
        guard kind != "reorg", driver == .simulator || !["misbehave", "power"].contains(kind) else {
            let refusal = await #expect(throws: (any Error).self) { try await Self.verdicts(text, on: driver) }
            #expect(refusal.map { "\($0)" }?.contains(kind) == true)
            return
        }
        let found = try await Self.verdicts(text, on: driver).filter { $0.place != nil }
        #expect(found.contains { $0.name.hasPrefix(kind) && !$0.holds && !$0.found.hasPrefix("not run") })
        #expect(found.last?.found.hasPrefix("not run") == true)
    }

    @Test(arguments: [Driver.simulator, .processes])
    func whatObservedNothingDoesNotPass(_ driver: Driver) async throws {
        let checks = Check.allCases.map { "'\($0)'" }.joined(separator: ", ")
        let text = """
            { nodes: 3, seconds: 3, start_within: 0, end_early: true, checks: [\(checks)], members: [{ nodes: 1, late: true }],
              blocks: { consensus: 'qbft', signers: 2, period: 1, fork: 'prague', hard_fork: { to: 'osaka', at: 1 } },
              faults: [{ kind: 'isolate', share: 0, at: 0 }], limits: { lost: 0, included_share: 0.5 } }
            """
        let open = try await Self.verdicts(text, on: driver).filter { $0.outcome == .inconclusive }.map(\.name)
        #expect(Set(open.compactMap { OperatorWatch.Invariant(rawValue: $0)?.check }) == Set(Check.allCases))
        let others = [
            "the hard fork to osaka activates", "the fault 'isolate' at 0 s", "limits.lost", "limits.included_share",
        ]
        #expect(Set(others).subtracting(open) == [])
    }

    @Test(arguments: [Driver.simulator, .processes])
    func aRunLastsBeyondItsForkAndChecksItsUpload(_ driver: Driver) async throws {
        let text = """
            { nodes: 2, seconds: 60, start_within: 0, end_early: true, limits: { bytes_per_second: 1e6 },
              blocks: { consensus: 'qbft', signers: 2, period: 1, fork: 'prague', hard_fork: { to: 'osaka', at: 24 } } }
            """
        let found = try await Self.verdicts(text, on: driver)
        #expect(found.exitCode == 0)
        #expect(found.contains { $0.name == "the hard fork to osaka activates" })
        #expect(found.contains { $0.limitKeys == ["limits.bytes_per_second"] })
    }

    @Test(arguments: [Driver.simulator, .processes])
    func aVoterThatCrashesAsItVotesVotesAgain(_ driver: Driver) async throws {
        let steps = """
            steps: [{ do: 'wait', until: 'height >= 1 && quorum == 3' }, { do: 'crash', nodes: 2, for: 3, background: true },
            { do: 'vote', add: 3, by: '1-2' }, { do: 'finish' }]
            """
        let found = try await Self.verdicts(Self.playbook(steps, seconds: 300), on: driver)
        #expect(found.filter { $0.place != nil }.map(\.holds) == [true, true, true, true])
    }

    @Test(arguments: [Driver.simulator, .processes])
    func everyStepCanHaveItsEffect(_ driver: Driver) async throws {
        let steps = """
            transactions: { from: 0, per_second: 1, nodes: 3, mix: 'uniform' }, checks: ['quorum', 'padding', 'warnings'], steps: [
            { do: 'wait', until: 'height >= 2 && quorum == 3' }, { do: 'submit', kind: 'data', count: [2, 1], background: true },
            { do: 'backup', nodes: 2 }, { do: 'start', nodes: 4, options: { history: 128 } }, { do: 'finish' },
            { do: 'ban', nodes: 4, peers: 2 }, { do: 'unban', nodes: 4, peers: 2 }, { do: 'connect', nodes: 4, peers: 2 },
            { do: 'disconnect', nodes: 4, peers: 2 }, { do: 'vote', add: 4 }, { do: 'wait', until: 'validators == 3 && lag(3) == 0' },
            { do: 'crash', nodes: 2 }, { do: 'restore', nodes: 2 }, { do: 'start', nodes: 2 }, { do: 'resume', nodes: 2 },
            { do: 'isolate', nodes: 4 }, { do: 'heal' }, { do: 'restart', nodes: 4, options: { max_upload: 1000000 } },
            { do: 'vote', remove: 4 }, { do: 'end_load' }, { do: 'wait', until: 'synced == 4 && agree' }]
            """
        let found = try await Self.verdicts(Self.playbook(steps, seconds: 300), on: driver)
        #expect(found.filter { !$0.holds }.map(\.text) == [])
    }
}
