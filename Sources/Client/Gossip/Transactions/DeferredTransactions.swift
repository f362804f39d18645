import DequeModule
import StarlingDevP2P
import StarlingPrimitives
import StarlingSansIO

/// The transactions of peers that the pool has refused for now or has evicted, to be fetched again when it can take them.
///
/// A peer offers a transaction once per connection, and go-ethereum never repeats an offer. So this keeps a summary of
/// each such transaction, by sender and nonce, with the peers that have offered transactions of that sender.
struct DeferredTransactions: Sendable {
    /// The limit of the total weight, which corresponds to about 16 MB. A transaction weighs 1.
    private static let maxWeight: Int = 65_536
    /// The weight of a sender, whose account is read after each block.
    private static let senderWeight: Int = 16
    private static let maxPerSender: Int = 4_096
    private static let maxSources: Int = 8
    /// The number of a sender's transactions that are requested while earlier requests have had no success.
    private static let probeCount: Int = 16
    private static let maxBackOff: Duration = .seconds(64)
    /// How long announcements of a deferred transaction cause no request. It bounds the harm of a stale account.
    private static let quietTime: Duration = .seconds(30)

    private struct Sender: Sendable {
        var account: PoolAccount
        /// The peers to ask in turn. The sender's weight counts against the first one.
        var sources: [ConnectionID]
        /// Ascending by nonce, one for each nonce.
        var transactions: Deque<TransactionSummary> = []
        /// The number of requests since the pool last accepted one of them.
        var attempts: Int = 0
        var due: Instant
        var lastDeferred: Instant

        var weight: Int { senderWeight + transactions.count }

        /// The index of the transaction with this nonce, or the index at which to insert it.
        func index(of nonce: UInt64) -> Int { transactions.partitioningIndex { $0.nonce >= nonce } }

        mutating func add(source: ConnectionID) {
            if sources.count < maxSources, !sources.contains(source) { sources.append(source) }
        }
    }

    private var senders: [Address: Sender] = [:]
    private var locations: [Hash32: (sender: Address, nonce: UInt64)] = [:]

    var count: Int { locations.count }
    var isEmpty: Bool { locations.isEmpty }
    /// In no defined order.
    var addresses: some Sequence<Address> { senders.keys }

    func sender(of hash: Hash32) -> Address? { locations[hash]?.sender }

    /// Adds a transaction. Of two with the same nonce, the one with the higher tip stays.
    ///
    /// - Parameter sources: the peers that may have it; without any it isn't added.
    mutating func insert(
        _ summary: TransactionSummary, sender address: Address, account: PoolAccount, sources: [ConnectionID],
        now: Instant
    ) {
        guard !sources.isEmpty, summary.nonce >= account.nonce else { return }
        var sender: Sender =
            senders.removeValue(forKey: address) ?? Sender(account: account, sources: [], due: now, lastDeferred: now)
        (sender.account, sender.lastDeferred) = (account, now)
        for source in sources { sender.add(source: source) }
        let index: Int = sender.index(of: summary.nonce)
        let isTaken: Bool = index < sender.transactions.count && sender.transactions[index].nonce == summary.nonce
        if !isTaken || sender.transactions[index].maxTip <= summary.maxTip {
            if isTaken { locations[sender.transactions.remove(at: index).hash] = nil }
            sender.transactions.insert(summary, at: index)
            locations[summary.hash] = (address, summary.nonce)
        }
        if sender.transactions.count > Self.maxPerSender { locations[sender.transactions.removeLast().hash] = nil }
        senders[address] = sender
        if weight > Self.maxWeight { shed() }
    }

    /// Removes a transaction that the pool has accepted or a block includes. The sender's next ones are due at once.
    mutating func remove(_ hash: Hash32, now: Instant) {
        guard !isEmpty, let (address, nonce) = locations.removeValue(forKey: hash),
            var sender = senders.removeValue(forKey: address)
        else { return }
        sender.transactions.remove(at: sender.index(of: nonce))
        (sender.attempts, sender.due) = (0, min(sender.due, now))
        if !sender.transactions.isEmpty { senders[address] = sender }
    }

    /// Notes a peer's announcement. Returns true if the transaction is deferred, and needs no request now.
    mutating func absorbs(_ hash: Hash32, announcedBy source: ConnectionID, now: Instant) -> Bool {
        guard !isEmpty, let address = locations[hash]?.sender else { return false }
        senders[address]?.add(source: source)
        // After a request without success, the announcement may mean that the peer has the transaction again.
        return senders[address].map { $0.attempts == 0 && now - $0.lastDeferred < Self.quietTime } ?? false
    }

