import Chain
import EthWire
import SansIO

/// When to tell peers where the chain ends, beside the announcement of each new block.
///
/// If no new head comes for a while, peers are reminded of the current one: otherwise a lost announcement would never be
/// noticed, and signers on two branches of the same height would wait for each other.
struct HeadAnnouncements: Sendable {
    /// The first reminder on a chain without a period, and the minimum for others, because blocks take some time to
    /// spread.
    private static let shortest = Duration.seconds(4)
    private static let longest = Duration.seconds(300)

    private let first: Duration
    private var wait: Duration
    private var since: Instant
    /// When the next reminder is due.
    private(set) var deadline: Instant
    /// The latest block of the last BlockRangeUpdate.
    private var latest: UInt64

    /// - Parameter period: seconds between blocks; nil or 0 if the chain has no period.
    init(head: UInt64, period: UInt64?, now: Instant) {
        first = max(Self.shortest, .seconds(2 * Int64(min(period ?? 0, 150))))
        wait = first
        since = now
        deadline = now + first
        latest = head
    }

    /// There is a new head.
    mutating func reset(now: Instant) {
        wait = first
        since = now
        deadline = now + first
    }

    /// For how long the head has stayed the same.
    func age(now: Instant) -> Duration { now - since }

    /// Whether the head has stayed the same for two periods.
    func isStale(now: Instant) -> Bool { age(now: now) >= first }

    /// Whether a reminder is due. The next one follows after twice the time, five minutes at most.
    mutating func takeReminder(now: Instant) -> Bool {
        guard deadline <= now else { return false }
        wait = min(Self.longest, wait + wait)
        deadline = now + wait
        return true
    }

    /// Whether to send a BlockRangeUpdate for this latest block: after 32 blocks, or if the chain has become shorter
    /// (EIP-7642).
    mutating func takeRangeUpdate(_ latest: UInt64) -> Bool {
        guard latest < self.latest || latest - self.latest >= EthLimits.rangeUpdateBlocks else { return false }
        self.latest = latest
        return true
    }
}
