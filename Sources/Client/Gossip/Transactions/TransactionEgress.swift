import DequeModule
import StarlingBlocks
import StarlingDevP2P
import StarlingEthWire
import StarlingPrimitives
import StarlingRLP
import StarlingSansIO

/// The sending half of transaction gossip: it decides which peer gets which transaction, in what form, and when.
///
/// - A sender's transactions go in full to the square root of the peers, and as announcements to the others. An idle node
///   (`GossipLoad`) pushes small ones to a few more, and doesn't batch.
///   `AnnouncementSchedule` staggers most of these, unless the transaction spreads only by announcements.
/// - A transaction is never pushed ahead of an earlier nonce that was only announced: the peer would have to queue it
///   behind a nonce gap, and pools keep few of those.
/// - A peer gets nothing while its connection is congested, or while this node is behind its head. Its queues wait.
/// - go-ethereum gets long nonce chains only as fast as they are mined (`SendWindow`).
struct TransactionEgress: Sendable {
    typealias Actions = Outbox<TransactionGossipAction>

    /// A pass over the pool announces this many hashes per `pollInterval`. go-ethereum tracks 4,096 per peer.
    private static let syncBatch: Int = 1_024
    private static let pollInterval: Duration = .milliseconds(250)
    /// How long transactions are withheld from a peer that claims to be ahead, if this node isn't syncing.
    private static let maxHold: Duration = .seconds(60)

    /// The bytes that an idle node spends on further pushes of one transaction.
    private static let extraPushBytes: Int = 512

    private let limits: TransactionGossipLimits
    let choice: PushChoice
    var schedule: AnnouncementSchedule
    /// Nil unless local transactions are private.
    var stem: TransactionStem?
    /// The number of bytes that may be sent now.
    var availableUploadBytes: Int = .max
    /// The peers that read more slowly than this node sends.
    var congested: Set<ConnectionID> = []
    /// The node's own head; nil if the heads of peers don't matter.
    var head: ChainPosition?
    var isSyncing: Bool = false
    var load: GossipLoad = .init()
    private var waiting = WaitingRequests()
    private var broadcastDue: Instant?
    private var announceDue: Instant?
    /// When to continue the passes over the pool (`PoolSync`), and to recheck the peers that `isOpen` excludes.
    private var pollDue: Instant?
    private var lastBroadcast: Instant?

    init(limits: TransactionGossipLimits, choice: PushChoice) {
        self.limits = limits
        self.choice = choice
        schedule = AnnouncementSchedule(limits: limits)
    }

    var deadline: Instant? {
        .earliest(
            .earliest(stem?.deadline, pollDue, waiting.deadline), broadcastDue,
            .earliest(announceDue, schedule.nextTurn))
    }

    mutating func deadlineReached(
        _ peers: inout GossipPeers, _ pool: TransactionPool, _ out: inout Actions, now: Instant
    ) {
        if let due = stem?.deadline, due <= now { advanceStem(&peers, pool, now: now) }
        if waiting.deadline != nil { serveWaiting(&peers, pool, &out, now: now) }
        if let due = pollDue, due <= now {
            pollDue = nil
            for index in peers.states.indices { continueSync(&peers.states[index], pool, now: now) }
        }
        flush(&peers, pool, &out, now: now)
    }

    /// Queues transactions that have become ready.
    mutating func enqueue(_ hashes: [Hash32], _ peers: inout GossipPeers, _ pool: TransactionPool, now: Instant) {
        let hashes: [Hash32] = stem?.take(hashes, now: now) ?? hashes
        guard !peers.isEmpty, !hashes.isEmpty else { return }
        let isBusy = schedule.recordArrival(now: now)
        load.record(transactions: hashes.count, now: now)
        if load.isIdle {
            lastBroadcast = nil
            broadcastDue = nil
            announceDue = nil
            schedule.skipInterval()
        }
        var direct: [Address: (extra: Int, isDirect: [Bool])] = [:]
        for hash in hashes {
            guard let entry = pool[hash] else { continue }
            let extra = extraPushes(of: entry)
            let known = direct[entry.sender].flatMap { $0.extra == extra ? $0.isDirect : nil }
            let isDirect = known ?? choose(among: peers, for: entry)
            direct[entry.sender] = (extra, isDirect)
            let mayWait = isBusy && entry.isPushed && availableUploadBytes > 0
            let item = GossipPeer.Outgoing(hash: hash, isNew: true)
            for index in peers.states.indices where peers.knowledge(of: hash, at: index) == .unknown {
                if mayWait, !isDirect[index], schedule.staggers(peers.states[index].announcements) {
                    peers.states[index].enqueueStaggered(item, limit: limits.queuePerPeer)
                } else {
                    peers.states[index].enqueue(item, inFull: isDirect[index], limit: limits.queuePerPeer)
                }
            }
        }
    }