    mutating func peerLeft(_ connection: ConnectionID) {
        for address in Array(senders.keys) {
            senders[address]?.sources.removeAll { $0 == connection }
            if senders[address]?.sources.isEmpty ?? false { remove(address) }
        }
    }

    /// Updates the accounts to a new head, and removes the transactions whose nonces are used or that are too old.
    mutating func update(accounts: [Address: PoolAccount], lifetime: Duration, now: Instant) {
        for address in Array(senders.keys) {
            if let account = accounts[address] { senders[address]?.account = account }
            while let first = senders[address].flatMap({ $0.index(of: $0.account.nonce) > 0 ? $0.transactions[0] : nil }
            ) {
                remove(first.hash, now: now)
            }
            if let last = senders[address]?.lastDeferred, now - last > lifetime { remove(address) }
        }
    }

    /// Returns the transactions that the pool could take now, each sender's in nonce order, with the peer to ask.
    ///
    /// They stay deferred until the pool accepts them, and are requested again with exponential back-off.
    ///
    /// - Complexity: O(senders log senders + result).
    mutating func takeDue(
        for pool: TransactionPool, now: Instant
    ) -> [(source: ConnectionID, transactions: [TransactionSummary])] {
        let due: [(due: Instant, address: Address)] = senders.compactMap { $1.due <= now ? ($1.due, $0) : nil }
        var capacity: PoolCapacity = PoolCapacity(pool)
        let share: Int = max(Self.probeCount, capacity.slots / max(1, due.count))
        var requests: [(source: ConnectionID, transactions: [TransactionSummary])] = []
        for (_, address) in due.sorted(by: <) {
            guard let sender = senders[address] else { continue }
            let rounds: Int = sender.attempts / sender.sources.count
            let next: [TransactionSummary] = Self.next(
                of: sender, address, upTo: rounds > 0 ? Self.probeCount : share, pool, &capacity)
            guard !next.isEmpty else { continue }
            requests.append((sender.sources[sender.attempts % sender.sources.count], next))
            senders[address]?.attempts += 1
            senders[address]?.due = now + min(Self.maxBackOff, .seconds(1 << min(rounds, 16)))
        }
        return requests
    }

    /// Returns the transactions that continue the sender's ready ones, as far as a block could include them.
    private static func next(
        of sender: Sender, _ address: Address, upTo limit: Int, _ pool: TransactionPool, _ capacity: inout PoolCapacity
    ) -> [TransactionSummary] {
        let queue: SenderQueue = pool.queue(of: address) ?? SenderQueue(account: sender.account)
        let limit: Int = min(limit, pool.limits.maxPerSender - queue.readyCount)
        var nonce: UInt64 = queue.nextNonce
        var balance: UInt256 = queue.account.balance &- queue.readyCost
        var next: [TransactionSummary] = []
        for summary in sender.transactions[sender.index(of: nonce)...] {
            while nonce < summary.nonce, queue[nonce: nonce] != nil { nonce += 1 }
            guard next.count < limit, summary.nonce == nonce, summary.obstacle(at: pool.head, balance: balance) == nil,
                capacity.take(summary, position: queue.readyCount + next.count, in: pool)
            else { break }
            next.append(summary)
            (nonce, balance) = (nonce &+ 1, balance &- summary.cost)
        }
        return next
    }

    private var weight: Int { locations.count + Self.senderWeight * senders.count }

    /// Frees an eighth of the capacity. The peer with the most weight loses its oldest senders, so a flood evicts only
    /// its own entries.
    private mutating func shed() {
        var shares: [ConnectionID: (weight: Int, newestFirst: [Address])] = [:]
        for (address, sender) in senders.sorted(by: {
            ($0.value.lastDeferred, $0.key) > ($1.value.lastDeferred, $1.key)
        }) {
            shares[sender.sources[0], default: (0, [])].weight += sender.weight
            shares[sender.sources[0]]?.newestFirst.append(address)
        }
        while weight > Self.maxWeight / 8 * 7,
            let largest = shares.max(by: { ($0.value.weight, $0.key) < ($1.value.weight, $1.key) })?.key,
            let address = shares[largest]?.newestFirst.popLast()
        {
            shares[largest]?.weight -= senders[address]?.weight ?? 0
            remove(address)
        }
    }

    private mutating func remove(_ address: Address) {
        for summary in senders.removeValue(forKey: address)?.transactions ?? [] { locations[summary.hash] = nil }
    }
}
