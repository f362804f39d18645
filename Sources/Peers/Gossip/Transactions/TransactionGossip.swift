import Chain
public import DevP2P
public import EthWire
public import Primitives
public import SansIO

/// Propagates transactions: in full to the square root of the peers, as hashes to the others. It also fetches announced
/// transactions.
///
/// It holds no transactions; the pool does, and is passed in. Every call appends actions, which the caller removes with
/// `takeActions`. Transactions from peers go out as `validate`, and their outcome comes back by `validated`. Call
/// `added` for the transactions that have become ready in the pool.
public struct TransactionGossip: Sendable {
    /// The limits of transaction gossip.
    public let limits: TransactionGossipLimits

    /// Whether transactions are accepted. False during a sync, when they can't be validated.
    public var isAccepting = true

    /// Whether blob transactions are accepted, and their cells served: only if something verifies blobs.
    public var takesBlobs: Bool {
        get { cells.isEnabled }
        set { cells.isEnabled = newValue }
    }

    /// The number of bytes that may be sent now. Without room, transactions are announced only, and responses are
    /// short.
    public var uploadRoom = Int.max

    var fetcher: TransactionFetcher
    var cells: CellFetcher
    var peers = GossipPeers()
    /// Handed out for validation, without an outcome yet. `GossipPeer.validating` counts each peer's share.
    var validating: Set<Hash32> = []
    /// Transactions that the pool has refused.
    var refused: RecentSet<Hash32>
    /// Transactions in blocks.
    var included: RecentSet<Hash32>
    /// Nil unless the transactions of the node's user are private.
    var stem: TransactionStem?
    private let choice: PushChoice
    var broadcastDue: Instant?
    var announceDue: Instant?
    var lastBroadcast: Instant?
    var lastAnnouncement: Instant?
    var actions = Outbox<TransactionGossipAction>()

    public init(localID: NodeID, random: NodeRandom, limits: TransactionGossipLimits = TransactionGossipLimits()) {
        var random = random
        self.limits = limits
        choice = PushChoice(hash: SipHash(random: &random), localID: localID)
        fetcher = TransactionFetcher(limits: limits, random: random)
        cells = CellFetcher(limits: limits)
        refused = RecentSet(capacity: limits.maxRemembered, lifetime: limits.refusalLifetime)
        // Half a minute of a busy chain: a peer that lags so far still sends them.
        included = RecentSet(capacity: 4 * limits.maxRemembered)
    }

    /// Removes and returns the actions since the last call.
    public mutating func takeActions() -> [TransactionGossipAction] { actions.drain() }

    /// When to call `deadlineReached` next; nil for never.
    public var deadline: Instant? {
        .earliest(.earliest(fetcher.deadline, cells.deadline, stem?.deadline), broadcastDue, announceDue)
    }

    /// Sends waiting transactions and announcements, requests what is due, and handles timeouts.
    public mutating func deadlineReached(pool: TransactionPool, now: Instant) {
        advanceFetcher(now: now)
        advanceCells(now: now)
        if let due = stem?.deadline, due <= now { advanceStem(pool, now: now) }
        if let due = broadcastDue, due <= now { flushTransactions(pool, now: now) }
        if let due = announceDue, due <= now { flushAnnouncements(pool, now: now) }
    }

    /// Adds a peer whose Status has been accepted, and announces the pool's ready transactions to it.
    public mutating func peerJoined(_ peer: Peer, pool: TransactionPool, now: Instant) {
        guard peers.index(of: peer) == nil else { return }
        var state = GossipPeer(peer, limits: limits, now: now)
        for hash in pool.newestReadyHashes(limits.queuePerPeer) where stem?.hides(hash, from: peer) != true {
            state.announcements.append(hash)
        }
        peers.insert(state)
        fetcher.peerJoined(peer)
        if !pool.isEmpty { flushAnnouncements(pool, now: now) }
    }

    /// Removes a peer that has disconnected.
    public mutating func peerLeft(_ peer: Peer, now: Instant) {
        peers.remove(peer)
        fetcher.peerLeft(peer)
        cells.peerLeft(peer)
        advanceFetcher(now: now)
        advanceCells(now: now)
    }

