import Files
import Foundation
import Primitives
import SansIO
package import Scenarios
import Sync

/// The progress of a long command: one line on standard error that is redrawn in place. In a pipe, or on a terminal with
/// TERM=dumb, `show` writes a new line every ten seconds instead.
public final class ProgressLine {
    /// Whether `update` draws a progress bar. It never does in a pipe.
    package let showsBar: Bool
    /// The reasons for a stall. After they change, `show` doesn't skip the next text, because no other may follow.
    package var stallReasons: [String] = [] { didSet { if stallReasons != oldValue { textTime = nil } } }

    private let isScreen: Bool = OutputDescriptor.standardError.isScreen
    private let start: ContinuousClock.Instant = .now
    private var textTime: ContinuousClock.Instant?
    private var barTime: ContinuousClock.Instant?
    private var pace: Double = 0
    private var meter = ProgressMeter()

    /// Creates a line without writing anything.
    public init() { showsBar = isScreen }

    package init(showsBar: Bool) { self.showsBar = showsBar ? isScreen : false }

    /// Replaces the text, unless the previous one was shown too recently.
    public func show(_ text: String) {
        if let textTime, textTime.duration(to: .now) < (isScreen ? .milliseconds(200) : .seconds(10)) { return }
        textTime = .now
        write(text)
    }

    /// Removes the line from the terminal.
    public func end() { if isScreen, textTime != nil || barTime != nil { write("") } }

    /// Draws a bar for the completed share, from 0 to 1.
    package func update(_ share: Double, _ text: String) {
        guard showsBar else { return }
        barTime = .now
        let full = Int(min(1, share) * 24)
        write(String(repeating: "█", count: full) + String(repeating: "░", count: 24 - full) + " \(text)")
    }

    /// Draws a bar with the remaining time, once that can be estimated.
    package func update(done: UInt64, of total: UInt64, _ text: String) {
        guard showsBar else { return }
        let now = Instant(nanoseconds: start.duration(to: .now).nanoseconds)
        meter.note((done, total), now: now)
        let left = meter.phase(.blocks, now: now)?.remaining.map { ", \(SyncPhase.words($0)) left" } ?? ""
        update(Double(done) / Double(max(1, total)), text + left)
    }

    /// Draws a bar after a virtual second of a single simulation.
    package func update(_ run: ScenarioRun) {
        guard showsBar else { return }
        pace = pace == 0 ? secondsSinceBar : 0.8 * pace + 0.2 * secondsSinceBar
        let time = String(format: "%.0f/%.0f s  %.2f s real/s", run.elapsed, run.scenario.seconds, pace)
        update(run.elapsed / run.scenario.seconds, "\(time)  height \(run.height)  \(run.messageCount) messages")
    }

    /// Draws a bar after a virtual second of any of several simulations.
    package func update(_ progress: SeedRuns.Progress, _ prefix: String = "") {
        guard showsBar, secondsSinceBar > 0.1 || progress.seconds <= 1 else { return }
        let share = progress.seconds / max(1, progress.allSeconds)
        let left = start.duration(to: .now) / .seconds(1) * (1 / max(share, 1e-9) - 1)
        let time = prefix.isEmpty && share > 0.01 ? String(format: "  %.0f s left", left) : ""
        update(share, "\(prefix)\(progress.finished) of \(progress.count) seeds\(time)")
    }

    private var secondsSinceBar: Double { (barTime ?? start).duration(to: .now) / .seconds(1) }

    private func write(_ text: String) {
        OutputDescriptor.standardError.write(
            Array((isScreen ? "\r\u{1b}[2K\(text.visible)" : "\(text.visible)\n").utf8))
    }
}
