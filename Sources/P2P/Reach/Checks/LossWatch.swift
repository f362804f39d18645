import SansIO

/// Notices that the network has changed without a sign on this machine, as when a provider gives the router another address.
struct LossWatch: Sendable {
    /// A little more than the time between two pings.
    private static let window = Duration.seconds(20)
    private static let pause = Duration.seconds(60)

    private var losses: [Instant] = []
    private var quietUntil = Instant(nanoseconds: .min)

    /// Notes that a peer is gone without a word.
    ///
    /// - Returns: whether that has happened to half of them lately.
    mutating func lost(remaining: Int, now: Instant) -> Bool {
        guard quietUntil <= now else { return false }
        losses = losses.filter { now - $0 < Self.window } + [now]
        guard losses.count >= max(1, remaining) else { return false }
        explained(now: now)
        return true
    }

    /// The next losses have a known reason.
    mutating func explained(now: Instant) { (losses, quietUntil) = ([], now + Self.pause) }
}
