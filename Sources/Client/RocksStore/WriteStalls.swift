import Dispatch
import KeyValue
import Synchronization

/// The time that the writes of a store have lost. RocksDB slows down or stops all writes while its flushes or compactions are behind.
package final class WriteStalls: Sendable {
    private struct State {
        var total: Duration = .zero
        /// `total` at the last report, and the time of that report.
        var reported: (total: Duration, time: ContinuousClock.Instant?) = (.zero, nil)
        var observer: (@Sendable (Duration) -> Void)?
    }

    /// A write that takes longer has stalled, whatever the reason.
    private static let maxWriteTime: Duration = .seconds(2)
    /// Background work goes on after this time, so that it can't starve.
    private static let maxBackgroundWait: Duration = .seconds(5)
    /// A table with this many uncompacted files is close to the 20 at which RocksDB slows down.
    private static let crowdedFileCount: Int = 14

    private let state: Mutex<State> = Mutex(State())

    var total: Duration { state.withLock { $0.total } }

    /// Calls `observer` with the time lost since its last call, once that reaches a second, and at most once a minute.
    package func observe(_ observer: @escaping @Sendable (Duration) -> Void) {
        state.withLock { $0.observer = observer }
    }

    /// Lets a background write wait while it would bring on or prolong a stall.
    static func yieldToCompactions(of store: RocksStore) {
        guard WritePriority.current == .background else { return }
        let (tables, deadline) = (store.allTables, ContinuousClock.now + maxBackgroundWait)
        while !store.gate.isClosed, store.failure == nil, ContinuousClock.now < deadline,
            store.ownTable.isThrottled || tables.contains(where: { $0.uncompactedFiles >= crowdedFileCount })
        {
            _ = DispatchSemaphore(value: 0).wait(timeout: .now() + .milliseconds(20))
        }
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
