import StarlingDevP2P
import StarlingSansIO

/// When to check the next node of the routing table, and when to refresh the table.
struct MaintenanceSchedule: Sendable {
    /// One check at a time keeps the traffic independent of the table's size.
    private static let checkInterval: Duration = .seconds(50)
    /// A node that has responded within this time needs no check.
    static let freshness: Duration = .seconds(10 * 60)
    /// The first refreshes come early, because nodes that start together miss each other in their first lookups.
    static let firstRefreshInterval: Duration = .seconds(4)

    private var nextCheck: Instant = Instant(nanoseconds: 0)
    private var nextRefresh: Instant = .distantFuture
    private var refreshInterval: Duration = firstRefreshInterval
    private var scans: TokenBucket = TokenBucket(burst: 128, perSecond: 1, now: Instant(nanoseconds: 0))

    var deadline: Instant { min(nextCheck, nextRefresh) }

    func isRefreshDue(now: Instant) -> Bool { nextRefresh <= now }

    /// Whether a change of the routing table may cause a scan of all records. One node can cause many changes by switching
    /// its ID. Periodic replication makes up for a skipped scan.
    mutating func allowsScan(now: Instant) -> Bool { scans.take(now: now) }

    mutating func popCheck(_ context: inout DHTContext) -> Bool {
        guard nextCheck <= context.now else { return false }
        nextCheck = context.time(after: Self.checkInterval)
        return true
    }

    /// Schedules the next refresh with exponential backoff. In a small network, nobody else would find a restarted node soon.
    mutating func refreshed(hasFewNodes: Bool, _ context: inout DHTContext) {
        nextRefresh = context.time(after: refreshInterval)
        refreshInterval = min(refreshInterval * 8, hasFewNodes ? .seconds(30) : .seconds(50 * 60))
    }

    /// Restarts the backoff, when the node has lost or regained the network.
    mutating func reset(_ context: inout DHTContext) {
        refreshInterval = Self.firstRefreshInterval
        refreshed(hasFewNodes: false, &context)
    }
}
