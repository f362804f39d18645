import DequeModule
package import StarlingBlocks
package import StarlingDevP2P
import StarlingEthWire
package import StarlingPrimitives
package import StarlingSansIO

// Recovery from temporary refusals here, and from losses at other nodes.
extension TransactionGossip {
    static let retryInterval: Duration = .milliseconds(250)

    // MARK: The chain

    /// Begins to follow a chain, which enables rebroadcasts and the comparison with the heads of peers.
    ///
    /// - Parameter period: the block time in seconds; nil if the consensus doesn't define it.
    package mutating func follow(_ head: ChainPosition, period: UInt64?, now: Instant) {
        egress.head = head
        rebroadcast = Rebroadcast(period: period, now: now)
    }

    /// Notes the head that a peer claims. The claim only affects what this peer is sent, and how it is judged.
    package mutating func headChanged(of peer: Peer, to head: ChainPosition?, now: Instant) {
        guard let index = peers.index(of: peer) else { return }
        peers.states[index].compare(head, with: egress.head, now: now)
    }

    /// Handles a new head of the node's chain. Call this after the pool has been updated.
    package mutating func headChanged(to head: ChainPosition, block: BlockUsage, pool: TransactionPool, now: Instant) {
        let current: BlockUsage? = isAccepting ? block : nil
        guard let leftOut = rebroadcast?.blockArrived(current, pool: pool, now: now) else { return }
        egress.headChanged(to: head, &peers, pool, &actions, now: now)
        send(again: leftOut, pool: pool, now: now)
    }

    /// Forgets the rejections after a reorganization or a hard fork, because they may no longer apply.
    ///
    /// - Parameter abandoned: the transactions that have left the chain.
    package mutating func chainChanged(abandoning abandoned: [Hash32]) {
        refused = RecentSet(capacity: limits.maxRemembered, lifetime: limits.refusalLifetime)
        if !abandoned.isEmpty { included.subtract(Set(abandoned)) }
    }

    mutating func send(again leftOut: [Address], pool: TransactionPool, now: Instant) {
        guard !leftOut.isEmpty, isAccepting, !peers.isEmpty else { return }
        let stem: TransactionStem? = egress.stem
        let round: Rebroadcast.Round? = rebroadcast?.round(of: leftOut, pool: pool, peers: peers.ids.count, now: now) {
            stem?.isWithheld($0) ?? false
        }
        if let round { egress.enqueue(round, &peers, now: now) }
        egress.flush(&peers, pool, &actions, now: now)
    }

    // MARK: Deferred transactions

    /// Remembers a transaction that the pool has refused for a temporary reason or has evicted, to fetch it again.
    ///
    /// - Parameter peer: the peer that has just sent it, if any.
    package mutating func deferFetch(of candidate: PoolCandidate, from peer: Peer?, now: Instant) {
        let hash: Hash32 = candidate.transaction.hash
        var sources: [ConnectionID] = peer.flatMap { peers.index(of: $0) }.map { [peers.connections[$0]] } ?? []
        sources += peers.holders(of: hash)
        if sources.isEmpty, peer == nil { sources = peers.connections }
        deferred.insert(
            TransactionSummary(candidate.pooled), sender: candidate.sender, account: candidate.account,
            sources: sources,
            now: now)
        peers.retryDue = peers.retryDue ?? now + Self.retryInterval
    }

    /// Schedules another fetch of a transaction that couldn't be queued for validation, and throttles the peer for 1 s.
    package mutating func postpone(_ transaction: Transaction, from peer: Peer, now: Instant) {
        guard let index = peers.index(of: peer) else { return }
        peers.states[index].throttledUntil = now + .seconds(1)
        peers.fetchAgain(transaction, from: [peer], now: now)
    }

    /// Stops fetching a transaction that fails a setting of this node, such as its minimum tip, for `refusalLifetime`.
    package mutating func reject(_ hash: Hash32, now: Instant) { refused.insert(hash, now: now) }

    /// Updates the accounts of `deferredSenders` to a new head.
    package mutating func update(accounts: [Address: PoolAccount], pool: TransactionPool, now: Instant) {
        deferred.update(accounts: accounts, lifetime: pool.limits.queuedLifetime, now: now)
    }

    // MARK: Backlogs

    /// Whether the offers of a peer can be fetched and validated now.
    func takesOffers(of index: Int, now: Instant) -> Bool { isAccepting && !peers.states[index].isThrottled(now: now) }

    /// Passes backlogs and deferred transactions to the fetcher, as far as it and the pool have capacity.
    mutating func retry(pool: TransactionPool, now: Instant) {
        for index in peers.states.indices where !peers.states[index].backlog.isEmpty && takesOffers(of: index, now: now)
        {
            let peer: Peer = peers.states[index].peer
            while fetcher.hasRoom(peer), let offer = peers.states[index].backlog.popFirst() {
                let isChecked = offer.isBlob && isBeingChecked(offer.entry.hash)
                guard isChecked || isUnknown(offer.entry.hash, pool: pool, now: now) else { continue }
                _ = fetcher.announced(offer, by: peer, isBeingChecked: isChecked, now: now)
            }
            // This frees the buffer.
            if peers.states[index].backlog.isEmpty { peers.states[index].backlog = [] }
        }
        for (source, transactions) in isAccepting ? deferred.takeDue(for: pool, now: now) : [] {
            guard let index = peers.index(of: source), takesOffers(of: index, now: now) else { continue }
            for summary in transactions where isUnknown(summary.hash, pool: pool, now: now) {
                var entry: TransactionAnnouncements.Entry = summary.announcement
                entry.size += UInt32(summary.blobBytes)
                _ = fetcher.announced(.init(entry: entry, isStated: false), by: peers.states[index].peer, now: now)
            }
        }
        let isWaiting: Bool = !deferred.isEmpty || peers.states.contains { !$0.backlog.isEmpty }
        peers.retryDue = isWaiting ? now + Self.retryInterval : nil
    }
}

// What transaction gossip is waiting for.
extension TransactionGossip {
    /// The number of peers' transactions that will be fetched again.
    package var deferredCount: Int { deferred.count }
    /// The senders of the deferred transactions, in no defined order.
    package var deferredSenders: [Address] { Array(deferred.addresses) }
    /// The number of transactions that were sent again.
    package var rebroadcastCount: UInt64 { rebroadcast?.count ?? 0 }
    package var stalled: [StalledTransaction] { rebroadcast?.stalled ?? [] }

    /// The sender of a deferred transaction, which saves a second signature recovery.
    package func sender(ofDeferred hash: Hash32) -> Address? { deferred.isEmpty ? nil : deferred.sender(of: hash) }

    /// Returns why a ready transaction isn't on its way to the validators, or doesn't seem to reach them.
    package func delay(of entry: PoolEntry, now: Instant) -> String? {
        if let stall = stalled.first(where: { $0.sender == entry.sender }) {
            return "stalled: \(stall.blocks) blocks with spare capacity have left out the sender's nonce \(stall.nonce)"
        }
        return egress.delay(of: entry, peers, now: now)
    }
}
