import StarlingBlocks
import StarlingDevP2P
import StarlingPrimitives
import StarlingSansIO

/// The limits for transactions whose senders' accounts aren't known.
package struct UncheckedLimits: Hashable, Sendable {
    /// The maximum number of transactions.
    package var maxCount = 8_192
    /// The maximum size of all transactions, in bytes, blobs included.
    package var maxBytes = 64 << 20
    /// The bytes that one peer may add at once.
    package var burstBytes = 4 << 20
    /// The bytes that one peer may add per second. Ethereum's mainnet has some 100 KB of new transactions per second, each of
    /// which comes from one of many peers.
    package var bytesPerSecond = 256 << 10
    /// How long a transaction of a peer stays. By then, every peer that wants it has fetched it.
    package var lifetime = Duration.seconds(600)
}

/// Transactions that pass the stateless checks, from senders whose accounts are unknown here. The node can't tell
/// whether they can be paid for, so it only forwards them.
///
/// Each peer has a rate limit. At capacity, the peer that uses the most loses its oldest transaction, so a flood evicts
/// only its own transactions.
struct UncheckedTransactions: Sendable {
    /// The connection that a transaction came from; nil for a local transaction.
    typealias Owner = ConnectionID?

    private struct Share: Sendable {
        /// The hashes in the order of arrival, including some of removed transactions.
        var line: HashLine
        var allowance: TokenBucket
        var lastAdded: Instant
        var count = 0
        var bytes = 0
    }

    private let limits: UncheckedLimits
    private var entries: [Hash32: (transaction: PoolEntry, owner: Owner)] = [:]
    private var shares: [Owner: Share] = [:]
    private var bytes = 0
    /// The local transactions that were evicted since `takeEvictedLocals`; at most `maxCount`.
    private var evictedLocals: [PoolEntry] = []

    init(limits: UncheckedLimits) { self.limits = limits }

    var count: Int { entries.count }

    /// All transactions, in no defined order.
    var transactions: some Sequence<PoolEntry> { entries.values.lazy.map(\.transaction) }

    subscript(_ hash: Hash32) -> PoolEntry? { entries[hash]?.transaction }

    /// Adds a new transaction. Returns false if its owner has exceeded its rate limit.
    mutating func add(_ transaction: PoolEntry, of owner: Owner, now: Instant) -> Bool {
        expire(before: now + .nanoseconds(-limits.lifetime.nanoseconds))
        let size = transaction.pooled.size
        var share = shares.removeValue(forKey: owner) ?? newShare(now)
        let isAllowed = owner == nil || share.allowance.take(Double(size), now: now)
        if isAllowed {
            share.line.append(transaction.hash) { isHeld($0, by: owner) }
            share.lastAdded = now
            share.count += 1
            share.bytes += size
            bytes += size
            entries[transaction.hash] = (transaction, owner)
        }
        shares[owner] = share
        while entries.count > limits.maxCount || bytes > limits.maxBytes, let owner = largestOwner {
            guard removeOldest(of: owner) else { break }
        }
        return isAllowed
    }

    mutating func remove(_ hash: Hash32) {
        guard let (transaction, owner) = entries.removeValue(forKey: hash) else { return }
        let size = transaction.pooled.size
        bytes -= size
        shares[owner]?.count -= 1
        shares[owner]?.bytes -= size
    }

    mutating func takeEvictedLocals() -> [PoolEntry] {
        defer { evictedLocals = [] }
        return evictedLocals
    }

    /// Removes and returns the oldest transactions.
    mutating func takeOldest(_ count: Int) -> [PoolEntry] {
        let oldest = entries.values.map(\.transaction).sorted { $0.sequence < $1.sequence }.prefix(count)
        for transaction in oldest { remove(transaction.hash) }
        return Array(oldest)
    }

    private func newShare(_ now: Instant) -> Share {
        Share(
            line: HashLine(capacity: 2 * limits.maxCount),
            allowance: TokenBucket(
                burst: Double(limits.burstBytes), perSecond: Double(limits.bytesPerSecond), now: now), lastAdded: now)
    }

    private func isHeld(_ hash: Hash32, by owner: Owner) -> Bool { entries[hash].map { $0.owner == owner } ?? false }

    /// The owner with the most transactions if the count limit is exceeded, otherwise the one with the most bytes.
    private var largestOwner: Owner? {
        let isCounted = entries.count > limits.maxCount
        func weight(_ share: Share) -> Int { isCounted ? share.count : share.bytes }
        return shares.max {
            (weight($0.value), $0.key?.rawValue ?? 0) < (weight($1.value), $1.key?.rawValue ?? 0)
        }?.key
    }

    private mutating func removeOldest(of owner: Owner) -> Bool {
        while let hash = shares[owner]?.line.popFirst() {
            guard isHeld(hash, by: owner) else { continue }
            if owner == nil, evictedLocals.count < limits.maxCount, let entry = self[hash] {
                evictedLocals.append(entry)
            }
            remove(hash)
            return true
        }
        return false
    }

    /// Removes peers' transactions that were added before `moment`, and the empty shares of peers that were idle since.
    private mutating func expire(before moment: Instant) {
        for case let owner? in shares.keys {
            while let hash = shares[owner]?.line.hashes.first {
                if let entry = entries[hash], entry.owner == owner {
                    guard entry.transaction.added < moment else { break }
                    remove(hash)
                }
                _ = shares[owner]?.line.popFirst()
            }
            if let share = shares[owner], share.count == 0, share.lastAdded < moment { shares[owner] = nil }
        }
    }
}
