package import EthNode
import Synchronization

/// One call of a client.
package struct ClientCall: Sendable {
    /// Its name, or `unknown`.
    package let method: String
    package let start: ContinuousClock.Instant
    package let end: ContinuousClock.Instant
    package let isError: Bool
}

/// What clients have asked of a node since its start, by JSON-RPC and by the Engine API, for `GET /metrics`.
package final class ClientActivity: Sendable {
    /// The calls of one method.
    package struct Calls: Sendable {
        /// A look-up takes less than a millisecond, a contract up to seconds.
        private static let bounds: [Duration] = [
            .milliseconds(1), .milliseconds(5), .milliseconds(25), .milliseconds(100), .milliseconds(500),
            .milliseconds(2500), .seconds(10),
        ]

        /// The times from a call to its result.
        package fileprivate(set) var times = DelayHistogram(bounds: bounds)
        package fileprivate(set) var errorCount: UInt64 = 0
    }

    private struct State {
        var calls: [String: Calls] = [:]
        var forkchoice: ContinuousClock.Instant?
        var rejection: JWTRejection?
        var refusal: (first: String, count: Int)?
        var follower: AsyncStream<ClientCall>.Continuation?
    }

    /// Stands for all methods that the server doesn't have, so that clients can't make the metrics longer.
    static let unknownMethod = "unknown"

    package let forkMismatch = ForkMismatch()
    private let state = Mutex(State())

    package init() {}

    /// Counts a call that has ended.
    ///
    /// - Parameter method: an enabled method; nil if the client has asked for another one.
    package func note(
        _ method: String?, from start: ContinuousClock.Instant, to end: ContinuousClock.Instant, isError: Bool
    ) {
        let call = ClientCall(method: method ?? Self.unknownMethod, start: start, end: end, isError: isError)
        state.withLock { state in
            state.calls[call.method, default: Calls()].times.note(start.duration(to: call.end))
            if isError { state.calls[call.method]?.errorCount += 1 }
            state.follower?.yield(call)
        }
    }

    /// The calls from now on, for one reader. If it falls behind, it loses the oldest.
    package func follow() -> AsyncStream<ClientCall> {
        let (calls, follower) = AsyncStream.makeStream(of: ClientCall.self, bufferingPolicy: .bufferingNewest(1024))
        state.withLock { $0.follower = follower }
        return calls
    }

    /// A consensus client has chosen the head, or is expected to do so from now on.
    package func noteForkchoice() { state.withLock { $0.forkchoice = .now } }

    /// A request to the Engine API had no valid JWT.
    package func noteRejection(_ reason: JWTRejection) { state.withLock { $0.rejection = reason } }

    /// Returns the reason of the last rejected JWT since the previous call.
    package func takeRejection() -> JWTRejection? { state.withLock { $0.rejection.take() } }

    /// The Engine API has refused a payload or a fork choice.
    package func noteRefusal(_ text: String) {
        state.withLock { $0.refusal = ($0.refusal?.first ?? text, ($0.refusal?.count ?? 0) + 1) }
    }

    /// Returns a log line for the refusals since the previous call. It describes the first, which has probably caused the others.
    package func takeRefusals() -> String? {
        state.withLock { $0.refusal.take() }.map { $1 == 1 ? $0 : "\($0) (and \($1 - 1) later refusals)" }
    }

    /// The methods that were called, by name.
    package var calls: [(method: String, calls: Calls)] {
        state.withLock { $0.calls }.sorted { $0.key < $1.key }.map { ($0.key, $0.value) }
    }

    /// The time since a consensus client has chosen the head, or since one was expected; nil if none is.
    package var forkchoiceAge: Duration? { state.withLock { $0.forkchoice }.map { $0.duration(to: .now) } }
}