    /// Sends and announces transactions that have become ready in the pool. Those with blobs, large ones, and those that may not
    /// be paid for are only announced.
    public mutating func added(_ hashes: [Hash32], pool: TransactionPool, now: Instant) {
        let hashes = stem?.take(hashes, now: now) ?? hashes
        guard !peers.isEmpty else { return }
        var direct: [Address: [Bool]] = [:]
        var isBroadcast = false
        var isAnnounced = false
        for hash in hashes {
            guard let entry = pool[hash] else { continue }
            let isDirect = direct[entry.sender] ?? chooseDirect(entry.sender)
            direct[entry.sender] = isDirect
            let isPushed = Self.isPushed(entry)
            for index in peers.states.indices where !peers.states[index].known.contains(hash) {
                if isPushed, isDirect[index], uploadRoom > 0 {
                    peers.states[index].transactions.append(hash)
                    isBroadcast = true
                } else {
                    peers.states[index].announcements.append(hash)
                    isAnnounced = true
                }
            }
        }
        if isBroadcast, broadcastDue == nil {
            let next = lastBroadcast.map { $0 + limits.broadcastInterval } ?? now
            if next <= now { flushTransactions(pool, now: now) } else { broadcastDue = next }
        }
        if isAnnounced, announceDue == nil {
            let next = lastAnnouncement.map { $0 + limits.announceInterval } ?? now
            if next <= now { flushAnnouncements(pool, now: now) } else { announceDue = next }
        }
    }

    /// From now on `withhold` has an effect.
    package mutating func makePrivate(random: NodeRandom) { stem = TransactionStem(random: random) }

    /// Notes a transaction of this node's user that has entered the pool. Call this before `added`.
    package mutating func withhold(_ hash: Hash32, pool: TransactionPool) { stem?.withhold(hash, pool: pool) }

    private mutating func advanceStem(_ pool: TransactionPool, now: Instant) {
        guard let (sent, released) = stem?.advance(peers, pool: pool, now: now) else { return }
        for (entry, index) in sent {
            if Self.isPushed(entry) {
                peers.states[index].transactions.append(entry.transaction.hash)
                broadcastDue = broadcastDue ?? now
            } else {
                peers.states[index].announcements.append(entry.transaction.hash)
                announceDue = announceDue ?? now
            }
        }
        added(released, pool: pool, now: now)
    }

    /// Whether a transaction may be sent without a request.
    private static func isPushed(_ entry: PoolEntry) -> Bool {
        entry.isPayable && entry.transaction.type != .blob
            && entry.transaction.size <= EthLimits.maxBroadcastTransactionBytes
    }

    /// Chooses the peers that get a sender's transactions in full.
    private func chooseDirect(_ sender: Address) -> [Bool] {
        var isDirect = [Bool](repeating: false, count: peers.states.count)
        for index in choice.indices(peers.ids, topic: sender.bytes) { isDirect[index] = true }
        return isDirect
    }

    /// Reports the outcome for a transaction that was handed out for validation. `error` is nil if the pool has
    /// accepted it.
    ///
    /// A transaction that was refused for lack of room is accepted when it arrives again.
    ///
    /// - Parameter peer: the peer that sent it. A transaction that can never be valid is its offence, and so are many
    ///   that can't be paid for.
    public mutating func validated(_ hash: Hash32, error: PoolError?, from peer: Peer?, now: Instant) {
        validating.remove(hash)
        if let error, !error.isPassing { refused.insert(hash, now: now) }
        judgeBlobs(of: hash, error, from: peer)
        if error?.isPassing ?? false {
            if fetcher.retry(hash) { advanceFetcher(now: now) }
        } else {
            fetcher.forget(hash)
        }
        guard let peer, let index = peers.index(of: peer) else { return }
        peers.states[index].validating = max(0, peers.states[index].validating - 1)
        if error?.isInvalid ?? false { actions.append(.offence(.invalidTransaction, by: peer)) }
        // On a busy node a block may overtake thousands of transactions that wait for their check.
        if error != nil, included.contains(hash) { return }
        if peers.states[index].worth.note(error, window: limits.judgedTransactions) {
            actions.append(.offence(.spam, by: peer))
        }
    }

    /// Records transactions that are now in blocks.
    public mutating func included(_ hashes: [Hash32], now: Instant) {
        for hash in hashes {
            included.insert(hash, now: now)
            fetcher.forget(hash)
        }
    }

    /// Handles a message if it belongs to transaction gossip.
    ///
    /// - Returns: false for other messages.
    public mutating func received(
        _ message: EthMessage, from peer: Peer, pool: TransactionPool, now: Instant
    ) -> Bool {
        guard peers.index(of: peer) != nil else { return message.isTransactionGossip }
        switch message {
        case .transactions(let list):
            if isAccepting { receivedTransactions(list, from: peer, pool: pool, now: now) }
        case .newPooledTransactionHashes(let announcements):
            if isAccepting { receivedAnnouncements(announcements, from: peer, pool: pool, now: now) }
        case .getPooledTransactions(let id, let hashes):
            answer(id, hashes, to: peer, pool: pool, now: now)
        case .pooledTransactions(let id, let list):
            receivedAnswer(id, list, from: peer, pool: pool, now: now)
        case .getCells(let id, let request): answer(id, request, to: peer, pool: pool, now: now)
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
