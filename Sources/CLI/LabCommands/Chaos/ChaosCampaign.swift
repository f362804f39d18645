import ArgumentParser
import Foundation
import StarlingCluster
import StarlingCommandSupport
import StarlingFiles
import StarlingLab
import StarlingRuntime
import StarlingScenarios
import StarlingSimulator
import Synchronization

/// Runs random playbooks side by side, and shrinks each that fails to a file.
final class ChaosCampaign: Sendable {
    private struct Tally {
        let progress = ProgressLine()
        var holding = 0
        var failing = 0
        /// The time that all runs together have covered.
        var seconds = 0
        var checks: Int = 0
        /// The number of seeds that haven't passed a check, by its `subject`.
        var violations: [String: Int] = [:]
    }

    struct Outcome {
        var verdicts: [Report.Verdict]
        /// How much the run has observed, and where its logs are.
        var notes: [String] = []

        /// The failed checks, the most telling first, and then those that haven't run.
        var broken: [Report.Verdict] {
            verdicts.filter { $0.outcome == .fails } + verdicts.filter { $0.outcome == .inconclusive }
        }
    }

    /// The options of the nodes' processes; nil for the simulator.
    private let cluster: ClusterOptions?
    private let external: ExternalConsensus
    private let shrinks: Bool
    private let printsLogs: Bool
    private let count: Int
    /// Nil for the simulator, which has no processes to stop after Ctrl-C.
    private let signals: SignalTrap?
    private let tally = Mutex(Tally())

    init(cluster: ClusterOptions?, external: ExternalConsensus, shrinks: Bool, printsLogs: Bool, count: Int) {
        self.cluster = cluster
        self.external = external
        self.shrinks = shrinks
        self.printsLogs = printsLogs
        self.count = count
        signals = cluster.map { _ in SignalTrap(alsoAtHangUp: true) }
    }

    private var isStopped: Bool { signals?.wasCaught ?? false }

    /// Runs all playbooks, and prints the summary.
    ///
    /// - Parameter describe: returns the first lines on a finished seed. It gets the minimized playbook if the seed has failed.
    func run<Playbook: RandomPlaybook>(
        _ playbooks: some Sequence<Playbook>, jobs: Int, noun: String,
        describe: (Playbook, Outcome, _ least: Playbook?) -> [String]
    ) async -> ExitCode {
        await withTaskGroup(of: (Playbook, Outcome, Playbook?)?.self) { group in
            let slowJobs = cluster == nil ? jobs : max(1, ProcessInfo.processInfo.activeProcessorCount / 2)
            var queue = SeedQueue(playbooks.makeIterator(), jobs: jobs, slowJobs: slowJobs)
            while true {
                while !isStopped, let next = queue.start() {
                    group.addTask { await self.judge(next) }
                    // Clusters that start at once would compete for the CPU and for free ports.
                    if cluster != nil { try? await Task.sleep(for: .seconds(2)) }
                }
                guard let result = await group.next() else { return }
                guard let (playbook, outcome, least) = result else { continue }
                queue.finish(playbook.seed)
                let lines = describe(playbook, outcome, least) + (least.map(saving) ?? [])
                if !lines.isEmpty { say(lines.joined(separator: "\n    ")) }
            }
        }
        let (holding, failing) = tally.withLock { ($0.holding, $0.failing) }
        say("\(holding) of \(holding + failing) \(noun) pass \(cluster == nil ? "in the simulator" : "on processes")")
        say(tally.withLock { "    \($0.checks) checks in \($0.seconds) s of scenario time" })
        for (subject, count) in tally.withLock(\.violations).sorted(by: <) {
            say("    violated by \(count): \(subject)")
        }
        return ExitCode(failing > 0 ? 1 : isStopped ? 130 : 0)
    }

