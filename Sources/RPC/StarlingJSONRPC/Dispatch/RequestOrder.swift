import Synchronization

/// The requests of all connections in the order of their arrival, so that one can wait for those before it.
///
/// The server's limits on connections and on concurrent requests bound its size.
final class RequestOrder: Sendable {
    typealias Ticket = UInt64

    private struct State {
        var next: Ticket = 0
        /// In ascending order.
        var open: [Ticket] = []
        var waiting: [Ticket: CheckedContinuation<Void, Never>] = [:]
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

    /// Returns once all earlier requests have left.
    func waitForTurn(_ ticket: Ticket) async {
        await withCheckedContinuation { continuation in
            state.withLock { state in
                if state.open.first == ticket { continuation.resume() } else { state.waiting[ticket] = continuation }
            }
        }
    }

    /// Gives up a place. A second call has no effect.
    func leave(_ ticket: Ticket) {
        state.withLock { state in
            state.open.removeAll { $0 == ticket }
            return state.open.first.flatMap { state.waiting.removeValue(forKey: $0) }
        }?.resume()
    }
}
