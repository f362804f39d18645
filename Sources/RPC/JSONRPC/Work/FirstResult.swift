import Synchronization

/// A one-shot promise for a call's result.
///
/// The worker thread, the timeout or the client's disconnect completes it, whichever comes first.
final class FirstResult<Value: Sendable>: Sendable {
    private struct State {
        var result: Result<Value, RPCError>?
        var waiting: CheckedContinuation<Result<Value, RPCError>, Never>?
    }

    private let state = Mutex(State())

    /// Whether the result is set.
    var isGiven: Bool { state.withLock { $0.result != nil } }

    /// Sets the result, unless it is already set.
    func give(_ result: Result<Value, RPCError>) {
        let waiting = state.withLock { state in
            guard state.result == nil else { return CheckedContinuation<Result<Value, RPCError>, Never>?.none }
            defer { state.waiting = nil }
            state.result = result
            return state.waiting
        }
        waiting?.resume(returning: result)
    }

    /// Waits for the result. Only one task may do so.
    var value: Result<Value, RPCError> {
        get async {
            await withCheckedContinuation { continuation in
                let result = state.withLock { state in
                    if state.result == nil { state.waiting = continuation }
                    return state.result
                }
                if let result { continuation.resume(returning: result) }
            }
        }
    }
}
