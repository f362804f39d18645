import DequeModule
package import StarlingBlocks
package import StarlingPrimitives
import StarlingSansIO

/// The local transactions that wait outside the pool, by sender and nonce.
///
/// It has no limit of its own. `LocalTransactions` keeps it bounded by refusing new submissions while it is full.
package struct ParkedTransactions: Sendable {
    package static let maxCount: Int = 65_536
    package static let maxBytes: Int = 64 << 20
    /// Each sender's share is the total capacity divided by this number.
    static let fullShares: Int = 4

    struct Entry: Sendable {
        let transaction: PooledTransaction
        let authorizations: [PoolAuthorization]
        /// When the node accepted it.
        let accepted: Instant

        var nonce: UInt64 { transaction.transaction.nonce }
    }

    struct Sender: Sendable {
        /// The account in the state of the head; nil until it has been read.
        var account: PoolAccount?
        /// Ascending by nonce, one for each nonce.
        var entries: Deque<Entry> = []
        var bytes: Int = 0
        /// Why the pool refused the last attempt to readmit one of them.
        var refusal: PoolError?
    }

    private var senders: [Address: Sender] = [:]
    private var locations: [Hash32: (sender: Address, nonce: UInt64)] = [:]
    private var bytes: Int = 0

    package var count: Int { locations.count }
    /// In no defined order.
    package var addresses: [Address] { Array(senders.keys) }
    /// The senders whose accounts haven't been read, in no defined order.
    package var unreadAddresses: [Address] { senders.compactMap { $1.account == nil ? $0 : nil } }

    var isFull: Bool { count >= Self.maxCount || bytes >= Self.maxBytes }

    var isNearlyFull: Bool { count >= Self.maxCount / 8 * 7 || bytes >= Self.maxBytes / 8 * 7 }

    func isShareFull(of address: Address) -> Bool {
        guard let sender = senders[address] else { return false }
        return sender.entries.count >= Self.maxCount / Self.fullShares
            || sender.bytes >= Self.maxBytes / Self.fullShares
    }

    package subscript(_ hash: Hash32) -> (transaction: Transaction, sender: Address)? {
        guard let (address, nonce) = locations[hash], let entry = entry(of: address, nonce: nonce) else { return nil }
        return (entry.transaction.transaction, address)
    }

    /// Returns a transaction with its blobs.
    package func pooled(_ hash: Hash32) -> PooledTransaction? {
        locations[hash].flatMap { entry(of: $0, nonce: $1)?.transaction }
    }

    /// A sender's transactions, ascending by nonce.
    package func transactions(of address: Address) -> [Transaction] {
        senders[address]?.entries.map(\.transaction.transaction) ?? []
    }

    func sender(_ address: Address) -> Sender? { senders[address] }

    func entry(of address: Address, nonce: UInt64) -> Entry? {
        guard let entries = senders[address]?.entries else { return nil }
        let index: Int = entries.partitioningIndex { $0.nonce >= nonce }
        return index < entries.count && entries[index].nonce == nonce ? entries[index] : nil
    }

    /// Adds a transaction whose nonce is free.
    mutating func insert(_ entry: Entry, sender address: Address, account: PoolAccount?) {
        var sender: Sender = senders.removeValue(forKey: address) ?? Sender()
        sender.account = account ?? sender.account
        sender.entries.insert(entry, at: sender.entries.partitioningIndex { $0.nonce >= entry.nonce })
        sender.bytes += entry.transaction.size
        senders[address] = sender
        locations[entry.transaction.hash] = (address, entry.nonce)
        bytes += entry.transaction.size
    }

    @discardableResult
    mutating func remove(_ hash: Hash32) -> Entry? {
        guard !locations.isEmpty, let (address, nonce) = locations.removeValue(forKey: hash),
            var sender = senders.removeValue(forKey: address)
        else { return nil }
        let entry: Entry = sender.entries.remove(at: sender.entries.partitioningIndex { $0.nonce >= nonce })
        sender.bytes -= entry.transaction.size
        bytes -= entry.transaction.size
        if !sender.entries.isEmpty { senders[address] = sender }
        return entry
    }

    mutating func update(accounts: [Address: PoolAccount]) {
        for address in addresses { if let account = accounts[address] { senders[address]?.account = account } }
    }

    mutating func note(_ refusal: PoolError?, of address: Address) { senders[address]?.refusal = refusal }

    /// Returns a sender's first transaction from a nonce on, if it would be ready in the pool and pay the base fee.
    func next(of address: Address, from nonce: UInt64, for pool: TransactionPool) -> PoolCandidate? {
        guard let sender = senders[address], let account = pool.queue(of: address)?.account ?? sender.account,
            let entry = sender.entries.dropFirst(sender.entries.partitioningIndex { $0.nonce >= nonce }).first,
            entry.nonce <= pool.nextNonce(of: address) ?? account.nonce,
            TransactionSummary(entry.transaction).obstacle(at: pool.head, balance: account.balance) == nil
        else { return nil }
        return PoolCandidate(entry.transaction, sender: address, account: account, authorizations: entry.authorizations)
    }

    /// Finds the first `Obstacle` in a sender's queued and parked transactions, starting after its ready ones.
    ///
    /// - Parameter isObstacle: whether an obstacle ends the search. A nonce gap always does.
    /// - Returns: the obstacle and its nonce; nil if the sender has nothing parked, or its account is unknown.
    /// - Complexity: O(n log n) in the sender's transactions.
    func firstObstacle(
        of address: Address, in pool: TransactionPool, where isObstacle: (Obstacle) -> Bool = { _ in true }
    ) -> (nonce: UInt64, obstacle: Obstacle)? {
        guard let sender = senders[address],
            let queue = pool.queue(of: address) ?? sender.account.map({ SenderQueue(account: $0) })
        else { return nil }
        var (nonce, balance): (UInt64, UInt256) = (queue.nextNonce, queue.account.balance &- queue.readyCost)
        while let pooled = entry(of: address, nonce: nonce)?.transaction ?? queue[nonce: nonce]?.pooled {
            let summary: TransactionSummary = TransactionSummary(pooled)
            if let obstacle = summary.obstacle(at: pool.head, balance: balance), isObstacle(obstacle) {
                return (nonce, obstacle)
            }
            (nonce, balance) = (nonce + 1, balance &- summary.cost)
        }
        return (nonce, .nonceGap(missing: nonce))
    }

    /// Returns why a parked transaction isn't in the pool; nil if it isn't parked.
    func reason(for hash: Hash32, in pool: TransactionPool) -> String? {
        guard let (address, nonce) = locations[hash] else { return nil }
        if let (first, obstacle) = firstObstacle(of: address, in: pool), first <= nonce {
            return obstacle.explanation(at: first, for: nonce)
        }
        return refusal(of: address)
    }

    /// Describes why the pool doesn't take a sender's transactions that a block could include.
    func refusal(of address: Address) -> String {
        senders[address]?.refusal.map { "the pool refuses it for now: \($0)" } ?? "the pool has no capacity for it"
    }
}
