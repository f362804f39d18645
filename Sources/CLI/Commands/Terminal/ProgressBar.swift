import Files
import Foundation
import Primitives
import SansIO
import Scenarios
import Sync

/// A progress line at the bottom of a terminal. It isn't shown in a pipe, or on a terminal with TERM=dumb.
final class ProgressBar {
    private let isShown: Bool
    private let clock = ContinuousClock()
    private let start: ContinuousClock.Instant
    private var last: ContinuousClock.Instant
    private var pace = 0.0
    private var meter = ProgressMeter()

    init(isShown: Bool) {
        self.isShown = isShown && OutputDescriptor.standardError.isScreen
        start = clock.now
        last = start
    }

    /// Updates the line after a virtual second of a single run.
    func update(_ run: ScenarioRun) {
        guard isShown else { return }
        let now = clock.now
        let took = last.duration(to: now) / .seconds(1)
        last = now
        pace = pace == 0 ? took : 0.8 * pace + 0.2 * took
        let time = String(format: "%.0f/%.0f s  %.2f s real/s", run.elapsed, run.scenario.seconds, pace)
        let text = "\(time)  height \(run.height)  \(run.messageCount) messages"
        draw(run.elapsed / run.scenario.seconds, text)
    }

    /// Updates the line after a virtual second of any of several runs.
    func update(_ progress: SeedRuns.Progress, _ what: String = "") {
        guard isShown, last.duration(to: clock.now) > .milliseconds(100) || progress.seconds <= 1 else { return }
        last = clock.now
        let share = progress.seconds / max(1, progress.allSeconds)
        let left = start.duration(to: last) / .seconds(1) * (1 / max(share, 1e-9) - 1)
        let time = what.isEmpty && share > 0.01 ? String(format: "  %.0f s left", left) : ""
        draw(share, "\(what)\(progress.finished) of \(progress.count) seeds\(time)")
    }

    /// Updates the line before a step of a comparison.
    ///
    /// - Parameter share: the share of steps that are complete.
    func update(_ share: Double, _ what: String) { if isShown { draw(share, what) } }

    /// Updates the line with the time that is left, once that can be known.
    func update(done: UInt64, of total: UInt64, _ what: String) {
        guard isShown else { return }
        let now = Instant(nanoseconds: start.duration(to: clock.now).nanoseconds)
        meter.note((done, total), now: now)
        let left = meter.phase(.blocks, now: now)?.remaining.map { ", \(SyncPhase.words($0)) left" } ?? ""
        draw(Double(done) / Double(max(1, total)), what + left)
    }

    private func draw(_ share: Double, _ text: String) {
        let full = Int(min(1, share) * 24)
        let bar = String(repeating: "█", count: full) + String(repeating: "░", count: 24 - full)
        write("\r\u{1b}[2K\(bar) \(text.visible)")
    }

    func clear() {
        if isShown { write("\r\u{1b}[2K") }
    }

    private func write(_ text: String) { OutputDescriptor.standardError.write(Array(text.utf8)) }
}
