import Logging
import StarlingCommandSupport
import StarlingFiles
import StarlingHistory
import Synchronization

/// Shows the events of seeding or fetching: with a progress bar on a terminal, and otherwise with a line every ten seconds.
final class HistoryReporter: Sendable {
    private struct Progress {
        let bar = ProgressLine()
        var shownAt: ContinuousClock.Instant = .now
    }

    private let logger: Logger?
    private let printsProgressLines: Bool
    private let progress: Mutex<Progress> = Mutex(Progress())

    /// - Parameter logger: a node's log; nil for a command's own output.
    init(logger: Logger? = nil, printsProgressLines: Bool = true) {
        self.logger = logger
        self.printsProgressLines = printsProgressLines
    }

    @Sendable func report(_ event: HistoryEvent) {
        let hasBar: Bool = logger == nil && OutputDescriptor.standardError.isScreen
        progress.withLock { progress in
            switch event {
            case .info(let text):
                if hasBar { progress.bar.end() }
                inform(text, on: .standardOutput)
            case .warning(let text):
                if hasBar { progress.bar.end() }
                if let logger { logger.warning("history: \(text)") } else { warn(text) }
            case .progress(let done, let total, let text):
                guard progress.shownAt + (hasBar ? .milliseconds(100) : .seconds(10)) <= .now else { return }
                progress.shownAt = .now
                guard !hasBar else { return progress.bar.update(done: done, of: total, text) }
                guard printsProgressLines else { return }
                inform(total > 1 ? "\(Int(Double(done) / Double(total) * 100)) %, \(text)" : text, on: .standardError)
            }
        }
    }

    func end() { progress.withLock { $0.bar.end() } }

    private func inform(_ text: String, on output: OutputDescriptor) {
        if let logger { logger.info("history: \(text)") } else { output.writeLine(text) }
    }
}
