import DequeModule
import StarlingBlocks
import StarlingDevP2P
import StarlingEthWire
import StarlingPrimitives
import StarlingSansIO

extension TransactionGossip {
    mutating func receivedTransactions(
        _ list: EncodedList<Transaction>, from peer: Peer, pool: TransactionPool, now: Instant
    ) {
        guard let transactions = list.decoded(from: peer, &actions) else { return }
        // Blob transactions are never sent unrequested (EIP-4844), and no message contains a transaction twice.
        guard transactions.allSatisfy({ $0.type != .blob }), Set(transactions.map(\.hash)).count == transactions.count
        else {
            actions.append(.fault(.badPush, by: peer))
            return
        }
        deliver(transactions.map { PooledTransaction($0) }, from: peer, isPushed: true, pool: pool, now: now)
    }

    mutating func receivedAnnouncements(
        _ announcements: TransactionAnnouncements, from peer: Peer, pool: TransactionPool, now: Instant
    ) {
        guard let index = peers.index(of: peer),
            peers.states[index].announced.take(Double(announcements.count), now: now)
        else { return }
        var isQueued: Bool = false
        let roundTrip = isHurrying ? egress.link.roundTrips[peer.connection] ?? .zero : nil
        let usable = cells.usable(announcements.cells, of: peer)
        for entry in announcements.entries {
            let offer = GossipPeer.Offer(entry: entry, isStated: true, cells: usable)
            let isNew: Bool = isUnknown(entry.hash, pool: pool, now: now)
            if !isNew { peers.offered(entry.hash, by: index, now: now) }
            guard isNew || offer.isBlob && isBeingChecked(entry.hash), entry.isSupported(withBlobs: !usable.isEmpty),
                !deferred.absorbs(entry.hash, announcedBy: peer.connection, now: now)
            else { continue }
            if !peers.states[index].backlog.isEmpty || !takesOffers(of: index, now: now) || !fetcher.hasRoom(peer) {
                peers.postpone(offer, of: index, now: now)
            } else {
                let isDue = fetcher.announced(
                    offer, by: peer, mayWait: !peers.shortIDs.wasExpanded(entry.hash), roundTrip: roundTrip,
                    isBeingChecked: !isNew, now: now)
                isQueued = isQueued || isDue || !isNew
            }
        }
        if isQueued { advanceFetches(now: now) }
    }

    /// Handles timeouts, and requests the cells and transactions that are due.
    mutating func advanceFetches(now: Instant) {
        cells.expire(egress.link, &fetcher, &actions, now: now)
        fetcher.expire(egress.link, &actions, now: now)
        var budget = FetchBudget(egress.link, expected: fetcher.expected + cells.expected)
        cells.request(peers, &fetcher, &budget, &actions, now: now)
        fetcher.request(&budget, &actions, cells: cells, now: now)
        linkLoad = budget.load
    }

    mutating func receivedAnswer(
        _ id: UInt64, _ list: EncodedList<PooledTransaction>, from peer: Peer, pool: TransactionPool, now: Instant
    ) {
        guard !fetcher.wasGivenUp(id, at: peer) else { return }
        // go-ethereum disconnects for a response without a request, and for one with more items than requested.
        guard let flight = fetcher.answered(id, by: peer, now: now), list.count <= flight.hashes.count else {
            actions.append(.fault(.excess, by: peer))
            return
        }
        let transactions = list.decoded(from: peer, &actions) ?? []
        let hashes = Set(transactions.map(\.hash))
        fetcher.settle(flight, delivered: hashes, by: peer)
        let version = EthVersion(of: peer)
        if hashes.count < transactions.count || !transactions.allSatisfy(version.allows) {
            actions.append(.fault(.badResponse, by: peer))
        } else if !hashes.isSubset(of: flight.hashes) {
            actions.append(.fault(.unrequested, by: peer))
        } else {
            if !transactions.isEmpty {
                let latency = now - flight.fetch.response.sentAt
                actions.append(.credit(.usefulResponse, to: peer, bytes: list.payload.count, latency: latency))
            }
            let isElided = { version.hasCells && $0.sidecar != nil } as (PooledTransaction) -> Bool
            completeBlobs(of: transactions.filter(isElided), from: peer, pool: pool, now: now)
            deliver(transactions.filter { !isElided($0) }, from: peer, pool: pool, now: now)
        }
        for transaction in transactions {
            let hash = transaction.hash
            // Another copy of a blob transaction may be better.
            if transaction.transaction.type == .blob, isUnknown(hash, pool: pool, now: now) {
                fetcher.failed(hash, suspects: [peer.connection])
            } else if !isBeingChecked(hash) {
                fetcher.forget(hash)
            }
        }
        advanceFetches(now: now)
    }