    /// Queues a round of rebroadcasts. It skips peers that aren't open, or have a pass over the pool under way.
    mutating func enqueue(_ round: Rebroadcast.Round, _ peers: inout GossipPeers, now: Instant) {
        // Each round pushes to a different set of peers.
        let chosen: [Int] = peers.nodes { choice.indices($0, topic: UInt256(round.number).minimalBytes) }
        for index in peers.states.indices where peers.states[index].sync == nil && isOpen(peers.states[index], now: now)
        {
            let isDirect: Bool = chosen.prefix(Rebroadcast.maxPushPeers).contains(index)
            for (hash, isPushed, isCheap) in round.transactions {
                peers.states[index].enqueue(
                    .init(hash: hash, isRebroadcast: true, isCheap: isCheap), inFull: isDirect && isPushed,
                    limit: limits.queuePerPeer)
            }
        }
    }

    /// Begins to send to a new peer.
    mutating func start(_ peer: inout GossipPeer, head: ChainPosition?, _ pool: TransactionPool, now: Instant) {
        peer.compare(head, with: self.head, now: now)
        // Only new heads reopen a window.
        if self.head != nil { peer.window = SendWindow(clientID: peer.peer.clientID) }
        continueSync(&peer, pool, now: now)
    }

    /// Handles a new head of the node's chain, which reopens the send windows.
    mutating func headChanged(
        to head: ChainPosition, _ peers: inout GossipPeers, _ pool: TransactionPool, _ out: inout Actions, now: Instant
    ) {
        self.head = head
        var isReleased: Bool = false
        let guaranteed: Int = peers.states.contains { $0.window != nil } ? SendWindow.guaranteed(in: pool) : 0
        for index in peers.states.indices {
            peers.states[index].compare(peers.states[index].head, with: head, now: now)
            for entry in peers.states[index].window?.reopen(pool, guaranteed: guaranteed) ?? [] {
                peers.states[index].enqueue(.init(hash: entry.hash), inFull: false, limit: limits.queuePerPeer)
                isReleased = true
            }
        }
        if isReleased { flush(&peers, pool, &out, now: now) }
    }

    /// Begins or continues the pass over the pool for a peer that needs one.
    mutating func continueSync(_ peer: inout GossipPeer, _ pool: TransactionPool, now: Instant) {
        if pool.isEmpty { (peer.sync, peer.needsSync) = (nil, false) }
        // Even a single block that this node lacks may include most of its pool.
        guard peer.sync != nil || peer.needsSync, peer.announcements.count < Self.syncBatch,
            isOpen(peer, lag: peer.sync == nil ? 0 : 1, now: now)
        else { return }
        if peer.sync == nil { (peer.sync, peer.needsSync) = (PoolSync(pool), false) }
        for hash in peer.sync?.next(Self.syncBatch, of: pool) ?? [] where stem?.hides(hash, from: peer.peer) != true {
            peer.announcements.append(.init(hash: hash))
        }
        if peer.sync?.isFinished ?? false { peer.sync = nil }
    }

