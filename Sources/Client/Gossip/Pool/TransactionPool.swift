import StarlingBlocks
package import StarlingPrimitives
package import StarlingSansIO

/// The transactions that no block includes yet.
///
/// The pool orders each sender's transactions by nonce. Those that can be executed in sequence with the sender's
/// balance are *ready*: they are announced, and offered to the block builder by their tip. The others are *queued*. A
/// full pool evicts the last transaction of the sender whose last transaction ranks lowest (`EvictionRank`), so that no
/// nonce gap opens.
///
/// Blobs have a separate limit (`PoolLimits.maxBlobBytes`). So do *unchecked* transactions, whose senders' accounts are
/// unknown (`relay`); those are only forwarded.
///
/// The pool is a value, and never reads the state: accounts come with each candidate and each new head. The same calls
/// lead to the same pool, whatever the hash seed.
package struct TransactionPool: Sendable {
    /// The limits of the pool.
    package let limits: PoolLimits
    /// The rules and prices of the next block.
    package private(set) var head: PoolHead

    /// The size of all transactions without their blobs, in bytes.
    package private(set) var bytes = 0
    /// The size of all blobs with their proofs, in bytes.
    package private(set) var blobBytes = 0
    /// The number of queued transactions, which can't be executed yet.
    package private(set) var queuedCount = 0

    private(set) var queues: [Address: SenderQueue] = [:]
    private var locations: [Hash32: (sender: Address, nonce: UInt64)] = [:]
    /// For each sender the rank of its last transaction, which is evicted first.
    private var ranks = KeyedHeap<Address, EvictionRank>()
    /// The same, only for senders with queued transactions.
    private var queuedRanks = KeyedHeap<Address, EvictionRank>()
    /// The same, only for senders with blobs.
    private var blobRanks = KeyedHeap<Address, EvictionRank>()
    /// The EIP-7702 authorizations of the transactions in the pool.
    private(set) var authorizations = PoolAuthorizations()
    /// Transactions whose senders' accounts aren't known.
    var unchecked: UncheckedTransactions
    private var nextSequence: UInt64 = 0
    /// For each sender with ready transactions that can't be included, the time of the first head that blocked them.
    var blockedSince: [Address: Instant] = [:]

    package init(head: PoolHead, limits: PoolLimits = PoolLimits()) {
        self.head = head
        self.limits = limits
        unchecked = UncheckedTransactions(limits: limits.unchecked)
    }

    /// The number of ready and queued transactions, without the unchecked ones.
    package var count: Int { locations.count }
    /// The number of transactions whose senders' accounts aren't known.
    package var uncheckedCount: Int { unchecked.count }
    /// Whether the pool is empty.
    package var isEmpty: Bool { locations.isEmpty && unchecked.count == 0 }
    /// The number of ready transactions.
    package var readyCount: Int { count - queuedCount }

    /// Whether the pool has a transaction.
    package func contains(_ hash: Hash32) -> Bool { locations[hash] != nil || unchecked[hash] != nil }

    /// The transaction with a hash; nil if the pool doesn't have it.
    package subscript(_ hash: Hash32) -> PoolEntry? {
        guard let (sender, nonce) = locations[hash] else { return unchecked[hash] }
        return queues[sender]?[nonce: nonce]
    }

    /// All senders, sorted.
    package var senders: [Address] { queues.keys.sorted() }

    /// All senders, in no defined order.
    package var unsortedSenders: [Address] { Array(queues.keys) }

    /// The senders with queued transactions, sorted.
    var queuedSenders: [Address] { queuedRanks.keys.sorted() }

    /// A sender's transactions, ascending by nonce.
    package func transactions(of sender: Address) -> (ready: [PoolEntry], queued: [PoolEntry]) {
        guard let queue = queues[sender] else { return ([], []) }
        return (Array(queue.ready), Array(queue.queued))
    }

    /// The next nonce of a sender, after its ready transactions; nil if it has no transactions here.
    package func nextNonce(of sender: Address) -> UInt64? { queues[sender]?.nextNonce }

    /// Calls `body` for every ready or queued transaction, in no defined order. The result must not depend on the
    /// order.
    func visit(_ body: (Transaction) -> Void) {
        for queue in queues.values {
            for entry in queue.transactions { body(entry.transaction) }
        }
    }

    /// Calls `body` for every transaction with blobs, in no defined order.
    func visitBlobs(_ body: (PoolEntry) -> Void) {
        for queue in queues.values where queue.blobBytes > 0 { queue.transactions.forEach(body) }
        for transaction in unchecked.transactions where transaction.pooled.sidecar != nil { body(transaction) }
    }

    /// The ready transaction with the lowest nonce of each sender, in no defined order.
    var firstReady: some Sequence<PoolEntry> { queues.values.lazy.compactMap(\.ready.first) }

    /// The arrival of the oldest transaction that the next block could begin with; nil if there is none.
    ///
    /// - Complexity: O(senders)
    package var includableSince: Instant? {
        firstReady.filter { $0.transaction.effectiveTip(baseFee: head.baseFee) != nil }.map(\.added).min()
    }

    /// Returns a transaction with the hash of its sender's previous one, if the pool has that.
    func entryWithPredecessor(_ hash: Hash32) -> (entry: PoolEntry, predecessor: Hash32?)? {
        guard let (sender, nonce) = locations[hash] else { return unchecked[hash].map { ($0, nil) } }
        return queues[sender]?.entryWithPredecessor(nonce: nonce)
    }

    /// The ready transactions by descending tip, those of one sender in the order of their nonces.
    ///
    /// - Parameter baseFee: the base fee of the next block, in wei. Transactions that don't pay it are left out, with
    ///   the sender's later ones.
    /// - Complexity: O(senders log senders), and O(log senders) for each transaction that is read.
    package func best(baseFee: UInt256?) -> BestTransactions {
        BestTransactions(
            queues.values.lazy.map(\.ready).filter { !$0.isEmpty }, baseFee: baseFee, blobBaseFee: head.blobBaseFee)
    }

    /// The ready transactions to fill a block with, by descending tip: as many as the block can hold, and some more in
    /// case some fail.
    ///
    /// If a transaction's gas limit exceeds what the block can have left, it is left out with its sender's later ones.
    /// Otherwise one sender, whose transactions may each use a whole block, would take the slots of all others.
    ///
    /// - Parameter spare: the number of transactions that may fail.
    package func candidates(baseFee: UInt256?, gasLimit: UInt64, spare: Int = 256) -> [PoolEntry] {
        best(baseFee: baseFee).candidates(gasLimit: gasLimit, minGas: head.fork.minTransactionGas, spare: spare)
    }
}