    /// Emits `validate` for the new transactions. Those that can't be validated now go to the peer's backlog.
    mutating func deliver(
        _ transactions: [PooledTransaction], from peer: Peer, isPushed: Bool = false, pool: TransactionPool,
        now: Instant
    ) {
        guard let index = peers.index(of: peer) else { return }
        let room: Int =
            takesOffers(of: index, now: now) ? limits.validatingPerPeer - peers.states[index].validating.count : 0
        let head: Hash32? = isPushed && peers.states[index].head?.hash == egress.head?.hash ? egress.head?.hash : nil
        var fresh: [PooledTransaction] = []
        if !isHurrying { fetcher.adjustDelay(to: transactions, isPushed: isPushed, peers.shortIDs) }
        for transaction in transactions {
            peers.offered(transaction.hash, by: index, now: now)
            peers.recordArrival(of: transaction.hash, fetcher)
            if transaction.transaction.type != .blob {
                for (peer, isHonest) in fetcher.arrived(transaction) where !isHonest {
                    actions.append(.fault(.misannounced, by: peer))
                }
            } else {
                cells.remove(transaction.hash)
                if !fetcher.checking(transaction, from: peer) { actions.append(.fault(.misannounced, by: peer)) }
            }
            guard isUnknown(transaction.hash, pool: pool, now: now) else { continue }
            if fresh.count < room {
                validating[transaction.hash] = (transaction.size, head)
                fresh.append(transaction)
                if isHurrying { peers.forecast.arrived(transaction.hash, from: peer.connection, now: now) }
            } else if transaction.transaction.type == .blob {
                peers.postpone(fetcher.withdraw(transaction.hash), now: now)
            } else {
                peers.fetchAgain(transaction.transaction, from: [peer], now: now)
            }
        }
        guard !fresh.isEmpty else { return }
        countValidating(fresh.count, bytes: fresh.reduce(0) { $0 + $1.size }, of: index)
        actions.append(.validate(fresh, from: peer))
    }

    /// Updates the count and size of a peer's transactions under validation, and pauses or resumes reading accordingly.
    mutating func countValidating(_ count: Int, bytes: Int, of index: Int) {
        guard let isPaused = peers.states[index].countValidating(count, bytes: bytes, limits: limits) else { return }
        flowChanges.append((peers.states[index].peer, isPaused))
    }

    mutating func sweepKnowledge(pool: TransactionPool) {
        peers.knowledge.sweep { pool.contains($0) || validating[$0] != nil || cells.contains($0) }
    }

    mutating func isUnknown(_ hash: Hash32, pool: TransactionPool, now: Instant) -> Bool {
        guard !pool.contains(hash), validating[hash] == nil, !included.contains(hash), !cells.contains(hash) else {
            return false
        }
        refused.expire(now)
        return !refused.contains(hash)
    }
}

extension EncodedList {
    /// Decodes the items that a peer has sent. If one is malformed, reports the offence and returns nil.
    fileprivate func decoded(from peer: Peer, _ out: inout Outbox<TransactionGossipAction>) -> [Element]? {
        do throws(WireError) {
            return try decoded()
        } catch {
            out.append(.fault(.malformed(error), by: peer))
            return nil
        }
    }
}

extension TransactionAnnouncements.Entry {
    /// Whether a pool could accept the announced transaction: a known type, and not oversized.
    ///
    /// - Parameter withBlobs: whether its blobs could be fetched and verified.
    fileprivate func isSupported(withBlobs: Bool) -> Bool {
        guard let type = TransactionType(rawValue: type), type != .blob || withBlobs else { return false }
        let limit: Int = type == .blob ? EthLimits.maxBlobTransactionBytes : EthLimits.maxPooledTransactionBytes
        return size <= limit + EthLimits.announcedSizeTolerance
    }
}
