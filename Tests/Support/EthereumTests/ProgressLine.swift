import Foundation
import Synchronization

/// Says on standard error how far a run is, and which file it waits for. It goes by the clock, because one file can take minutes: a
/// terminal's line changes each second, and a log gets one every 30.
final class ProgressLine: Sendable {
    private struct State {
        var summary = "0 % of the files"
        /// The oldest first.
        var running: [(file: String, start: ContinuousClock.Instant)] = []
        var isStopped = false
    }

    private let state = Mutex(State())
    private let isTerminal = isatty(2) == 1

    func start() {
        Thread.detachNewThread { [self] in
            Thread.sleep(forTimeInterval: 2)
            while show() { Thread.sleep(forTimeInterval: isTerminal ? 1 : 30) }
        }
    }

    func begin(_ file: String) { state.withLock { $0.running.append((file, .now)) } }

    /// - Parameter report: may print lines, and returns how far the run is now.
    func end(_ file: String, report: () -> String) {
        state.withLock { state in
            state.running.removeAll { $0.file == file }
            replace(with: "")
            state.summary = report()
            replace(with: text(state))
        }
    }

    func stop() {
        state.withLock { $0.isStopped = true }
        replace(with: "")
    }

    /// - Returns: whether the run goes on.
    private func show() -> Bool {
        state.withLock { state in
            guard !state.isStopped else { return false }
            if isTerminal { replace(with: text(state)) } else { write(text(state) + "\n") }
            return true
        }
    }

    private func text(_ state: State) -> String {
        guard let (file, start) = state.running.first else { return state.summary }
        let seconds = start.duration(to: .now).components.seconds
        let name = file.dropLast(".json".count).split(separator: "/").last ?? ""
        return seconds < 1 ? state.summary : "\(state.summary); \(seconds) s in \(name)"
    }

    /// Overwrites a terminal's line, which mustn't wrap for that.
    private func replace(with text: String) {
        if isTerminal { write("\r\u{1b}[K\(text.prefix(79))") }
    }

    private func write(_ text: String) { FileHandle.standardError.write(Data(text.utf8)) }
}
