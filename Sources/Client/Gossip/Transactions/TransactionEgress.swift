import DequeModule
import StarlingBlocks
import StarlingDevP2P
import StarlingEthWire
import StarlingPrimitives
import StarlingRLP
import StarlingSansIO

/// The sending half of transaction gossip: it decides which peer gets which transaction, in what form, and when.
///
/// - A sender's transactions go in full to the square root of the peers, and as announcements to the others.
///   `AnnouncementSchedule` staggers most of these, unless the transaction spreads only by announcements.
/// - An idle node (`GossipLoad`) doesn't batch. With few peers it *hurries*: it pushes to the ones that probably lack the
///   transaction. With many, random pushes reach nearly all nodes as fast, and it adds a few for small transactions.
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

    let limits: TransactionGossipLimits
    let choice: PushChoice
    var schedule: AnnouncementSchedule
    /// Nil unless local transactions are private.
    var stem: TransactionStem?
    /// The number of bytes that may be sent now.
    var availableUploadBytes: Int = .max
    /// The peers that read more slowly than this node sends.
    var congested: Set<ConnectionID> = []
    /// The peers for which messages wait for the upload limits.
    var throttled: Set<ConnectionID> = []
    var link: Downlink = .init()
    var servesCells: Bool = false
    /// The node's own head; nil if the heads of peers don't matter.
    var head: ChainPosition?
    var isSyncing: Bool = false
    var load: GossipLoad = .init()
    /// When to serve waiting requests again.
    var serveDue: Instant?
    private var firstServed: Int = 0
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
            .earliest(stem?.deadline, pollDue, serveDue), broadcastDue,
            .earliest(announceDue, schedule.nextTurn))
    }

    mutating func deadlineReached(
        _ peers: inout GossipPeers, _ pool: TransactionPool, _ out: inout Actions, now: Instant
    ) {
        if let due = stem?.deadline, due <= now { advanceStem(&peers, pool, now: now) }
        if let due = serveDue, due <= now {
            serveDue = nil
            // Each peer is first in turn, because the upload budget may suffice for only one.
            firstServed += 1
            for offset in peers.states.indices {
                serveWaiting(of: (firstServed + offset) % peers.states.count, &peers, pool, &out, now: now)
            }
        }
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
        let isHurrying = hurries(peers) && availableUploadBytes == .max
        var direct: [Address: (extra: Int, isDirect: [Bool])] = [:]
        for hash in hashes {
            guard let entry = pool[hash] else { continue }
            let extra = extraPushes(of: entry)
            let known = direct[entry.sender].flatMap { $0.extra == extra ? $0.isDirect : nil }
            let isDirect =
                isHurrying
                ? peers.choosePushes(of: entry, choice, link, congested: congested)
                : known ?? choose(among: peers, for: entry)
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

    /// Whether a peer is sent transactions now.
    ///
    /// - Parameter lag: the number of blocks by which this node may be behind the peer. One is usual while a block is imported.
    func isOpen(_ peer: borrowing GossipPeer, lag: UInt64 = 1, now: Instant) -> Bool {
        if !congested.isEmpty, congested.contains(peer.peer.connection) { return false }
        // Its requests wait until the upload limits have released its earlier messages.
        if !throttled.isEmpty, throttled.contains(peer.peer.connection), peer.requests.first != nil { return false }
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
    func choose(among peers: GossipPeers, for entry: PoolEntry) -> [Bool] {
        var isDirect: [Bool] = Array(repeating: false, count: peers.states.count)
        let chosen = peers.nodes { choice.indices($0, topic: entry.sender.bytes, extra: extraPushes(of: entry)) }
        for index in chosen { isDirect[index] = true }
        return isDirect
    }

    /// Whether the node spends bytes to save time: it is idle, and has few peers, whose distances it knows.
    func hurries(_ peers: borrowing GossipPeers) -> Bool {
        load.isIdle && peers.states.count <= AnnouncementSchedule.maxSparsePeers && !link.roundTrips.isEmpty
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
                let entries = peers.states[index].nextTransactions(
                    &peers.knowledge, pool, mayPush: availableUploadBytes > 0, limit: limits.queuePerPeer,
                    demoted: &demoted, now: now)
                packets.add(entries, to: peers.states[index].peer)
            }
        }
        // A transaction that couldn't be pushed to most of the chosen peers spreads by announcements, so none may wait.
        if packets.isAnyOutnumbered(by: demoted) {
            for index in peers.states.indices { peers.states[index].announcements.release() }
        }
        for (entries, receivers) in packets.groups {
            out.append(.send(.transactions(EncodedList(encoded: entries.map(\.transaction.rlp))), to: receivers))
        }
    }

    private mutating func flushAnnouncements(
        _ peers: inout GossipPeers, _ pool: TransactionPool, _ out: inout Actions, now: Instant
    ) {
        var packets: PacketGrouping = PacketGrouping()
        var largest: Int = 0
        let isHurrying = hurries(peers)
        for index in peers.states.indices
        where peers.states[index].announcements.isDue && isOpen(peers.states[index], now: now) {
            let promptCount = peers.states[index].announcements.promptCount
            let peer: Peer = peers.states[index].peer
            for _ in 0..<limits.packetsPerBatch where !peers.states[index].announcements.isEmpty {
                let (entries, areNew) = peers.states[index].nextAnnouncements(&peers.knowledge, pool)
                largest = max(largest, min(entries.count, promptCount))
                // A short ID saves bytes only if the transaction will probably arrive without a request.
                let rest: [PoolEntry] = peers.shortIDs.announce(entries, to: peer) {
                    areNew && !isHurrying && $0.isPushed ? $0.hash : nil
                }
                packets.add(rest, to: peer)
            }
        }
        schedule.recordBatch(promptCount: largest, now: now)
        for (entries, receivers) in packets.groups { announce(entries, to: receivers, &out) }
    }

    /// Sends the `eth` announcement of transactions.
    func announce(_ entries: [PoolEntry], to receivers: [Peer], _ out: inout Actions) {
        guard !entries.isEmpty else { return }
        let hasBlobs: Bool = entries.contains { $0.pooled.sidecar != nil }
        // The size of a blob transaction depends on the version.
        for withCells in hasBlobs ? [false, true] : [false] {
            let those: [Peer] = hasBlobs ? receivers.filter { EthVersion(of: $0).hasCells == withCells } : receivers
            guard let version = those.first.map({ EthVersion(of: $0) }) else { continue }
            let announcements: TransactionAnnouncements = TransactionAnnouncements(
                entries: entries.map { .init($0.pooled, version: version) }, cells: hasBlobs ? .all : .none)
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
