import Chain
import Gossip
import Primitives
import SansIO

/// The transactions of the node's user that wait for room in the pool.
///
/// The user was told that the node has them, and won't send them again. If one were lost, its sender's later ones would never be
/// included. Peers can't be relied on for it: their pools are full at the same time.
struct DisplacedTransactions: Sendable {
    private static let maxCount = 65_536
    private static let maxBytes = 64 << 20
    /// The number of senders that can fill all room together.
    private static let fullShares = 4
    /// The user's part of the queue of checks keeps room for new transactions.
    private static let maxPerHead = 4_096

    private struct Waiting: Sendable {
        let entry: Admission.Entry
        let since: Instant

        var nonce: UInt64 { entry.transaction.transaction.nonce }
    }

    private struct Share: Sendable {
        var waiting: [Waiting] = []
        var bytes = 0
    }

    /// The accounts that the user has sent from.
    private var senders = RecentSet<Address>(capacity: maxCount)
    private var shares: [Address: Share] = [:]
    private var hashes: Set<Hash32> = []
    private var bytes = 0

    var count: Int { hashes.count }

    func contains(_ hash: Hash32) -> Bool { hashes.contains(hash) }

    /// The pool has accepted a transaction of the user from this account.
    mutating func noteUser(_ sender: Address, now: Instant) { senders.insert(sender, now: now) }

    /// Keeps a transaction that the pool has no room for, if it is from one of the user's accounts and the limits allow it.
    mutating func keep(_ transaction: PooledTransaction, sender: Address, wasInBlock: Bool = false, now: Instant) {
        guard senders.contains(sender), count < Self.maxCount, bytes + transaction.size <= Self.maxBytes,
            shares[sender]?.waiting.count ?? 0 < Self.maxCount / Self.fullShares,
            (shares[sender]?.bytes ?? 0) + transaction.size <= Self.maxBytes / Self.fullShares,
            hashes.insert(transaction.hash).inserted
        else { return }
        var entry = Admission.Entry(transaction: transaction, sender: sender, origin: .displaced)
        entry.wasInBlock = wasInBlock
        shares[sender, default: Share()].waiting.append(Waiting(entry: entry, since: now))
        shares[sender]?.bytes += transaction.size
        bytes += transaction.size
    }

    mutating func keep(_ evicted: [PoolEntry], now: Instant) {
        for entry in evicted { keep(entry.pooled, sender: entry.sender, now: now) }
    }

    /// Removes and returns as many as the pool has room for: an equal number of each sender, the lowest nonces first.
    ///
    /// Those are forgotten whose nonce the pool has passed, and those that have waited as long as a queued one may.
    ///
    /// - Complexity: O(n log n).
    mutating func take(for pool: TransactionPool, now: Instant) -> [Admission.Entry] {
        var slots = min(Self.maxPerHead, pool.limits.maxCount - pool.count)
        var (room, blobRoom) = (pool.limits.maxBytes - pool.bytes, pool.limits.maxBlobBytes - pool.blobBytes)
        let each = max(1, slots / max(1, shares.count))
        var taken: [Admission.Entry] = []
        for sender in shares.keys.sorted() {
            let next = pool.nextNonce(of: sender)
            _ = remove(of: sender) { $0.nonce < next ?? 0 || now - $0.since > pool.limits.queuedLifetime }
            shares[sender]?.waiting.sort { $0.nonce < $1.nonce }
            // Behind a missing nonce they would be the first to be evicted again.
            guard let first = shares[sender]?.waiting.first?.nonce, first == next ?? first else { continue }
            var left = min(each, slots)
            taken += remove(of: sender) { waiting in
                let transaction = waiting.entry.transaction
                let (size, blobs) = (transaction.transaction.size, transaction.size - transaction.transaction.size)
                guard left > 0, size <= room, blobs <= blobRoom else {
                    left = 0
                    return false
                }
                (left, slots, room, blobRoom) = (left - 1, slots - 1, room - size, blobRoom - blobs)
                return true
            }
        }
        return taken
    }

    /// - Parameter isOut: is called once for each, in their order.
    private mutating func remove(of sender: Address, where isOut: (Waiting) -> Bool) -> [Admission.Entry] {
        guard let share = shares.removeValue(forKey: sender) else { return [] }
        var (rest, removed) = (Share(), [Admission.Entry]())
        for waiting in share.waiting {
            if isOut(waiting) {
                hashes.remove(waiting.entry.transaction.hash)
                removed.append(waiting.entry)
            } else {
                rest.waiting.append(waiting)
                rest.bytes += waiting.entry.transaction.size
            }
        }
        bytes -= share.bytes - rest.bytes
        if !rest.waiting.isEmpty { shares[sender] = rest }
        return removed
    }
}