    /// Sends what is queued, as far as the intervals between batches allow, and schedules the rest.
    mutating func flush(_ peers: inout GossipPeers, _ pool: TransactionPool, _ out: inout Actions, now: Instant) {
        if Self.isDue(broadcastDue, now: now), Self.isDue(lastBroadcast, after: limits.broadcastInterval, now: now) {
            flushTransactions(&peers, pool, &out, now: now)
        }
        schedule.advance(&peers, now: now)
        if Self.isDue(announceDue, now: now), Self.isDue(schedule.nextBatch, now: now) {
            flushAnnouncements(&peers, pool, &out, now: now)
        }
        (broadcastDue, announceDue) = (nil, nil)
        for index in peers.states.indices where peers.states[index].hasOutgoing {
            let isOpen: Bool = isOpen(peers.states[index], now: now)
            if !isOpen || peers.states[index].sync != nil || peers.states[index].needsSync {
                pollDue = pollDue ?? now + Self.pollInterval
            }
            guard isOpen else { continue }
            if !peers.states[index].transactions.isEmpty {
                broadcastDue = (lastBroadcast ?? now) + limits.broadcastInterval
            }
            if peers.states[index].announcements.isDue {
                announceDue = max(schedule.nextBatch ?? now, now)
            } else if !peers.states[index].announcements.isEmpty {
                schedule.scheduleTurn(now: now)
            }
        }
    }

    /// Responds to a request: at once, unless it begins with a large transaction.
    mutating func respond(
        to request: WaitingRequests.Request, _ peers: inout GossipPeers, _ pool: TransactionPool, _ out: inout Actions
    ) {
        let now = request.arrivedAt
        let first = request.hashes.first { pool.contains($0) && stem?.hides($0, from: request.peer) != true }
        let bytes = first.flatMap { pool[$0]?.pooled.size } ?? 0
        if bytes > EthLimits.maxBroadcastTransactionBytes, waiting.append(request) {
            serveWaiting(&peers, pool, &out, now: now)
        } else {
            serve(request, &peers, pool, &out, now: now)
        }
        flush(&peers, pool, &out, now: now)
    }

    private mutating func serveWaiting(
        _ peers: inout GossipPeers, _ pool: TransactionPool, _ out: inout Actions, now: Instant
    ) {
        while let request = waiting.popFirst(
            now: now, where: { [availableUploadBytes] in availableUploadBytes > 0 && !$0.yields(to: peers, now: now) })
        {
            serve(request, &peers, pool, &out, now: now)
        }
    }

    private mutating func serve(
        _ request: WaitingRequests.Request, _ peers: inout GossipPeers, _ pool: TransactionPool, _ out: inout Actions,
        now: Instant
    ) {
        guard let index = peers.index(of: request.peer) else { return }
        let list = response(to: request.hashes, of: index, &peers, pool, now: now)
        if availableUploadBytes < .max { availableUploadBytes = max(0, availableUploadBytes - list.payload.count) }
        out.append(.send(.pooledTransactions(requestID: request.id, list), to: [request.peer]))
    }

    /// Returns the response to a request, in its order, with up to 2 MiB. Transactions that aren't in the pool are left out.
    private func response(
        to hashes: [Hash32], of index: Int, _ peers: inout GossipPeers, _ pool: TransactionPool,
        now: Instant
    ) -> EncodedList<PooledTransaction> {
        let peer: Peer = peers.states[index].peer
        let version: EthVersion = EthVersion(of: peer)
        var (items, served): ([[UInt8]], [PoolEntry]) = ([], [])
        var bytes: Int = 0
        for hash in hashes {
            guard bytes < EthLimits.softResponseBytes else { break }
            guard stem?.hides(hash, from: peer) != true, let entry = pool[hash] else { continue }
            // Encoding copies the blobs, so it comes after the checks.
            let size = version.announcedSize(of: entry.pooled)
            // If the peer's allowance is used up, or its output queue is full, it gets a shorter response, but at least
            // one small transaction: an empty response would claim that we lack what we announced.
            let isFree: Bool = items.isEmpty && size <= EthLimits.maxBroadcastTransactionBytes
            guard isFree || bytes < availableUploadBytes else { break }
            guard peers.states[index].served.take(Double(size), now: now) || isFree else { break }
            let item = version.item(entry.pooled)
            items.append(item)
            served.append(entry)
            bytes += item.count
            peers.record(hash, at: index)
        }
        peers.states[index].announcements.recordFetches(served.count(where: \.isPushed))
        // A request at the limits implies further requests, which pushes would duplicate.
        if hashes.count < limits.hashesPerRequest, bytes + bytes / max(1, items.count) <= limits.bytesPerRequest {
            resumePushing(after: served, to: index, &peers, pool)
        }
        return EncodedList(encoded: items)
    }

