import ArgumentParser
import Cluster
import Files
import Foundation
import Scenarios
import Simulator
import Synchronization

/// Runs playbooks side by side, and reports each that fails.
final class ChaosCampaign: Sendable {
    private struct Tally {
        let progress = ProgressLine()
        var holding = 0
        var failing = 0
        /// The time that all runs together have covered.
        var seconds = 0
        var checks: Int = 0
    }

    /// Nil for the simulator.
    private let cluster: ClusterOptions?
    private let external: ExternalConsensus
    private let shrinks: Bool
    private let count: Int
    /// Nil for the simulator, which has no processes to stop after Ctrl-C.
    private let signals: SignalTrap?
    private let tally = Mutex(Tally())

    init(cluster: ClusterOptions?, external: ExternalConsensus, shrinks: Bool, count: Int) {
        (self.cluster, self.external, self.shrinks, self.count) = (cluster, external, shrinks, count)
        signals = cluster.map { _ in SignalTrap(alsoAtHangUp: true) }
    }

    private var isStopped: Bool { signals?.wasCaught ?? false }

    func run(_ playbooks: some Sequence<ChaosPlaybook>, jobs: Int) async -> ExitCode {
        await withTaskGroup(of: Void.self) { group in
            for (index, playbook) in playbooks.enumerated() {
                if index >= jobs { await group.next() }
                guard !isStopped else { break }
                group.addTask { await self.judge(playbook) }
                // Clusters that start at once would compete for the CPU and for free ports.
                if cluster != nil { try? await Task.sleep(for: .seconds(2)) }
            }
        }
        let (holding, failing) = tally.withLock { ($0.holding, $0.failing) }
        say("\(holding) of \(holding + failing) playbooks pass \(cluster == nil ? "in the simulator" : "on processes")")
        say(tally.withLock { "    \($0.checks) checks in \($0.seconds) s of scenario time" })
        return ExitCode(failing > 0 ? 1 : isStopped ? 130 : 0)
    }

    private func judge(_ playbook: ChaosPlaybook) async {
        guard let broken = await broken(in: playbook) else { return }
        guard let first = broken.first else { return tally.withLock { $0.holding += 1 } }
        tally.withLock { $0.failing += 1 }
        var least = playbook
        if shrinks {
            least = await playbook.shrunk { await self.broken(in: $0)?.contains { $0.name == first.name } ?? false }
        }
        var lines = ["seed \(playbook.seed) fails with \(least.faults.count) of its \(playbook.faults.count) faults"]
        lines += least.faults.prefix(10) + broken.prefix(5).map { "\($0.label): \($0.found)" }
        do throws(FileError) {
            let path = try Self.save(least)
            let command = cluster == nil ? "simulate" : "cluster run"
            let plugin: String = (cluster != nil && external.socket != nil ? " --" : "") + external.option
            lines.append(
                "to repeat: \(StarlingProgram.name) \(command) \(path) --seed \(least.seed)\(plugin)")
        } catch {
            lines.append("\(error)")
        }
        say(lines.joined(separator: "\n    "))
    }

    /// Writes a playbook, and returns its path. If a file of that name has other content, the user may have edited it,
    /// so the new file's name gets a number.
    static func save(_ playbook: ChaosPlaybook, prefix: String = "", copy: Int = 1) throws(FileError) -> String {
        let path = prefix + (copy == 1 ? playbook.fileName : "chaos-\(playbook.seed)-\(copy).json5")
        guard let existing = try? String(contentsOfFile: path, encoding: .utf8) else {
            try AtomicFile.write(playbook.text.utf8, to: path, replacing: false)
            return path
        }
        return existing == playbook.text ? path : try save(playbook, prefix: prefix, copy: copy + 1)
    }

    /// Runs a playbook, and returns its failed checks; nil if the run was interrupted.
    private func broken(in playbook: ChaosPlaybook) async -> [Report.Verdict]? {
        guard !isStopped else { return nil }
        do {
            var scenario = try playbook.scenario()
            try scenario.chooseConsensus()
            scenario.contender = external.contender(scenario.consensus)
            let verdicts = try await verdicts(of: scenario, seed: playbook.seed)
            tally.withLock { $0.checks += verdicts?.count ?? 0 }
            return verdicts?.filter { !$0.holds }
        } catch {
            return isStopped ? nil : [.safe("the run completes", false, "\(error)", "")]
        }
    }

    private func verdicts(of scenario: Scenario, seed: UInt64) async throws -> [Report.Verdict]? {
        if var cluster {
            cluster.seed = seed
            var scenario: Scenario = scenario
            scenario.hasPublicAddresses = PublicAddresses.areAvailable
            let run = try PlaybookRun(scenario, cluster) { if case .survey = $0 { self.tick() } }
            return try await run.run { self.isStopped }?.verdicts
        }
        let run = try ScenarioRun(scenario, seed: seed, crypto: .plain)
        try run.run { _ in tick() }
        return run.report(realSeconds: 0).verdicts
    }

    private func tick() {
        tally.withLock {
            $0.seconds += 1
            $0.progress.show(
                "\($0.holding) of \(count) passed, \($0.failing) failed; \($0.seconds / 60) minutes of scenario time")
        }
    }

    private func say(_ text: String) {
        tally.withLock {
            $0.progress.end()
            OutputDescriptor.standardOutput.writeLine(text)
        }
    }
}
