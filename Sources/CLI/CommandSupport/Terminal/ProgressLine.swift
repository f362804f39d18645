import StarlingFiles
import StarlingPrimitives
import StarlingSansIO
import StarlingSync

/// The progress of a long command: one line on standard error that is redrawn in place. In a pipe, or on a terminal with
/// TERM=dumb, `show` writes a new line every ten seconds instead.
public final class ProgressLine {
    /// Whether `update` draws a progress bar. It never does in a pipe.
    package let showsBar: Bool
    /// The reasons for a stall. After they change, `show` doesn't skip the next text, because no other may follow.
    package var stallReasons: [String] = [] { didSet { if stallReasons != oldValue { textTime = nil } } }
    /// The smoothed number of seconds between two bars, for a caller that shows it.
    package var pace: Double = 0

    private let isScreen: Bool = OutputDescriptor.standardError.isScreen
    private let start: ContinuousClock.Instant = .now
    private var textTime: ContinuousClock.Instant?
    private var barTime: ContinuousClock.Instant?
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

    /// The seconds since the line was created.
    package var seconds: Double { start.duration(to: .now) / .seconds(1) }

    /// The seconds since a bar was last drawn.
    package var secondsSinceBar: Double { (barTime ?? start).duration(to: .now) / .seconds(1) }

    private func write(_ text: String) {
        OutputDescriptor.standardError.write(
            Array((isScreen ? "\r\u{1b}[2K\(text.visible)" : "\(text.visible)\n").utf8))
    }
}
