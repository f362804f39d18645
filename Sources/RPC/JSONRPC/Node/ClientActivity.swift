package import StarlingEthNode
import Synchronization

/// A completed RPC call.
package struct ClientCall: Sendable {
    /// The method name, or `unknown` if the server doesn't offer the method.
    package let method: String
    package let start: ContinuousClock.Instant
    package let end: ContinuousClock.Instant
    package let isError: Bool
}

/// Statistics of the JSON-RPC and Engine API calls since the node's start, for `GET /metrics`.
package final class ClientActivity: Sendable {
    /// The statistics of one method.
    package struct Calls: Sendable {
        /// The histogram's bucket bounds. A lookup takes less than a millisecond, and a contract call up to seconds.
        private static let bounds: [Duration] = [
            .milliseconds(1), .milliseconds(5), .milliseconds(25), .milliseconds(100), .milliseconds(500),
            .milliseconds(2500), .seconds(10),
        ]

        /// The call latencies.
        package fileprivate(set) var times = DelayHistogram(bounds: bounds)
        package fileprivate(set) var errorCount: UInt64 = 0
    }

    private struct State {
        var calls: [String: Calls] = [:]
        var forkchoice: ContinuousClock.Instant?
        var rejection: JWTRejection?
        var refusedTokens: UInt64 = 0
        var refusal: (first: String, count: Int)?
        var follower: AsyncStream<ClientCall>.Continuation?
    }

    /// The label for all unknown methods, so that clients can't create an unbounded number of metrics.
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

    /// Returns a stream of future calls, for a single consumer. If the consumer falls behind, the oldest are dropped.
    package func follow() -> AsyncStream<ClientCall> {
        let (calls, follower) = AsyncStream.makeStream(of: ClientCall.self, bufferingPolicy: .bufferingNewest(1024))
        state.withLock { $0.follower = follower }
        return calls
    }

    /// Resets `forkchoiceAge`. Called when the Engine API starts, and on each fork choice update.
    package func noteForkchoice() { state.withLock { $0.forkchoice = .now } }

    /// Records that an Engine API request had no valid JWT.
    package func noteRejection(_ reason: JWTRejection) { state.withLock { $0.rejection = reason } }

    /// Returns the reason of the last rejected JWT since the previous call.
    package func takeRejection() -> JWTRejection? { state.withLock { $0.rejection.take() } }

    /// Counts a JSON-RPC request without a valid token, and returns their number.
    package func noteRefusedToken() -> UInt64 {
        state.withLock { state in
            state.refusedTokens += 1
            return state.refusedTokens
        }
    }

    package var refusedTokens: UInt64 { state.withLock { $0.refusedTokens } }

    /// Records that the Engine API has refused a payload or a fork choice update.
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

    /// The time since the last fork choice update, or else since the Engine API started; nil without an Engine API.
    package var forkchoiceAge: Duration? { state.withLock { $0.forkchoice }.map { $0.duration(to: .now) } }
}