    /// Returns the task that answers a request for cells. Unknown and repeated transactions are left out, and all of them
    /// are if the peer's allowance is used up.
    ///
    /// - Parameter pool: nil if the node serves no blobs.
    func task(
        _ id: UInt64, _ request: CellsRequest, of peer: inout GossipPeer, _ pool: TransactionPool?, now: Instant
    ) -> CellsTask {
        var seen: Set<Hash32> = []
        let visible = request.hashes.filter { seen.insert($0).inserted && stem?.hides($0, from: peer.peer) != true }
        let task: CellsTask = CellsTask(
            requestID: id, transactions: visible.compactMap { pool?[$0]?.pooled }, cells: request.cells)
        let isAllowed: Bool = peer.served.take(Double(min(task.bytes, EthLimits.softResponseBytes)), now: now)
        return isAllowed ? task : CellsTask(requestID: id, transactions: [], cells: request.cells)
    }

    /// Whether a peer is sent transactions now.
    ///
    /// - Parameter lag: the number of blocks by which this node may be behind the peer. One is usual while a block is imported.
    func isOpen(_ peer: borrowing GossipPeer, lag: UInt64 = 1, now: Instant) -> Bool {
        if !congested.isEmpty, congested.contains(peer.peer.connection) { return false }
        guard let since = peer.aheadSince, let head, peer.head?.isAhead(of: head, by: lag) ?? false else { return true }
        return !isSyncing && now - since >= Self.maxHold
    }

    /// Returns why a ready transaction isn't sent to all peers now; nil if it is.
    func delay(of entry: PoolEntry, _ peers: GossipPeers, now: Instant) -> String? {
        if peers.isEmpty { return "the node has no peers" }
        if !peers.states.contains(where: { isOpen($0, now: now) }) {
            return "not sent yet: the node is behind its peers, or they read too slowly"
        }
        if peers.states.allSatisfy({ $0.window?.withholds(entry) ?? false }) {
            return
                "not sent yet: earlier transactions must be mined first, or the pools of go-ethereum peers would overflow"
        }
        guard stem?.isWithheld(entry.hash) ?? false else { return nil }
        return "private: sent to outbound peers only for now (--private-transactions)"
    }

    /// Pushes the announced successors of transactions that a peer has just fetched. Otherwise a sender that keeps
    /// sending would always have an announced predecessor, and never return to the faster path.
    private func resumePushing(
        after served: [PoolEntry], to index: Int, _ peers: inout GossipPeers, _ pool: TransactionPool
    ) {
        var seen: Set<Address> = []
        for last in served.reversed() where seen.insert(last.sender).inserted {
            let next: ArraySlice<PoolEntry> = (pool.queue(of: last.sender)?.ready(from: last.nonce &+ 1) ?? [])
                .prefix(limits.hashesPerRequest)
                .prefix { $0.isPushed && peers.knowledge(of: $0.hash, at: index) == .announced }
            guard !next.isEmpty, choose(among: peers, for: last)[index] else { continue }
            for entry in next {
                peers.states[index].enqueue(.init(hash: entry.hash), inFull: true, limit: limits.queuePerPeer)
            }
        }
    }

    private mutating func advanceStem(_ peers: inout GossipPeers, _ pool: TransactionPool, now: Instant) {
        let open: [Bool] = peers.states.map { isOpen($0, now: now) }
        guard let (sent, released) = stem?.advance(peers, pool: pool, now: now, isOpen: { open[$0] }) else { return }
        for (entry, index) in sent {
            peers.states[index].enqueue(.init(hash: entry.hash), inFull: true, limit: limits.queuePerPeer)
        }
        enqueue(released, &peers, pool, now: now)
    }

    private static func isDue(_ moment: Instant?, after interval: Duration = .zero, now: Instant) -> Bool {
        moment.map { $0 + interval <= now } ?? true
    }

    private func extraPushes(of entry: PoolEntry) -> Int {
        load.isIdle && availableUploadBytes == .max ? Self.extraPushBytes / entry.transaction.size : 0
    }

