import StarlingHTTP
import Synchronization

/// Decides whether a short call may run on its connection's event loop, which saves two thread changes: about half of its cost.
///
/// Calls that exceed their allowance may take a tenth of the time, with bursts of 4 ms. Beyond that, all calls go to the worker
/// threads, so a slow disk or an expensive contract can't hold up other clients.
package final class InlineBudget: Sendable {
    static let allowance: Duration = .microseconds(500)
    private static let burst: Duration = .milliseconds(4)
    private static let inverseShare: Int = 10

    /// When the overruns so far will have been paid off.
    private let paidOffAt: Mutex<ContinuousClock.Instant> = Mutex(.now)

    /// Runs `body`, which gets its deadline. Returns nil instead if this isn't an event loop, or if the budget is used up.
    package func run<Value>(_ body: (_ deadline: ContinuousClock.Instant) -> Value?) -> Value? {
        let start: ContinuousClock.Instant = .now
        guard isOpen(at: start), ServerLoop.isCurrent else { return nil }
        defer { charge(from: start, to: .now) }
        return body(start + Self.allowance)
    }

    func isOpen(at now: ContinuousClock.Instant) -> Bool {
        paidOffAt.withLock { $0 <= now + Self.burst * Self.inverseShare }
    }

    /// Records a call that has run on the loop.
    func charge(from start: ContinuousClock.Instant, to end: ContinuousClock.Instant) {
        guard end - start > Self.allowance else { return }
        paidOffAt.withLock { $0 = max($0, end) + (end - start) * Self.inverseShare }
    }
}
