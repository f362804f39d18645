import StarlingSansIO

/// Coalesces small messages that a node publishes at a high rate, so that they share socket writes and their receivers' wakeups.
struct PublicationBurst: Sendable {
    private static let delay: Duration = .milliseconds(5)
    private static let maxCost: Int = 64 << 10

    /// The rate up to which messages are sent at once.
    private var allowance: TokenBucket
    private var heldCost: Int = 0

    init(now: Instant) { allowance = TokenBucket(burst: 64, perSecond: 200, now: now) }

    var isHolding: Bool { heldCost > 0 }

    /// Returns the time until which to hold a message back; nil to send it now, along with those already held.
    mutating func hold(_ cost: Int, now: Instant) -> Instant? {
        let isHeld =
            cost <= PushSelection.smallBytes && (isHolding || !allowance.take(now: now))
            && heldCost + cost <= Self.maxCost
        heldCost = isHeld ? heldCost + cost : 0
        return isHeld ? now + Self.delay : nil
    }

    /// Returns whether any message was held.
    mutating func release() -> Bool { exchange(&heldCost, with: 0) > 0 }
}
