import Files
import Synchronization

/// One sync of a `GroupCommit`, which any number of tasks can await.
package final class SyncRound: Sendable {
    typealias Outcome = Result<Void, FileError>

    private struct State {
        var outcome: Outcome?
        var waiting: [CheckedContinuation<Outcome, Never>] = []
    }

    private let state: Mutex<State> = .init(State())

    /// Returns once the writes are on the disk.
    package func wait() async throws(JournalError) {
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
