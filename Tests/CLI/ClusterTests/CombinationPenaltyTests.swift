import Foundation
import Simulator
import Testing

@testable import Cluster
@testable import Commands
@testable import Scenarios

@Suite("chaos detects a node that is penalized")
struct CombinationPenaltyTests {
    private func penalty(in violations: [CombinationViolation]) -> String {
        violations.first { $0.invariant == .penalties }?.evidence ?? "none in \(violations)"
    }

    @Test func inTheSimulator() throws {
        let run = try SimulatedCombination(
            Combination(seed: 1, features: "clique,star", onProcesses: false), printsLogs: false)
        var hasMisbehaved = false
        run.simulation.inputObserver = { [unowned run] node, _, _ in
            guard node.index == 4, !node.connectionIDs.isEmpty, !hasMisbehaved else { return }
            hasMisbehaved = true
            run.simulation.setBehaviour(Garbage(), of: node)
        }
        let found = penalty(in: try run.run())
        #expect(found.contains("node1 penalizes node5 for "))
    }

    /// The nodes log no warnings, so only their events show the penalty.
    @Test(.timeLimit(.minutes(3))) func onProcesses() async throws {
        let folder = try ClusterFolder(datadir: nil)
        defer { folder.remove() }
        let script = """
            #!/bin/sh
            case "$*" in *"--identity node5 "*) set -- "$@" --networkid 5 ;; esac
            exec '\(LocalClusterTests.executable)' "$@" --verbosity 1
            """
        let path = folder.path + "/starling"
        try #require(
            FileManager.default.createFile(
                atPath: path, contents: Data(script.utf8), attributes: [.posixPermissions: 0o755]))
        var run = try ProcessCombination(
            Combination(seed: 1, features: "clique,star", onProcesses: true), executable: path)
        defer { try? FileManager.default.removeItem(atPath: run.directory) }
        let found = penalty(in: await run.run { !$0.isEmpty || Task.isCancelled })
        #expect(found.contains("node5") && found.contains(" for wrongFork"), "\(found)")
    }
}
