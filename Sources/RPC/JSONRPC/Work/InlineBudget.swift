import StarlingHTTP
import Synchronization

/// Decides whether a short call may run inline on its connection's event loop.
///
/// That saves two thread switches, which are about half of such a call's cost.
///
/// Calls that exceed `allowance` may take a tenth of the elapsed time, in bursts of up to 4 ms. Beyond that, all calls
/// go to the worker threads, so that a slow disk or an expensive contract can't delay other clients.
package final class InlineBudget: Sendable {
    static let allowance: Duration = .microseconds(500)
    private static let burst: Duration = .milliseconds(4)
    private static let inverseShare: Int = 10

    /// The time at which the budget is full again. Each overlong call postpones it by ten times the call's duration.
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
