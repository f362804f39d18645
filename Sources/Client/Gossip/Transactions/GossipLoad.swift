import StarlingSansIO

/// Tells an idle node from a busy one, by the rate of new transactions.
///
/// An idle node spends messages and bytes to save time. A busy one batches, and pushes to fewer peers.
struct GossipLoad: Sendable {
    private static let transactionsPerSecond: Double = 100
    /// The transactions by which a burst may exceed that rate.
    private static let burst: Double = 20

    private var excess: Double = 0
    private var updatedAt: Instant?

    var isIdle: Bool { excess <= Self.burst }

    mutating func record(transactions: Int, now: Instant) {
        let drained = (now - (updatedAt ?? now)) / .seconds(1) * Self.transactionsPerSecond
        excess = min(max(0, excess - drained) + Double(transactions), 4 * Self.burst)
        updatedAt = now
    }
}
