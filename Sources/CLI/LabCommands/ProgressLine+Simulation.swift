import Foundation
import StarlingCommandSupport
import StarlingLab
import StarlingScenarios

extension ProgressLine {
    /// Draws a bar after a virtual second of a single simulation.
    func update(_ run: ScenarioRun) {
        guard showsBar else { return }
        pace = pace == 0 ? secondsSinceBar : 0.8 * pace + 0.2 * secondsSinceBar
        let time = String(format: "%.0f/%.0f s  %.2f s real/s", run.elapsed, run.scenario.seconds, pace)
        update(run.elapsed / run.scenario.seconds, "\(time)  height \(run.height)  \(run.messageCount) messages")
    }

    /// Draws a bar after a virtual second of any of several simulations.
    func update(_ progress: SeedRuns.Progress, _ prefix: String = "") {
        guard showsBar, secondsSinceBar > 0.1 || progress.seconds <= 1 else { return }
        let share = progress.seconds / max(1, progress.allSeconds)
        let left = seconds * (1 / max(share, 1e-9) - 1)
        let time = prefix.isEmpty && share > 0.01 ? String(format: "  %.0f s left", left) : ""
        update(share, "\(prefix)\(progress.finished) of \(progress.count) seeds\(time)")
    }
}
