import Synchronization

/// The requests of all connections in the order of their arrival, so that one can wait for those before it.
///
/// A request stops waiting if its client disconnects, so the server's limit on connections bounds the queue.
final class RequestOrder: Sendable {
    typealias Ticket = UInt64

    private struct State {
        var next: Ticket = 0
        /// In ascending order.
        var open: [Ticket] = []
        var waiting: [Ticket: CheckedContinuation<Bool, Never>] = [:]
    }

    private let state: Mutex<State> = .init(State())

    /// Gives a request the last place. It must `leave` again.
    func enter() -> Ticket {
        state.withLock { state in
            state.next += 1
            state.open.append(state.next)
            return state.next
        }
    }

    /// Returns true once all earlier requests have left, or false if the task is cancelled before that.
    func waitForTurn(_ ticket: Ticket) async -> Bool {
        await withTaskCancellationHandler {
            await withCheckedContinuation { continuation in
                let result: Bool? = state.withLock { state in
                    if state.open.first == ticket { return true }
                    if Task.isCancelled { return false }
                    state.waiting[ticket] = continuation
                    return nil
                }
                if let result { continuation.resume(returning: result) }
            }
        } onCancel: {
            state.withLock { $0.waiting.removeValue(forKey: ticket) }?.resume(returning: false)
        }
    }

    /// Gives up a place. A second call has no effect.
    func leave(_ ticket: Ticket) {
        state.withLock { state in
            state.open.removeAll { $0 == ticket }
            return state.open.first.flatMap { state.waiting.removeValue(forKey: $0) }
        }?.resume(returning: true)
    }
}
