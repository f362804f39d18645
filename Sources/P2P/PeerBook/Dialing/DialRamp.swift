import StarlingSansIO

/// Limits a node's outbound connections during its first seconds: some at once, then one more per second.
///
/// The first nodes that discovery finds then can't take all outbound slots, and nodes that start together spread their
/// handshakes over time.
struct DialRamp: Sendable {
    private static let interval: Duration = .seconds(1)

    /// The maximum number of open or pending outbound connections; `Int.max` once the ramp has ended.
    private(set) var limit: Int
    /// When the limit rises next; nil before the first dial and after the end.
    private(set) var deadline: Instant?
    private let end: Int

    init(_ limits: PeerLimits) {
        end = limits.maxDialed
        limit = limits.initialDialed < end ? limits.initialDialed : .max
    }

    /// Starts the ramp, if this is the first dial.
    mutating func dialed(now: Instant) {
        if limit < .max, deadline == nil { deadline = now + Self.interval }
    }

    mutating func advance(now: Instant) {
        while let due = deadline, due <= now {
            (limit, deadline) = limit + 1 < end ? (limit + 1, due + Self.interval) : (Int.max, nil)
        }
    }
}
