import StarlingBlocks
import StarlingPrimitives
import StarlingSansIO

/// One sender's transactions by nonce: first the ready ones, which can be executed in sequence, then the queued ones.
struct SenderQueue: Sendable {
    /// The sender's account in the state of the head.
    private(set) var account: PoolAccount
    /// Ascending by nonce.
    private(set) var transactions: [PoolEntry] = []
    /// One for each ready transaction. The ready transactions have consecutive nonces from the account's nonce on, and
    /// the balance covers them all.
    private var prefixes: [ReadyPrefix] = []
    private(set) var bytes = 0
    /// The size of the blobs, in bytes.
    private(set) var blobBytes = 0

    init(account: PoolAccount) { self.account = account }

    var count: Int { transactions.count }
    var readyCount: Int { prefixes.count }
    /// The maximum that the ready transactions can cost together, in wei.
    var readyCost: UInt256 { readyPrefix.cost }
    /// The prefix of all ready transactions.
    var readyPrefix: ReadyPrefix { prefixes.last ?? ReadyPrefix() }
    var queuedCount: Int { transactions.count - readyCount }
    var ready: ArraySlice<PoolEntry> { transactions[..<readyCount] }
    var queued: ArraySlice<PoolEntry> { transactions[readyCount...] }

    /// The first nonce after the ready transactions.
    var nextNonce: UInt64 { account.nonce &+ UInt64(readyCount) }

    subscript(nonce nonce: UInt64) -> PoolEntry? {
        let index = index(of: nonce)
        return index < count && transactions[index].nonce == nonce ? transactions[index] : nil
    }

    /// Returns the transaction with a nonce, and the hash of the one before it.
    func entryWithPredecessor(nonce: UInt64) -> (entry: PoolEntry, predecessor: Hash32?)? {
        let index: Int = index(of: nonce)
        guard index < count, transactions[index].nonce == nonce else { return nil }
        return (transactions[index], index > 0 ? transactions[index - 1].hash : nil)
    }

    /// The ready transactions from a nonce on.
    func ready(from nonce: UInt64) -> ArraySlice<PoolEntry> { ready.dropFirst(index(of: nonce)) }

    /// The prefix of the ready transactions before a nonce.
    func prefix(before nonce: UInt64) -> ReadyPrefix {
        let count = min(index(of: nonce), readyCount)
        return count > 0 ? prefixes[count - 1] : ReadyPrefix()
    }

    /// Returns the cost of the sender's other ready transactions (`earlier`), and the total with a new one; nil if the
    /// new one would be queued. A transaction that it replaces isn't counted. The total is nil if it exceeds 256 bits.
    func costIfReady(_ nonce: UInt64, _ cost: UInt256) -> (earlier: UInt256, cost: UInt256?)? {
        guard nonce >= account.nonce, nonce <= nextNonce else { return nil }
        let replaced = self[nonce: nonce]
        // Only ready transactions are part of the sum: a queued one with this nonce can't be paid along with them.
        let isReady = nonce < nextNonce
        let earlier = isReady ? readyCost &- (replaced?.cost ?? .zero) : readyCost
        return (earlier, earlier.adding(cost))
    }

    /// Adds a transaction. If there is one with the same nonce, it is replaced and returned.
    ///
    /// - Complexity: O(1) for the sender's next nonce, else O(transactions with higher nonces).
    mutating func insert(_ transaction: PoolEntry) -> PoolEntry? {
        let index = index(of: transaction.nonce)
        count(transaction, 1)
        var old: PoolEntry?
        if index < count, transactions[index].nonce == transaction.nonce {
            old = transactions[index]
            count(transactions[index], -1)
            transactions[index] = transaction
        } else {
            transactions.insert(transaction, at: index)
        }
        countReady(from: index)
        return old
    }

    /// Removes the transaction with the highest nonce.
    mutating func removeLast() -> PoolEntry? {
        guard let last = transactions.popLast() else { return nil }
        count(last, -1)
        if prefixes.count > count { prefixes.removeLast() }
        return last
    }

    /// Sets the account in the state of a new head. Removes and returns the transactions that it rules out.
    ///
    /// - Parameter isNewFork: whether to check the transactions against the rules of the head's fork.
    mutating func update(account: PoolAccount, head: PoolHead, isNewFork: Bool) -> [PoolEntry] {
        self.account = account
        return removeAll { transaction in
            transaction.nonce < account.nonce || transaction.cost > account.balance
                || transaction.transaction.gasLimit > head.gasLimit
                || isNewFork && (try? head.checkRules(transaction.pooled, sender: transaction.sender)) == nil
        }
    }

    /// Removes and returns queued transactions that were added before a moment.
    mutating func removeQueued(addedBefore moment: Instant) -> [PoolEntry] {
        let oldest = readyCount < count ? transactions[readyCount].nonce : .max
        return removeAll { $0.nonce >= oldest && $0.added < moment }
    }

    /// Removes and returns the first ready transaction that can't be included at the prices of a head, and all ready ones
    /// after it.
    mutating func removeBlocked(at head: PoolHead) -> [PoolEntry] {
        guard let index = prefixes.firstIndex(where: { $0.tip(at: head) == nil }) else { return [] }
        let removed = Array(transactions[index..<readyCount])
        for transaction in removed { count(transaction, -1) }
        transactions.removeSubrange(index..<readyCount)
        countReady(from: index)
        return removed
    }

    /// Removes and returns the transactions that match.
    mutating func removeAll(where isOut: (PoolEntry) -> Bool) -> [PoolEntry] {
        let removed = transactions.filter(isOut)
        if !removed.isEmpty {
            transactions.removeAll(where: isOut)
            for transaction in removed { count(transaction, -1) }
        }
        countReady(from: 0)
        return removed
    }

    /// Adds the size of a transaction to the sums, or subtracts it.
    private mutating func count(_ transaction: PoolEntry, _ sign: Int) {
        bytes += sign * transaction.transaction.size
        blobBytes += sign * transaction.blobBytes
    }

    /// Recounts the ready transactions from `index` on; those before it are unchanged.
    private mutating func countReady(from index: Int) {
        prefixes.removeLast(max(0, readyCount - index))
        while readyCount < count {
            let next = transactions[readyCount]
            guard next.nonce == nextNonce, let longer = readyPrefix.adding(next.transaction, cost: next.cost),
                longer.cost <= account.balance
            else { return }
            prefixes.append(longer)
        }
    }

    /// The index of the transaction with this nonce, or the index at which to insert it.
    private func index(of nonce: UInt64) -> Int {
        // Ready transactions have consecutive nonces.
        if nonce >= account.nonce, nonce - account.nonce <= readyCount, readyCount > 0 {
            return Int(nonce - account.nonce)
        }
        return transactions.partitioningIndex { $0.nonce >= nonce }
    }
}