    /// Returns, for each peer, whether the transaction is pushed to it.
    private func choose(among peers: GossipPeers, for entry: PoolEntry) -> [Bool] {
        var isDirect: [Bool] = Array(repeating: false, count: peers.states.count)
        let chosen = peers.nodes { choice.indices($0, topic: entry.sender.bytes, extra: extraPushes(of: entry)) }
        for index in chosen { isDirect[index] = true }
        return isDirect
    }

    private mutating func flushTransactions(
        _ peers: inout GossipPeers, _ pool: TransactionPool, _ out: inout Actions, now: Instant
    ) {
        var packets: PacketGrouping = PacketGrouping()
        var demoted: [Hash32] = []
        for index in peers.states.indices
        where !peers.states[index].transactions.isEmpty && isOpen(peers.states[index], now: now) {
            lastBroadcast = now
            for _ in 0..<limits.packetsPerBatch where !peers.states[index].transactions.isEmpty {
                let hashes = peers.states[index].nextTransactions(
                    &peers.knowledge, pool, mayPush: availableUploadBytes > 0, limit: limits.queuePerPeer,
                    demoted: &demoted, now: now)
                packets.add(hashes, to: peers.states[index].peer)
            }
        }
        // A transaction that couldn't be pushed to most of the chosen peers spreads by announcements, so none may wait.
        if packets.isAnyOutnumbered(by: demoted) {
            for index in peers.states.indices { peers.states[index].announcements.release() }
        }
        for (hashes, receivers) in packets.groups {
            let items: [[UInt8]] = hashes.compactMap { pool[$0]?.transaction.rlp }
            out.append(.send(.transactions(EncodedList(encoded: items)), to: receivers))
        }
    }

    private mutating func flushAnnouncements(
        _ peers: inout GossipPeers, _ pool: TransactionPool, _ out: inout Actions, now: Instant
    ) {
        var packets: PacketGrouping = PacketGrouping()
        var largest: Int = 0
        for index in peers.states.indices
        where peers.states[index].announcements.isDue && isOpen(peers.states[index], now: now) {
            let promptCount = peers.states[index].announcements.promptCount
            let peer: Peer = peers.states[index].peer
            for _ in 0..<limits.packetsPerBatch where !peers.states[index].announcements.isEmpty {
                let (hashes, areNew) = peers.states[index].nextAnnouncements(&peers.knowledge, pool)
                largest = max(largest, min(hashes.count, promptCount))
                // A short ID saves bytes only if the transaction will probably arrive without a request.
                let rest: [Hash32] = peers.shortIDs.announce(hashes, to: peer) {
                    areNew && pool[$0]?.isPushed == true
                }
                packets.add(rest, to: peer)
            }
        }
        schedule.recordBatch(promptCount: largest, now: now)
        for (hashes, receivers) in packets.groups { announce(hashes, to: receivers, pool, &out) }
    }

    /// Sends the `eth` announcement of those transactions that are still in the pool.
    func announce(_ hashes: [Hash32], to receivers: [Peer], _ pool: TransactionPool, _ out: inout Actions) {
        let transactions: [PooledTransaction] = hashes.compactMap { pool[$0]?.pooled }
        guard !transactions.isEmpty else { return }
        let hasBlobs: Bool = transactions.contains { $0.sidecar != nil }
        // The size of a blob transaction depends on the version.
        for withCells in hasBlobs ? [false, true] : [false] {
            let those: [Peer] = hasBlobs ? receivers.filter { EthVersion(of: $0).hasCells == withCells } : receivers
            guard let version = those.first.map({ EthVersion(of: $0) }) else { continue }
            let announcements: TransactionAnnouncements = TransactionAnnouncements(
                entries: transactions.map { .init($0, version: version) }, cells: hasBlobs ? .all : .none)
            out.append(.send(.newPooledTransactionHashes(announcements), to: those))
        }
    }
}

extension PoolEntry {
    /// Whether the transaction may be sent without a request.
    var isPushed: Bool { isPayable && transaction.isSmall }
}

extension Transaction {
    /// Whether its type and size allow a push.
    var isSmall: Bool { type != .blob && size <= EthLimits.maxBroadcastTransactionBytes }
}