// Changes by a single transaction.
extension TransactionPool {
    /// Inserts a transaction. Returns the one that it replaces.
    mutating func insert(_ candidate: PoolCandidate, cost: UInt256, now: Instant) -> PoolEntry? {
        let transaction = PoolEntry(
            pooled: candidate.pooled, sender: candidate.sender, sequence: takeSequence(), added: now, cost: cost,
            authorizations: candidate.authorizations)
        return insert(transaction, account: account(of: candidate))
    }

    /// The next position in the order of arrival.
    mutating func takeSequence() -> UInt64 {
        defer { nextSequence += 1 }
        return nextSequence
    }

    /// Inserts a transaction, or restores an evicted one. Returns the one that it replaces.
    mutating func insert(_ transaction: PoolEntry, account: PoolAccount) -> PoolEntry? {
        var replaced: PoolEntry?
        change(transaction.sender, account: account) { queue in
            replaced = queue.insert(transaction)
        }
        if let replaced { forget(replaced) }
        locations[transaction.hash] = (transaction.sender, transaction.nonce)
        authorizations.insert(transaction.authorizations)
        return replaced
    }

    /// Removes and returns a sender's last transaction.
    mutating func removeLast(of sender: Address) -> PoolRemoval? {
        prune(sender) { $0.removeLast().map { [$0] } ?? [] }.first
    }

