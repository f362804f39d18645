import Synchronization

/// Decides whether a short call may run on its connection's event loop, which saves two thread changes: about half of its cost.
///
/// A call that takes longer than its allowance sends all calls to the worker threads for 20 times its duration. So a slow disk or
/// an expensive contract can't take more than about 5% of the loop from other clients.
final class InlineBudget: Sendable {
    static let allowance: Duration = .microseconds(250)
    private static let penaltyFactor: Int = 20

    private let closedUntil: Mutex<ContinuousClock.Instant> = Mutex(.now)

    func isOpen(at now: ContinuousClock.Instant) -> Bool { closedUntil.withLock { $0 <= now } }

    /// Records a call that has run on the loop.
    func charge(from start: ContinuousClock.Instant, to end: ContinuousClock.Instant) {
        guard end - start > Self.allowance else { return }
        closedUntil.withLock { $0 = max($0, end) + (end - start) * Self.penaltyFactor }
    }
}
