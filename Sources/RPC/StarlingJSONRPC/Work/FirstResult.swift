import Synchronization

/// The result of a call, which comes from whoever is first: the thread, the end of its time, or the client that hangs up.
final class FirstResult<Value: Sendable>: Sendable {
    private struct State {
        var result: Result<Value, RPCError>?
        var waiting: CheckedContinuation<Result<Value, RPCError>, Never>?
    }

    private let state = Mutex(State())

    /// Whether there is a result, so that nobody waits for another one.
    var isGiven: Bool { state.withLock { $0.result != nil } }

    /// Has no effect if there is a result.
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
