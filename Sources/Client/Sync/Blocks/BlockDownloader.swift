package import StarlingBlocks
package import StarlingDevP2P
package import StarlingEthWire
package import StarlingPrimitives
package import StarlingSansIO
package import StarlingStorage

/// Downloads the best chain that peers have.
///
/// A *session* follows the chain of one peer: it finds the common ancestor (`AncestorSearch`), requests that peer's headers in
/// order, and hands complete blocks over for import. The same code handles an initial sync, a branch, and a single block that
/// gossip has missed.
///
///     a peer claims a better chain --> checking -- head unknown --> searching -- ancestor --> fetching
///     better chains weren't delivered --> searching, with a peer that claims none
///     the session ends when: the head is known; the peer is useless or dishonest; everything is imported; nobody sends a body
///
/// Usually there is one session. If it imports too little, each other peer with a claim gets one too, with a few headers. The
/// session that has last extended the chain *leads*: it has most of the memory, and all peers serve its bodies. A session ends
/// when another one has had its headers first.
///
/// Sans-IO: requests, tasks for other threads and imports are `DownloadAction`s. Their results come back through the
/// methods below. Results of earlier sessions are dropped, except for bodies.
///
/// `DownloadLimits` bound the memory. Headers are only checked to be linked. The consensus engine validates them when
/// they are imported, a few at a time, so a dishonest peer can make this node fetch at most one queue of useless
/// blocks.
package struct BlockDownloader: Sendable {
    private(set) var limits: DownloadLimits
    var local: ChainHead
    var known: KnownHeads
    /// When a peer that claims no better chain may next be probed for one: only after the local head has been unchanged
    /// for a while. Nil until there are peers.
    var nextProbe: Instant?
    var random: NodeRandom
    /// The offset from the node's clock to Unix time, for checking block timestamps.
    package internal(set) var wall = WallClock()
    /// The chains that peers claim to have.
    var peers: [ConnectionID: PeerClaim] = [:]
    /// The keys of `peers`, ascending.
    var order: [ConnectionID] = []
    /// The peers that don't announce new blocks.
    var polled: [ConnectionID] = []
    /// By the connection of their peer, which may have left.
    var sessions: [ConnectionID: DownloadSession] = [:]
    /// The blocks of each session. They are stored apart from it, so that copying the session doesn't copy the queue.
    var queues: [ConnectionID: BlockQueue] = [:]
    /// The keys of `sessions`: the leading one, and then the others by their age.
    var ranking: [ConnectionID] = []
    var retained: RetainedBodies
    /// Whether `started` was emitted, and `finished` wasn't.
    var isAnnounced: Bool = false
    /// The time of the last import, if it has left many headers queued.
    var ampleSince: Instant?
    /// When the next session besides the leading one may start.
    var nextRivalAt: Instant = .init(nanoseconds: .min)
    var tasks: [UInt64: DownloadTaskContext] = [:]
    var importing: RunningImport?
    var pruning: BodyPruning = .init()
    var lastID: UInt64 = 0
    var outbox = Outbox<DownloadAction>()

    /// - Parameters:
    ///   - genesis: the hash of block 0, which all peers share.
    ///   - head: the head of the local chain.
    package init(genesis: Hash32, head: ChainHead, limits: DownloadLimits = .standard, random: NodeRandom) {
        self.limits = limits
        known = KnownHeads(genesis: genesis)
        local = head
        self.random = random
        known.insert(head.hash, now: Instant(unixSeconds: 0))
        retained = RetainedBodies(maxBytes: limits.maxQueuedBytes / 4)
    }

    var lead: ConnectionID? { ranking.first }

    /// The progress of the download; nil if there is none, or too little to report.
    ///
    /// It is reported once `graceGap` blocks of a peer were valid and more are to come. Headers alone prove nothing,
    /// and a peer that can't seal blocks must not be able to make this node believe that it is behind.
    package var progress: DownloadProgress? {
        guard isAnnounced, let lead, let target = sessions[lead]?.target else { return nil }
        return DownloadProgress(current: local.number, target: max(target, local.number))
    }

    /// The progress towards the heads claimed by peers that have sent valid blocks; nil if they have delivered all or
    /// nearly all that they announced.
    ///
    /// The target is unverified. It shows the operator that a peer is slow to deliver its chain.
    package var claimedProgress: DownloadProgress? {
        let claims = peers.values.filter { $0.validBlocks > 0 && !$0.isHeadKnown }.compactMap(\.head.number)
        guard let target = claims.max(), target > local.number, target - local.number >= limits.graceGap else {
            return nil
        }
        return DownloadProgress(current: local.number, target: target)
    }

    /// Whether blocks are being downloaded or imported.
    package var isFetching: Bool { sessions.values.contains(where: \.hasQueuedBlocks) }

    /// The number and size in bytes of the blocks in memory, queued or being imported.
    package var held: (blocks: Int, bytes: Int) {
        queues.values.reduce((importing?.count ?? 0, retained.bytes + (importing?.bytes ?? 0))) {
            ($0.0 + $1.count, $0.1 + $1.bytes)
        }
    }

    /// When to call `deadlineReached` next, besides the scheduler's deadline; nil for never.
    package var deadline: Instant? { nextStart }

    /// Removes and returns the actions since the last call, in order.
    package mutating func takeActions() -> [DownloadAction] { outbox.drain() }

    // MARK: Events

    /// Adds a peer that has sent its Status.
    package mutating func peerJoined(_ peer: Peer, head: PeerHead, now: Instant, _ scheduler: inout DownloadScheduler) {
        guard peers[peer.connection] == nil else { return }
        nextProbe = nextProbe ?? now + limits.probeInterval
        scheduler.add(eth: peer)
        var entry = PeerClaim(peer: peer, head: head, notBefore: now)
        entry.isHeadKnown = known.contains(head.hash)
        peers[peer.connection] = entry
        let place = order.firstIndex { $0 > peer.connection } ?? order.endIndex
        order.insert(peer.connection, at: place)
        proceed(now, &scheduler)
    }

    /// Removes a peer that has disconnected. Its pending requests are reassigned.
    package mutating func peerLeft(_ peer: Peer, now: Instant, _ scheduler: inout DownloadScheduler) {
        guard peers.removeValue(forKey: peer.connection) != nil else { return }
        order.removeAll { $0 == peer.connection }
        polled.removeAll { $0 == peer.connection }
        scheduler.remove(peer)
        stopHeaders(of: peer.connection, now, &scheduler)
        proceed(now, &scheduler)
    }

    /// Records a new head of a peer, announced by any message.
    ///
    /// - Parameters:
    ///   - isWanted: whether to fetch the peer's branch even if it isn't better than the local one: the peer has sent
    ///     this block, and its parent is unknown here. Otherwise gossip gets some time first.
    ///   - isOnlyHash: whether the peer has sent only the hash, and nothing else will request the block. Then gossip
    ///     gets less time.
    package mutating func headChanged(
        of peer: Peer, to head: PeerHead, isWanted: Bool = false, isOnlyHash: Bool = false, now: Instant,
        _ scheduler: inout DownloadScheduler
    ) {
        guard var entry = peers[peer.connection] else { return }
        let hadNothing = entry.isHeadKnown
        if entry.head.hash != head.hash { entry.isHeadKnown = known.contains(head.hash) }
        if entry.isHeadKnown { entry.dueAt = nil }
        entry.head = head
        entry.isWanted = !entry.isHeadKnown && (entry.isWanted || isWanted)
        let isFarAhead = head.number.map { $0 > local.number && $0 - local.number > limits.graceGap } ?? false
        if hadNothing, !entry.isWanted, !isFarAhead {
            let grace = isOnlyHash ? limits.hashGrace : limits.announceGrace
            entry.notBefore = max(entry.notBefore, now + grace)
        }
        peers[peer.connection] = entry
        if let number = head.number, let target = sessions[peer.connection]?.target {
            sessions[peer.connection]?.target = max(target, number)
        }
        proceed(now, &scheduler)
    }

    /// Records a new local head, from gossip or sealing.
    package mutating func localHeadChanged(_ head: ChainHead, now: Instant, _ scheduler: inout DownloadScheduler) {
        setLocal(head, now)
        proceed(now, &scheduler)
    }

    /// Changes the number of the last block to download.
    package mutating func setLastBlock(_ number: UInt64, now: Instant, _ scheduler: inout DownloadScheduler) {
        limits.lastBlock = number
        proceed(now, &scheduler)
    }

    /// Handles a change of the system clock. Peers that sent future blocks may be retried at once.
    package mutating func clockSet(_ wall: WallClock, now: Instant, _ scheduler: inout DownloadScheduler) {
        self.wall = wall
        for id in order where peers[id]?.hasFutureBlock == true {
            peers[id]?.hasFutureBlock = false
            peers[id]?.notBefore = now
        }
        proceed(now, &scheduler)
    }

    /// Returns the request that a response answers, if it is of this kind. Any response that isn't empty is credited to the
    /// peer. It is validated later, and the penalty for an invalid one exceeds the credit.
    private mutating func accept(
        _ id: UInt64, of kind: DownloadKind, from peer: Peer, bytes: Int, _ now: Instant,
        _ scheduler: inout DownloadScheduler
    ) -> DownloadRequest? {
        guard let request = accept(id, from: peer, bytes: bytes, now, &scheduler) else { return nil }
        guard request.kind == kind else {
            reject(request, as: .protocolBreach, now, &scheduler)
            return nil
        }
        if bytes > 0 { outbox.append(.credit(.usefulResponse, to: peer, bytes: bytes, latency: request.latency)) }
        return request
    }

    /// Handles a BlockHeaders message.
    package mutating func headersReceived(
        _ headers: EncodedList<Header>, requestID: UInt64, from peer: Peer, now: Instant,
        _ scheduler: inout DownloadScheduler
    ) {
        defer { proceed(now, &scheduler) }
        let bytes = headers.payload.count
        guard let request = accept(requestID, of: .headers, from: peer, bytes: bytes, now, &scheduler),
            case .headers(let content, let owner) = request.content
        else { return }
        scheduler.finish(request, .delivered(bytes: bytes, share: 1))
        // Headers are only one peer's claim, so they are of no use in a session with another.
        let id = peer.connection
        guard owner == sessions[id]?.id, sessions[id]?.isAwaitingHeaders == true else { return }
        guard UInt64(headers.count) <= content.limit else { return penalize(id, for: .protocolBreach, now, &scheduler) }
        run(.headers(headers, isReverse: content.isReverse), context: .headers(content, id, session: owner))
    }

    /// Handles a BlockBodies message.
    package mutating func bodiesReceived(
        _ bodies: EncodedList<BlockBody>, requestID: UInt64, from peer: Peer, now: Instant,
        _ scheduler: inout DownloadScheduler
    ) {
        if let request = accept(requestID, of: .blocks, from: peer, bytes: bodies.payload.count, now, &scheduler) {
            handleBodies(bodies, request, now, &scheduler)
        }
        proceed(now, &scheduler)
    }

    /// Handles the result of a `run` action.
    package mutating func taskCompleted(
        _ result: DownloadTaskResult, now: Instant, _ scheduler: inout DownloadScheduler
    ) {
        guard let context = tasks.removeValue(forKey: result.id) else { return }
        switch (context, result.outcome) {
        case (.head(let id, let session), _) where sessions[id]?.id != session,
            (.headers(_, let id, let session), _) where sessions[id]?.id != session:
            break
        case (.head(let id, _), .found(let isKnown)): headChecked(isKnown, of: id, now, &scheduler)
        case (.headers(let request, let id, _), .headers(let headers, let hashes, let known)):
            headersDecoded(headers, hashes, known: known, request: request, from: id, now, &scheduler)
        case (.bodies(let answered, let request, let count, let bytes), .blocks(let blocks, let areAllValid)):
            let outcome: DownloadOutcome = .delivered(bytes: bytes, share: Double(count) / Double(request.size))
            bodiesChecked(blocks, answered, request, outcome: areAllValid ? outcome : nil, now, &scheduler)
        case (.headers(_, let id, _), .malformed): penalize(id, for: .malformedMessage, now, &scheduler)
        case (.bodies(_, let request, _, _), .malformed): reject(request, as: .malformedMessage, now, &scheduler)
        case (.head(let id, _), _), (.headers(_, let id, _), _): end(id, now, backOff: true, &scheduler)
        case (.bodies(_, let request, _, _), _): reopen(request, now, &scheduler)
        }
        proceed(now, &scheduler)
    }

    /// Handles timeouts. Call it when `deadline` is reached.
    package mutating func deadlineReached(now: Instant, _ scheduler: inout DownloadScheduler) {
        scheduler.expire(now: now)
        proceed(now, &scheduler)
    }
}
