import Foundation
import StarlingBlocks
import StarlingEthCrypto
import StarlingFaults
import StarlingFiles
import StarlingGenesis
import StarlingLab
import StarlingTestIO
import Testing

@testable import StarlingCluster

@Suite("The order in which faults and node actions reach a cluster", .serialized, .timeLimit(.minutes(1)))
struct FaultSequenceTests {
    private let options: ClusterOptions = LocalClusterTests.options(2, until: nil)

    @Test func aCrashIsAnsweredWhenTheProcessIsGone() async throws {
        let cluster = try await ClusterControlTests.Running(2) { _ in }
        let pid = try #require(try cluster.nodes[1].pid)
        _ = try cluster.client.ask(ControlRequest(.add(FaultOrder(.crash, nodes: ["2"]))))
        #expect(kill(pid, 0) != 0)
        #expect(await cluster.end() == nil)
    }

    @Test func aResumedNodeHasItsFaultsBeforeItRuns() async throws {
        let layout = try options.layout()
        defer { layout.folder.remove() }
        var members = [ClusterMember(), ClusterMember()]
        try await members[0].suffer(.paused, datadir: layout.nodes[0].datadir)
        for (index, script) in ["trap 'exit 0' URG; kill -STOP $$; exit 1", "read line"].enumerated() {
            let log = layout.root + "/script.log"
            members[index].started(
                try NodeProcess(executable: "/bin/sh", arguments: ["-c", script], log: log), at: Date())
        }
        while !members[0].isSuspended { try await Task.sleep(for: .milliseconds(5)) }
        var laboratory = Laboratory(layout, options)
        try laboratory.apply(.add(FaultOrder(.wipe, nodes: ["2"])), at: Date())
        _ = try await laboratory.enforce(on: &members, at: Date())
        while members[0].isAlive { try await Task.sleep(for: .milliseconds(5)) }
        #expect(members[0].process?.termination == .exit(0))
    }

    @Test(
        arguments: [
            ("{ do: 'crash', nodes: 2, background: true }, { do: 'advance_time', by: '1d' }", [.disrupt, .advance]),
            ("{ do: 'advance_time', by: '1d', background: true }, { do: 'crash', nodes: 2 }", [.advance, .disrupt]),
        ] as [(String, [ControlRequest.Command])])
    func faultsAndNodeActionsKeepTheirOrder(steps: String, commands: [ControlRequest.Command]) async throws {
        let layout = try options.layout()
        defer { layout.folder.remove() }
        let text = "{ nodes: 2, blocks: { consensus: 'clique', signers: 1 }, steps: [\(steps)] }"
        let roster = Roster(nodes: 2, signers: 1)
        var machine = RunMachine(
            FaultSchedule(try ScenarioFile.parse(Array(text.utf8), file: "test"), seed: 1), roster,
            genesis: layout.network.genesis, wiring: layout.nodes.map(\.wiring), validatorAddresses: [nil, nil],
            seed: 1,
            driver: .processes)
        var survey = Survey()
        for node in 0..<2 { survey.readings[node] = Survey.Reading(height: 1, final: nil, peers: 1, pool: 0) }
        machine.observe(survey, at: machine.record.startWithin)
        let control = try #require(ControlServer())
        defer { control.end() }
        let start = ContinuousClock.now - .seconds(machine.record.startWithin)
        let driver = ClusterDriver(machine, ProcessOperator(layout, control), nil, start: start) { _, _ in }
        let running = Task { await driver.run(control, roster) }
        defer { running.cancel() }
        for expected in commands {
            var requests: [ControlServer.Pending] = []
            while requests.isEmpty {
                // Long enough for a request that doesn't wait for its predecessor to arrive too.
                try await Task.sleep(for: .milliseconds(200))
                requests = control.take()
            }
            for pending in requests { pending.answer(ControlReply(refusal: nil, folder: layout.root, nodes: [])) }
            try #require(requests.map(\.request.command) == [expected])
        }
    }
}
