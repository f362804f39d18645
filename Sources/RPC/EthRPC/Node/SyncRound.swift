import StarlingFiles
import Synchronization

/// One sync of a `GroupCommit`, which any number of tasks can await.
package final class SyncRound: Sendable {
    typealias Outcome = Result<Void, FileError>

    private struct State {
        var start: (@Sendable (SyncRound) -> Void)?
        var outcome: Outcome?
        var waiting: [CheckedContinuation<Outcome, Never>] = []
    }

    /// A sync that has succeeded.
    static let completed: SyncRound = .init(State(outcome: .success(())))

    private let state: Mutex<State>

    private init(_ state: State) { self.state = Mutex(state) }

    /// - Parameter start: called when the first task waits.
    convenience init(start: @escaping @Sendable (SyncRound) -> Void) { self.init(State(start: start)) }

    var hasSucceeded: Bool { state.withLock { if case .success? = $0.outcome { true } else { false } } }

    /// Returns once the writes are on the disk.
    package func wait() async throws(JournalError) {
        if let start = state.withLock({ $0.start.take() }) {
            // A sync takes about as much CPU time as a submission, so let those that are ready to run join it.
            await Task.yield()
            start(self)
        }
        let outcome: Outcome = await withCheckedContinuation { continuation in
            let known: Outcome? = state.withLock { state in
                if state.outcome == nil { state.waiting.append(continuation) }
                return state.outcome
            }
            if let known { continuation.resume(returning: known) }
        }
        try outcome.mapError(JournalError.init).get()
    }

    func finish(_ outcome: Outcome) {
        let waiting: [CheckedContinuation<Outcome, Never>] = state.withLock { state in
            state.outcome = outcome
            return exchange(&state.waiting, with: [])
        }
        for continuation in waiting { continuation.resume(returning: outcome) }
    }
}
