import StarlingEthWire
import StarlingSansIO

/// Schedules the head announcements that are sent in addition to those of new blocks.
///
/// An unchanged head is reannounced. Otherwise a lost announcement would never be noticed, and validators on two
/// branches of the same height would wait for each other.
struct HeadAnnouncements: Sendable {
    /// The first interval on a chain without a period, and the minimum for others, because blocks take time to
    /// propagate.
    private static let minInterval = Duration.seconds(4)
    private static let maxInterval = Duration.seconds(300)

    private var initialInterval: Duration
    private var interval: Duration
    private var since: Instant
    /// When the next reannouncement is due.
    private(set) var deadline: Instant
    /// The latest block number in the last BlockRangeUpdate that was sent.
    private var latest: UInt64

    /// - Parameter period: seconds between blocks; nil or 0 if the chain has no period.
    init(head: UInt64, period: UInt64?, now: Instant) {
        initialInterval = Self.interval(period: period)
        interval = initialInterval
        since = now
        deadline = now + initialInterval
        latest = head
    }

    private static func interval(period: UInt64?) -> Duration {
        max(minInterval, .seconds(2 * Int64(min(period ?? 0, 150))))
    }

    /// Restarts the schedule for a new head, after which a transition may have changed the period.
    mutating func reset(period: UInt64?, now: Instant) {
        initialInterval = Self.interval(period: period)
        interval = initialInterval
        since = now
        deadline = now + initialInterval
    }

    /// The time since the head last changed.
    func age(now: Instant) -> Duration { now - since }

    /// Whether the head has been unchanged for two block periods (at least 4 seconds, at most 5 minutes).
    func isStale(now: Instant) -> Bool { age(now: now) >= initialInterval }

    /// Returns whether a reannouncement is due. If so, doubles the interval, up to five minutes.
    mutating func pollReannouncement(now: Instant) -> Bool {
        guard deadline <= now else { return false }
        interval = min(Self.maxInterval, interval + interval)
        deadline = now + interval
        return true
    }

    /// Whether to send a BlockRangeUpdate for this latest block: after 32 blocks, or if the chain has become shorter
    /// (EIP-7642).
    mutating func pollRangeUpdate(_ latest: UInt64) -> Bool {
        guard latest < self.latest || latest - self.latest >= EthLimits.rangeUpdateBlocks else { return false }
        self.latest = latest
        return true
    }
}
