import Foundation
import StarlingSimulator
import Testing

@testable import StarlingCluster
@testable import StarlingLab
@testable import StarlingScenarios

@Suite("chaos detects a node that is penalized")
struct PenaltyCheckTests {
    private func penalty(in verdicts: [Report.Verdict]) -> String {
        verdicts.first { $0.name == "no honest node records an offence against another" }?.found
            ?? "none in \(verdicts)"
    }

    @Test func inTheSimulator() throws {
        let run = try MisconfiguredNodeTests.run("clique,star")
        var hasMisbehaved = false
        run.simulation.inputObserver = { [unowned run] node, _, _ in
            guard node.index == 4, !node.connectionIDs.isEmpty, !hasMisbehaved else { return }
            hasMisbehaved = true
            run.simulation.setBehaviour(Garbage(), of: node)
        }
        try run.run()
        let found = penalty(in: run.report(realSeconds: 0).verdicts)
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
        let text =
            "{ nodes: 5, seconds: 10, blocks: { signers: 1 }, members: [{ nodes: '2-5', peers: 1, discovery: false }] }"
        let found = penalty(in: try await StepTests.onProcesses(text, executable: path))
        #expect(found.contains("node5") && found.contains(" for wrongFork"), "\(found)")
    }
}