    /// Runs a seed, and minimizes it for its first broken check. Returns nil if the campaign was interrupted.
    private func judge<Playbook: RandomPlaybook>(_ playbook: Playbook) async -> (Playbook, Outcome, Playbook?)? {
        guard let outcome = await execute(playbook, isFirst: true) else { return nil }
        tally.withLock { tally in
            tally.checks += outcome.verdicts.count
            if outcome.broken.isEmpty { tally.holding += 1 } else { tally.failing += 1 }
            if let first = outcome.broken.first { tally.violations[first.subject, default: 0] += 1 }
        }
        guard let first = outcome.broken.first else { return (playbook, outcome, nil) }
        guard shrinks else { return (playbook, outcome, playbook) }
        let least = await playbook.shrunk { trial in
            await execute(trial, isFirst: false)?.broken.contains {
                $0.subject == first.subject && $0.outcome == first.outcome
            } ?? false
        }
        return (playbook, outcome, least)
    }

    /// Writes a failing playbook, and returns the line with the command that repeats it.
    private func saving(_ playbook: some RandomPlaybook) -> [String] {
        do throws(FileError) {
            let command = cluster == nil ? "simulate" : "cluster run"
            let plugin: String = (cluster != nil && external.socket != nil ? " --" : "") + external.option
            return [
                "to repeat: \(Program.name) \(command) \(try Self.save(playbook)) --seed \(playbook.seed)\(plugin)"
            ]
        } catch {
            return ["\(error)"]
        }
    }

    /// Writes a playbook, and returns its path. If a file of that name has other content, the user may have edited it,
    /// so the new file's name gets a number.
    static func save(_ playbook: some RandomPlaybook, prefix: String = "", copy: Int = 1) throws(FileError) -> String {
        let path = prefix + (copy == 1 ? playbook.fileName : "chaos-\(playbook.seed)-\(copy).json5")
        guard let existing = try? String(contentsOfFile: path, encoding: .utf8) else {
            try AtomicFile.write(playbook.text.utf8, to: path, replacing: false)
            return path
        }
        return existing == playbook.text ? path : try save(playbook, prefix: prefix, copy: copy + 1)
    }

    /// Returns nil if the run was interrupted.
    ///
    /// - Parameter isFirst: false for an attempt to shrink, which leaves no logs.
    private func execute(_ playbook: some RandomPlaybook, isFirst: Bool) async -> Outcome? {
        guard !isStopped else { return nil }
        do {
            var scenario = try playbook.scenario()
            try scenario.chooseConsensus()
            guard var cluster else {
                scenario.prepareForSimulator(external, printsLogs: printsLogs && isFirst)
                let run = try ScenarioRun(scenario, seed: playbook.seed, crypto: .plain)
                run.simulation.tracesBytes = false
                try run.run { _ in tick() }
                let extent = "\(scenario.nodes) nodes, \(run.height) blocks, \(Int(run.elapsed)) s"
                return Outcome(verdicts: run.report(realSeconds: 0).verdicts, notes: [extent])
            }
            cluster.seed = playbook.seed
            scenario.hasPublicAddresses = PublicAddresses.areAvailable
            let run = try PlaybookRun(scenario, cluster) { if case .survey = $0 { self.tick() } }
            guard let outcome = try await run.run(stop: { self.isStopped }) else { return nil }
            if !isFirst, let folder = outcome.keptFolder { try? FileManager.default.removeItem(atPath: folder) }
            return Outcome(
                verdicts: outcome.verdicts, notes: outcome.keptFolder.map { ["the logs are in \($0)"] } ?? [])
        } catch {
            return isStopped ? nil : Outcome(verdicts: [.safe("the run completes", false, "\(error)", "")])
        }
    }

    private func tick() {
        tally.withLock {
            $0.seconds += 1
            $0.progress.show(
                "\($0.holding) of \(count) passed, \($0.failing) failed; \($0.seconds / 60) minutes of scenario time")
        }
    }

    func say(_ text: String) {
        tally.withLock {
            $0.progress.end()
            OutputDescriptor.standardOutput.writeLine(text)
        }
    }
}

extension Report.Verdict {
    /// The check without the numbers of nodes and times, which shrinking changes.
    fileprivate var subject: String {
        place == nil ? name : name.split { !$0.isLetter && $0 != "_" }.joined(separator: " ")
    }
}
