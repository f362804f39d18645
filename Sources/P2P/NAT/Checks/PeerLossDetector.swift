import StarlingSansIO

/// Infers a network change from the sudden loss of peers. Some changes aren't visible locally, for example when the ISP
/// assigns the router a new address.
struct PeerLossDetector: Sendable {
    /// A little more than the time between two pings.
    private static let window = Duration.seconds(20)
    private static let pause = Duration.seconds(60)

    private var losses: [Instant] = []
    private var quietUntil = Instant(nanoseconds: .min)

    /// Records a peer that was lost without a Disconnect message.
    ///
    /// - Returns: whether half of the peers were lost recently.
    mutating func lost(remaining: Int, now: Instant) -> Bool {
        guard quietUntil <= now else { return false }
        losses = losses.filter { now - $0 < Self.window } + [now]
        guard losses.count >= max(1, remaining) else { return false }
        suppress(now: now)
        return true
    }

    /// Ignores losses for a while, because their cause is known.
    mutating func suppress(now: Instant) { (losses, quietUntil) = ([], now + Self.pause) }
}
