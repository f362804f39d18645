import SansIO

/// Requests for a state that take much longer than other peers need. What they were for is given to others, so that no peer can hold
/// a part of the state by sending next to nothing just in time.
struct LateRequests: Sendable {
    /// No request is late before.
    private static let least = Duration.seconds(2)
    /// How many times as long as others a peer may take.
    private static let patience = 8

    private var reviews = DeadlineHeap<UInt64>()
    /// Pending requests whose parts were given to others. Their responses are dropped.
    private var replaced: Set<UInt64> = []

    /// The number of pending requests whose parts were given to others.
    var replacedCount: Int { replaced.count }

    /// When to look at the next request.
    var deadline: Instant? { reviews.next }

    /// A request was sent, or isn't late yet.
    mutating func review(_ id: UInt64, now: Instant) { reviews.set(id, to: now + Self.least) }

    /// The next request to look at. Then call `review` or `replace`.
    mutating func popDue(now: Instant) -> UInt64? { reviews.popDue(now) }

    /// What the request was for is given to others.
    mutating func replace(_ id: UInt64) { replaced.insert(id) }

    /// A request has ended.
    ///
    /// - Returns: whether its parts were given to others.
    mutating func end(_ id: UInt64) -> Bool {
        reviews.set(id, to: nil)
        return replaced.remove(id) != nil
    }

    /// Whether a request has waited for much longer than others usually need.
    static func isLate(after waited: Duration, usual: Duration) -> Bool {
        waited >= least && waited >= .nanoseconds(usual.nanoseconds * Int64(patience))
    }
}