    /// Changes a sender's queue by `body`, which returns the transactions that it has removed.
    mutating func prune(_ sender: Address, _ body: (inout SenderQueue) -> [PoolEntry]) -> [PoolRemoval] {
        var removed: [PoolRemoval] = []
        change(sender, account: nil) { queue in
            removed = body(&queue).map { PoolRemoval(entry: $0, account: queue.account) }
        }
        for removal in removed { forget(removal.entry) }
        return removed
    }

    /// Updates the indices after a transaction has left its sender's queue.
    private mutating func forget(_ transaction: PoolEntry) {
        locations[transaction.hash] = nil
        authorizations.remove(transaction.authorizations)
    }

    func queue(of sender: Address) -> SenderQueue? { queues[sender] }

    /// The sender's account in the state of the head: from `advance` if the pool has the sender, otherwise from the
    /// candidate.
    func account(of candidate: PoolCandidate) -> PoolAccount { queues[candidate.sender]?.account ?? candidate.account }

    /// The senders with ready transactions that can't be included at the current prices, in no defined order.
    var blockedSenders: some Sequence<Address> {
        queues.lazy.filter { $0.value.readyPrefix.tip(at: head) == nil }.map(\.key)
    }

    /// The rank of a transaction. `prefix` covers the sender's ready transactions up to it; nil for a queued one.
    ///
    /// - Parameters:
    ///   - count: the number of the sender's transactions up to it.
    ///   - bytes: the total size of those transactions.
    func rank(
        of transaction: Transaction, sequence: UInt64, prefix: ReadyPrefix?, count: Int, bytes: Int
    ) -> EvictionRank {
        EvictionRank(
            transaction, sequence: sequence, prefix: prefix,
            isWithinShare: count <= limits.slotsPerSender && bytes <= limits.slotBytesPerSender, head: head)
    }

    /// The limit that a new transaction would exceed.
    enum Shortage { case transactions, queued, blobs }

    /// Returns the sender whose last transaction is evicted next, among those that use the exhausted capacity.
    ///
    /// The last transaction is evicted even if an earlier one has the blobs. Evicting that one would open a nonce gap,
    /// and skipping the sender would let a cheap later transaction protect the blobs.
    func victim(of shortage: Shortage) -> (sender: Address, rank: EvictionRank)? {
        let lowest =
            switch shortage {
            case .transactions: ranks.lowest
            case .queued: queuedRanks.lowest
            case .blobs: blobRanks.lowest
            }
        return lowest.map { ($0.key, $0.rank) }
    }

    mutating func move(to head: PoolHead) {
        let isRepriced = head.baseFee != self.head.baseFee || head.blobBaseFee != self.head.blobBaseFee
        self.head = head
        guard isRepriced else { return }
        // The order of the visits doesn't matter: the heaps order by rank only, and all ranks differ.
        for sender in queues.keys { rerank(sender) }
    }

    private mutating func change(_ sender: Address, account: PoolAccount?, _ body: (inout SenderQueue) -> Void) {
        guard var queue = queues.removeValue(forKey: sender) ?? account.map({ SenderQueue(account: $0) }) else {
            return
        }
        bytes -= queue.bytes
        blobBytes -= queue.blobBytes
        queuedCount -= queue.queuedCount
        body(&queue)
        bytes += queue.bytes
        blobBytes += queue.blobBytes
        queuedCount += queue.queuedCount
        queues[sender] = queue.count > 0 ? queue : nil
        rerank(sender)
    }

    private mutating func rerank(_ sender: Address) {
        guard let queue = queues[sender], let last = queue.transactions.last else {
            ranks.set(sender, to: nil)
            queuedRanks.set(sender, to: nil)
            blobRanks.set(sender, to: nil)
            return
        }
        let rank = rank(
            of: last.transaction, sequence: last.sequence, prefix: queue.queuedCount == 0 ? queue.readyPrefix : nil,
            count: queue.count, bytes: queue.bytes)
        ranks.set(sender, to: rank)
        queuedRanks.set(sender, to: rank.standing == .queued ? rank : nil)
        blobRanks.set(sender, to: queue.blobBytes > 0 ? rank : nil)
    }
}
