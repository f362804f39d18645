/// An estimate of how many more transactions a pool would accept, for deciding what to fetch.
struct PoolCapacity: Sendable {
    private(set) var slots: Int
    private var bytes: Int
    private var blobBytes: Int
    /// The remaining number of transactions that may assume an eviction. It is capped because only the pool's lowest
    /// rank is known.
    private var evictions: Int = 256

    init(_ pool: TransactionPool) {
        slots = pool.limits.maxCount - pool.count
        bytes = pool.limits.maxBytes - pool.bytes
        blobBytes = pool.limits.maxBlobBytes - pool.blobBytes
    }

    /// Reserves capacity for a transaction that the next block could include. Returns false if there is none.
    ///
    /// - Parameter position: the number of its sender's earlier transactions.
    mutating func take(_ summary: TransactionSummary, position: Int, in pool: TransactionPool) -> Bool {
        let fitsBlobs: Bool = summary.blobBytes <= blobBytes
        if slots > 0, summary.bytes <= bytes, fitsBlobs {
            (slots, bytes, blobBytes) = (slots - 1, bytes - summary.bytes, blobBytes - summary.blobBytes)
            return true
        }
        let rank: EvictionRank = EvictionRank(
            tip: summary.tip(at: pool.head), isWithinShare: position < pool.limits.slotsPerSender)
        guard evictions > 0, let victim = pool.victim(of: fitsBlobs ? .transactions : .blobs), rank.outbids(victim.rank)
        else { return false }
        evictions -= 1
        return true
    }
}
