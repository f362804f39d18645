package import StarlingDevP2P
package import StarlingEthWire
package import StarlingPrimitives
package import StarlingSansIO

/// Propagates transactions: in full to some of the peers, as hashes to the others. It also fetches announced
/// transactions.
///
/// It holds no transactions; the pool does, and is passed in. Every call appends actions, which the caller removes with
/// `takeActions`. For transactions from peers it emits `validate`, and the caller reports each outcome with
/// `validated`. Call `added` for the transactions that have become ready in the pool.
///
/// An *offer* (an announced or pushed transaction) that can't be handled at once isn't lost. It waits in its peer's
/// backlog, or in `DeferredTransactions` once the pool has refused it. `Rebroadcast` repairs losses at other nodes.
package struct TransactionGossip: Sendable {
    /// The limits of transaction gossip.
    package let limits: TransactionGossipLimits

    /// Whether transactions are accepted. False during a sync, when they can't be validated. Their hashes are kept, and
    /// fetched afterwards.
    package var isAccepting: Bool {
        get { !egress.isSyncing }
        set { egress.isSyncing = !newValue }
    }

    /// Whether blob transactions are accepted, and their cells served. Set it only if the node has a blob verifier.
    package var takesBlobs: Bool {
        get { cells.isEnabled }
        set {
            cells.isEnabled = newValue
            egress.servesCells = newValue
        }
    }

    /// Takes over what the node knows about its links: the upload capacity, the peers that are behind, and its `Downlink`.
    /// Without upload capacity, transactions are only announced, and responses are short.
    package mutating func updateLinks<Event>(from node: borrowing HostContext<Event>) {
        egress.availableUploadBytes = node.availableUploadBytes
        egress.congested = node.congested
        egress.throttled = node.throttled
        egress.link = node.downlink
    }

    /// Whether the node spends bytes to save time. It then learns from the duplicates that peers send (`LackForecast`).
    package var isHurrying: Bool { egress.hurries(peers) }

    /// The part of `Downlink.budget` that pending requests take.
    package internal(set) var linkLoad: Int = 0

    var egress: TransactionEgress
    var fetcher: TransactionFetcher
    var cells: CellFetcher
    var peers: GossipPeers
    var deferred: DeferredTransactions = DeferredTransactions()
    /// Nil until `follow` is called.
    var rebroadcast: Rebroadcast?
    /// The transactions whose validation is pending. `head` is the node's head if the peer pushed the transaction while
    /// it claimed the same head, otherwise nil.
    var validating: [Hash32: (bytes: Int, head: Hash32?)] = [:]
    /// Transactions that the pool won't accept on this chain.
    var refused: RecentSet<Hash32>
    /// Transactions in blocks.
    var included: RecentSet<Hash32>
    var actions = Outbox<TransactionGossipAction>()
    var flowChanges: Outbox<(peer: Peer, isPaused: Bool)> = Outbox()

    package init(localID: NodeID, random: NodeRandom, limits: TransactionGossipLimits = TransactionGossipLimits()) {
        var random = random
        self.limits = limits
        let secret: SipHash = SipHash(random: &random)
        egress = TransactionEgress(limits: limits, choice: PushChoice(hash: secret, localID: localID))
        peers = GossipPeers(shortIDs: ShortIDExchange(salt: ShortIDSalt(derivedFrom: secret)))
        fetcher = TransactionFetcher(limits: limits, random: random)
        cells = CellFetcher(limits: limits)
        refused = RecentSet(capacity: limits.maxRemembered, lifetime: limits.refusalLifetime)
        // This covers half a minute of a busy chain. A peer that lags that far still sends these transactions.
        included = RecentSet(capacity: 4 * limits.maxRemembered)
    }

    /// Removes and returns the actions since the last call.
    package mutating func takeActions() -> [TransactionGossipAction] { actions.drain() }

    /// Removes and returns the peers from which reading must pause or may resume (backpressure).
    package mutating func takeFlowChanges() -> [(peer: Peer, isPaused: Bool)] { flowChanges.drain() }

    /// When to call `deadlineReached` next; nil for never.
    package var deadline: Instant? {
        let fetch: Instant? = .earliest(fetcher.deadline, cells.deadline, peers.shortIDs.deadline)
        return .earliest(.earliest(fetch, egress.deadline), peers.retryDue, rebroadcast?.deadline)
    }

    /// Sends waiting transactions and announcements, requests what is due, and handles timeouts.
    package mutating func deadlineReached(pool: TransactionPool, now: Instant) {
        if let due = peers.retryDue, due <= now { retry(pool: pool, now: now) }
        peers.shortIDs.deadlineReached(slack: fetcher.pushDelay.slack, now: now)
        advanceFetches(now: now)
        if let due = rebroadcast?.deadline, due <= now, let leftOut = rebroadcast?.idle(pool: pool, now: now) {
            send(again: leftOut, pool: pool, now: now)
        }
        if let due = egress.deadline, due <= now { egress.deadlineReached(&peers, pool, &actions, now: now) }
    }

    /// Adds a peer whose Status has been accepted, and begins to announce the whole pool to it.
    package mutating func peerJoined(_ peer: Peer, head: ChainPosition? = nil, pool: TransactionPool, now: Instant) {
        guard peers.index(of: peer) == nil else { return }
        let index: Int = peers.insert(peer, rank: egress.choice.rank(of: peer.id), limits: limits, now: now)
        egress.schedule.peersChanged(peers)
        egress.start(&peers.states[index], head: head, pool, now: now)
        fetcher.peerJoined(peer)
        egress.flush(&peers, pool, &actions, now: now)
    }

    /// Removes a peer that has disconnected.
    package mutating func peerLeft(_ peer: Peer, now: Instant) {
        peers.remove(peer)
        egress.schedule.peersChanged(peers)
        fetcher.peerLeft(peer)
        cells.peerLeft(peer, &fetcher)
        deferred.peerLeft(peer.connection)
        advanceFetches(now: now)
    }

    /// Sends and announces transactions that have become ready in the pool. Blob transactions, large ones and unchecked
    /// ones (`TransactionPool.relay`) are only announced.
    package mutating func added(_ hashes: [Hash32], pool: TransactionPool, now: Instant) {
        guard !hashes.isEmpty else { return }
        rebroadcast?.arm(now: now)
        sweepKnowledge(pool: pool)
        for hash in hashes { peers.recordArrival(of: hash, fetcher) }
        egress.enqueue(hashes, &peers, pool, now: now)
        egress.flush(&peers, pool, &actions, now: now)
    }

    /// Enables private submission of local transactions (`TransactionStem`). Without it, `withhold` has no effect.
    package mutating func makePrivate(random: NodeRandom) { egress.stem = TransactionStem(random: random) }

    /// Notes a local transaction that has entered the pool. Call this before `added`.
    package mutating func withhold(_ hash: Hash32, pool: TransactionPool) { egress.stem?.withhold(hash, pool: pool) }

    /// Reports the outcome for a transaction that was handed out for validation. `error` is nil if the pool has
    /// accepted it.
    ///
    /// A transaction that was refused for a temporary reason is validated again when it arrives again.
    ///
    /// - Parameter peer: the peer that sent it. It is penalized for a transaction that can never be valid, and for many
    ///   that can't be paid for at the head that it claims.
    package mutating func validated(_ hash: Hash32, error: PoolError?, from peer: Peer?, now: Instant) {
        let check: (bytes: Int, head: Hash32?)? = validating.removeValue(forKey: hash)
        if !(error?.isTemporary ?? false) { deferred.remove(hash, now: now) }
        if let error, !error.isTemporary, !error.allowsOtherCopy { refused.insert(hash, now: now) }
        let suspects = cells.validated(hash, error, sender: peer, &actions)
        if error == .queueFull {
            // This node's own lack of capacity casts no doubt on any announcer.
            peers.postpone(fetcher.withdraw(hash), now: now)
        } else if error?.allowsOtherCopy == true, fetcher.contains(hash) {
            fetcher.failed(hash, suspects: suspects)
            advanceFetches(now: now)
        } else {
            fetcher.forget(hash)
        }
        guard let peer, let index = peers.index(of: peer) else { return }
        if let check { countValidating(-1, bytes: -check.bytes, of: index) }
        if let error, error.isInvalid { actions.append(.fault(.invalid(error), by: peer)) }
        // On a busy node, a block may include thousands of transactions that still await validation. They don't count
        // against the peer.
        if error != nil, included.contains(hash) { return }
        let isEvidence: Bool = egress.head.map { $0.hash == check?.head } ?? true
        switch peers.states[index].worth.note(error, isEvidence: isEvidence, window: limits.judgedTransactions) {
        case .spam?: actions.append(.fault(.unpayable, by: peer))
        case .worthless?: peers.states[index].throttledUntil = now + TransactionWorth.throttleTime
        case nil: break
        }
    }

    /// Records transactions that are now in blocks.
    package mutating func included(_ hashes: [Hash32], now: Instant) {
        for hash in hashes {
            included.insert(hash, now: now)
            fetcher.forget(hash)
            deferred.remove(hash, now: now)
        }
    }

    /// Handles a message if it belongs to transaction gossip.
    ///
    /// - Returns: false for other messages.
    package mutating func received(
        _ message: EthMessage, from peer: Peer, pool: TransactionPool, now: Instant
    ) -> Bool {
        guard let index = peers.index(of: peer) else { return message.isTransactionGossip }
        sweepKnowledge(pool: pool)
        switch message {
        case .transactions(let list): receivedTransactions(list, from: peer, pool: pool, now: now)
        case .newPooledTransactionHashes(let announcements):
            receivedAnnouncements(announcements, from: peer, pool: pool, now: now)
        case .getPooledTransactions(let id, let hashes):
            egress.respond(to: .init(id: id, hashes: hashes, arrivedAt: now), of: index, &peers, pool, &actions)
        case .pooledTransactions(let id, let list):
            receivedAnswer(id, list, from: peer, pool: pool, now: now)
        case .getCells(let id, let request):
            let waiting = WaitingRequests.Request(id: id, hashes: request.hashes, cells: request.cells, arrivedAt: now)
            egress.respond(to: waiting, of: index, &peers, pool, &actions)
        case .cells(let id, let response): receivedCells(id, response, from: peer, pool: pool, now: now)
        case .status, .newBlockHashes, .getBlockHeaders, .blockHeaders, .getBlockBodies, .blockBodies, .newBlock,
            .getReceipts, .receipts, .blockRangeUpdate, .getBlockAccessLists, .blockAccessLists:
            return false
        }
        return true
    }
}

extension EthMessage {
    /// Whether `TransactionGossip` handles the message.
    package var isTransactionGossip: Bool {
        switch self {
        case .transactions, .newPooledTransactionHashes, .getPooledTransactions, .pooledTransactions, .getCells, .cells:
            true
        case .status, .newBlockHashes, .getBlockHeaders, .blockHeaders, .getBlockBodies, .blockBodies, .newBlock,
            .getReceipts, .receipts, .blockRangeUpdate, .getBlockAccessLists, .blockAccessLists:
            false
        }
    }
}
