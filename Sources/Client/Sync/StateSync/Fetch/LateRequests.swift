import SansIO

/// Tracks state requests that take much longer than other peers' do. Their work is reassigned, so that no peer can
/// block a part of the state by sending tiny responses just before the timeout.
struct LateRequests: Sendable {
    /// The minimum age of a late request.
    private static let minWait = Duration.seconds(2)
    /// A request is late after this multiple of other peers' latency.
    private static let latencyFactor = 8

    private var reviews = DeadlineHeap<UInt64>()
    /// Pending requests whose work was reassigned. Their responses are dropped.
    private var replaced: Set<UInt64> = []

    /// The number of pending requests whose work was reassigned.
    var replacedCount: Int { replaced.count }

    /// When the next request is due for review.
    var deadline: Instant? { reviews.next }

    /// Schedules the review of a request that was just sent, or isn't late yet.
    mutating func review(_ id: UInt64, now: Instant) { reviews.set(id, to: now + Self.minWait) }

    /// Returns the next request that is due for review. Then call `review` or `replace`.
    mutating func popDue(now: Instant) -> UInt64? { reviews.popDue(now) }

    /// Records that the request's work was reassigned.
    mutating func replace(_ id: UInt64) { replaced.insert(id) }

    /// Stops tracking a request.
    ///
    /// - Returns: whether its work was reassigned.
    mutating func end(_ id: UInt64) -> Bool {
        reviews.set(id, to: nil)
        return replaced.remove(id) != nil
    }

    /// Whether a request has taken much longer than other peers' usual latency.
    static func isLate(after waited: Duration, usual: Duration) -> Bool {
        waited >= minWait && waited >= .nanoseconds(usual.nanoseconds * Int64(latencyFactor))
    }
}
