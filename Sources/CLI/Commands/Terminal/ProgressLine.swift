import Files
import Foundation
import Primitives

/// What a long command is doing: one line on standard error that is written again and again. If standard error can't draw a
/// line again, as a pipe or a terminal with TERM=dumb, it is a new line every ten seconds.
public final class ProgressLine {
    private let isScreen = OutputDescriptor.standardError.isScreen
    private var last: ContinuousClock.Instant?

    /// Nothing is written yet.
    public init() {}

    /// Shows this text in place of the last one, unless that is only just there.
    public func show(_ text: String) {
        let now = ContinuousClock.now
        guard last.map({ $0.duration(to: now) >= (isScreen ? .milliseconds(200) : .seconds(10)) }) ?? true else {
            return
        }
        last = now
        OutputDescriptor.standardError.write(
            Array((isScreen ? "\r\u{1b}[2K\(text.visible)" : "\(text.visible)\n").utf8))
    }

    /// Removes the line from the terminal.
    public func end() { if isScreen, last != nil { OutputDescriptor.standardError.write(Array("\r\u{1b}[2K".utf8)) } }
}
