import Dispatch
import Synchronization

/// Measures the time lost in write stalls. RocksDB slows or stops all writes while flushes or compactions lag behind.
package final class WriteStalls: Sendable {
    private struct State {
        var total: Duration = .zero
        /// `total` at the last report, and the time of that report.
        var reported: (total: Duration, time: ContinuousClock.Instant?) = (.zero, nil)
        var observer: (@Sendable (Duration) -> Void)?
    }

    /// A write that takes longer has stalled, whatever the reason.
    private static let maxWriteTime: Duration = .seconds(2)

    private let state: Mutex<State> = Mutex(State())

    var total: Duration { state.withLock { $0.total } }

    /// Calls `observer` with the time lost since its last call, once that reaches a second, and at most once a minute.
    package func observe(_ observer: @escaping @Sendable (Duration) -> Void) {
        state.withLock { $0.observer = observer }
    }

    /// Runs a write, and records its duration if it has stalled.
    func timing(isThrottled: Bool, _ write: () -> Void) {
        let duration = ContinuousClock().measure(write)
        if isThrottled || duration > Self.maxWriteTime { record(duration, now: .now) }
    }

    func record(_ duration: Duration, now: ContinuousClock.Instant) {
        let report = state.withLock { state -> (() -> Void)? in
            state.total += duration
            let (lost, observer) = (state.total - state.reported.total, state.observer)
            guard lost >= .seconds(1), state.reported.time.map({ now - $0 >= .seconds(60) }) ?? true else { return nil }
            state.reported = (state.total, now)
            return { observer?(lost) }
        }
        report?()
    }
}

extension RocksStore {
    public func yieldToCompactions() {
        guard gate.enter() else { return }
        defer { gate.leave() }
        let deadline = ContinuousClock.now + .seconds(2)
        while !gate.isClosed, failure == nil, ContinuousClock.now < deadline, allTables.areBehind {
            _ = DispatchSemaphore(value: 0).wait(timeout: .now() + .milliseconds(20))
        }
    }
}

extension [RocksTable] {
    /// Whether writes are throttled or about to be. RocksDB throttles them once a table has 20 files in level 0.
    fileprivate var areBehind: Bool { first?.isThrottled == true || contains { $0.uncompactedFiles >= 14 } }
}
