import Synchronization

/// The latest sign that the consensus client is on another fork than this node, for the log and `GET /health`.
package final class ForkMismatch: Sendable {
    private struct State {
        var latest: (warning: String, blockTime: UInt64, at: ContinuousClock.Instant)?
        var unlogged: String?
        var loggedAt: ContinuousClock.Instant?
    }

    /// The interval between warnings, and the time after which a mismatch that doesn't recur is forgotten.
    private static let interval: Duration = .seconds(300)

    private let state = Mutex(State())

    package init() {}

    /// Records an Engine API call that doesn't match the fork that this node expects at `blockTime`.
    package func record(_ warning: String, blockTime: UInt64, now: ContinuousClock.Instant = .now) {
        state.withLock { state in
            state.latest = (warning, blockTime, now)
            guard state.loggedAt.map({ now - $0 >= Self.interval }) ?? true else { return }
            state.unlogged = warning
            state.loggedAt = now
        }
    }

    /// Records an authenticated call of a missing method, if it is a later version of one that every fork needs.
    package func record(unknownMethod name: String) {
        for prefix in ["engine_newPayloadV", "engine_forkchoiceUpdatedV", "engine_getPayloadV"] {
            guard name.hasPrefix(prefix), let version = UInt8(name.dropFirst(prefix.count)) else { continue }
            record(
                "the consensus client calls \(prefix)\(version), so the network has a fork that this binary doesn't "
                    + "implement: update Starling", blockTime: 0)
        }
    }

    /// Records a payload that fits this node's fork, which ends a mismatch unless the payload is older.
    package func resolve(blockTime: UInt64) {
        state.withLock { if blockTime >= $0.latest?.blockTime ?? 0 { $0.latest = nil } }
    }

    /// Returns the warning while the mismatch lasts.
    package func warning(now: ContinuousClock.Instant = .now) -> String? {
        state.withLock { $0.latest }.flatMap { now - $0.at < Self.interval ? $0.warning : nil }
    }

    /// Returns the warning if it should be logged now, which is at most once per `interval`.
    package func takeLogLine() -> String? { state.withLock { $0.unlogged.take() } }
}
