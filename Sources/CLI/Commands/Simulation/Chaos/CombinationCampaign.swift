import ArgumentParser
import Cluster
import Files
import Foundation
import Scenarios

/// Runs the seeds of the chaos profile `configurations` in parallel, and reports failures and pair coverage.
struct CombinationCampaign: Sendable {
    private struct Outcome {
        let combination: Combination
        var violations: [CombinationViolation] = []
        /// Further lines for the report.
        var notes: [String] = []
    }

    /// The binary that nodes run; nil for the simulator.
    private let executable: String?
    private let shrinks: Bool
    private let printsLogs: Bool
    private let signals: SignalTrap?

    init(executable: String?, shrinks: Bool, printsLogs: Bool) {
        self.executable = executable
        self.shrinks = shrinks
        self.printsLogs = printsLogs
        signals = executable.map { _ in SignalTrap(alsoAtHangUp: true) }
    }

    private var isStopped: Bool { signals?.wasCaught ?? false }

    func run(_ combinations: some Sequence<Combination>, jobs: Int) async -> ExitCode {
        var coverage = PairCoverage(of: ChaosFeature.available(onProcesses: executable != nil))
        var counts: [CombinationViolation.Invariant: Int] = [:]
        var passed = 0
        var total = 0
        await withTaskGroup(of: Outcome?.self) { group in
            let slowJobs = executable == nil ? jobs : max(1, ProcessInfo.processInfo.activeProcessorCount / 2)
            var queue = CombinationQueue(combinations.makeIterator(), jobs: jobs, slowJobs: slowJobs)
            while let next = queue.start() { group.addTask { await judge(next) } }
            for await case let outcome? in group {
                coverage.add(outcome.combination.features)
                total += 1
                if outcome.violations.isEmpty { passed += 1 }
                for violation in outcome.violations { counts[violation.invariant, default: 0] += 1 }
                report(outcome)
                queue.finish(outcome.combination)
                while !isStopped, let next = queue.start() { group.addTask { await judge(next) } }
            }
        }
        say("\(passed) of \(total) configurations pass \(executable == nil ? "in the simulator" : "on processes")")
        for invariant in CombinationViolation.Invariant.allCases {
            if let count = counts[invariant] { say("    violated by \(count): \(invariant.rawValue)") }
        }
        say(coverage.summary)
        return ExitCode(passed < total ? 1 : isStopped ? 130 : 0)
    }

    /// Runs a seed, and minimizes it for its most severe violation. Returns nil if the campaign was interrupted.
    private func judge(_ combination: Combination) async -> Outcome? {
        guard var outcome = await execute(combination, keepsLogs: true) else { return nil }
        guard let worst = outcome.violations.first?.invariant else { return outcome }
        var least = combination
        if shrinks {
            least = await combination.minimized { trial in
                await execute(trial, keepsLogs: false)?.violations.contains { $0.invariant == worst } ?? false
            }
        }
        let command = "\(StarlingProgram.name) chaos --profile configurations --seeds \(least.seed) --features \(least)"
        outcome.notes.append(
            (shrinks ? "minimized: " : "to repeat: ") + command + (executable == nil ? "" : " --processes"))
        return outcome
    }

    private func execute(_ combination: Combination, keepsLogs: Bool) async -> Outcome? {
        guard !isStopped else { return nil }
        var outcome = Outcome(combination: combination)
        do {
            guard let executable else {
                let simulated = try SimulatedCombination(combination, printsLogs: printsLogs && keepsLogs)
                outcome.violations = try simulated.run()
                outcome.notes = [simulated.extent]
                return outcome
            }
            var processes = try ProcessCombination(combination, executable: executable)
            outcome.violations = await processes.run { _ in isStopped }
            outcome.notes = [processes.extent]
            if keepsLogs, !outcome.violations.isEmpty, !isStopped {
                outcome.notes.append("the logs are in \(processes.directory)")
            } else {
                try? FileManager.default.removeItem(atPath: processes.directory)
            }
        } catch {
            outcome.violations = [CombinationViolation(.completion, "\(error)")]
        }
        return isStopped ? nil : outcome
    }

    private func report(_ outcome: Outcome) {
        say(
            "seed \(outcome.combination.seed) \(outcome.violations.isEmpty ? "passes" : "fails"): \(outcome.combination)"
        )
        for line in outcome.violations.map(\.description) + outcome.notes { say("    " + line) }
    }

    private func say(_ text: String) { OutputDescriptor.standardOutput.writeLine(text) }
}
