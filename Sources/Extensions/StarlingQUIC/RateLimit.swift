import NIOCore

/// A token bucket that holds four seconds' worth of tokens, kept as the time at which it is full again.
struct RateLimit {
    private static let burst: TimeAmount = .seconds(4)

    private let interval: TimeAmount
    private var fullAt: NIODeadline = .distantPast

    init(perSecond: Int) { interval = .nanoseconds(1_000_000_000 / Int64(max(1, perSecond))) }

    func allows(now: NIODeadline) -> Bool { fullAt + interval <= now + Self.burst }

    mutating func take(now: NIODeadline) -> Bool {
        guard allows(now: now) else { return false }
        fullAt = max(fullAt, now) + interval
        return true
    }
}
