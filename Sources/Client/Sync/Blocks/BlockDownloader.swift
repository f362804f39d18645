package import StarlingBlockImport
package import StarlingBlocks
package import StarlingDevP2P
package import StarlingEthWire
package import StarlingPrimitives
package import StarlingSansIO
package import StarlingStorage

/// Downloads the best chain that peers have.
///
/// It syncs from one peer at a time, the *sync peer*, chosen among those that claim a better chain. It finds
/// the common ancestor (`AncestorSearch`), requests that peer's headers in order, requests the bodies from all peers,
/// and hands complete blocks over for import. It repeats this until no peer has anything unknown. The same code handles
/// an initial sync, a branch, and a single block that gossip has missed.
///
///     idle -- better chains weren't delivered --> searching, with a peer that claims none
///     idle -- a peer claims a better chain --> checking -- head unknown --> searching -- ancestor --> fetching
///     checking -- head known --> idle      searching, fetching -- peer left, useless or dishonest --> idle
///     fetching -- everything imported, or a body that nobody sends --> idle
///
/// Sans-IO: requests, tasks for other threads and imports are `DownloadAction`s. Their results come back through the
/// methods below. Results of earlier sessions are dropped, except for bodies.
///
/// `DownloadLimits` bound the memory. Headers are only checked to be linked. The consensus engine validates them when
/// they are imported, a few at a time, so a dishonest peer can make this node fetch at most one queue of useless
/// blocks.
package struct BlockDownloader: Sendable {
    /// What a running task is for.
    enum TaskContext: Sendable {
        case head
        case headers(HeadersRequest)
        case bodies([BlockID], DownloadRequest, count: Int, bytes: Int)
    }

    /// A running import.
    struct Import: Sendable {
        let id: UInt64
        let session: UInt64
        let count: Int
        let bytes: Int
        var lastNumber: UInt64 = 0
    }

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
    var session: DownloadSession?
    /// The blocks of the session. They are stored apart from it, so that copying the session doesn't copy the queue.
    var queue: BlockQueue
    /// The running tasks of the current session, and all checks of bodies.
    var tasks: [UInt64: TaskContext] = [:]
    /// The running import, which may outlive its session.
    var importing: Import?
    var pruning: Pruning = Pruning()
    /// The peer to sync from next, because it may be faster than the last one.
    var successor: ConnectionID?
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
        queue = BlockQueue(limits)
    }

    /// The progress of the download; nil if there is none, or too little to report.
    ///
    /// It is reported once `graceGap` blocks of a peer were valid and more are to come. Headers alone prove nothing,
    /// and a peer that can't seal blocks must not be able to make this node believe that it is behind.
    package var progress: DownloadProgress? {
        guard let session, session.isAnnounced else { return nil }
        return DownloadProgress(current: local.number, target: max(session.target, local.number))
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
    package var isFetching: Bool { session?.hasQueuedBlocks ?? false }

    /// The number and size in bytes of the blocks in memory, queued or being imported.
    package var held: (blocks: Int, bytes: Int) {
        (queue.count + (importing?.count ?? 0), queue.bytes + queue.retained.bytes + (importing?.bytes ?? 0))
    }

    /// When to call `deadlineReached` next, besides the scheduler's deadline; nil for never.
    package var deadline: Instant? {
        var earliest: Instant?
        func note(_ deadline: Instant?) {
            if let deadline { earliest = min(earliest ?? deadline, deadline) }
        }
        note(nextStart)
        if let session {
            note(session.headersCheckAt)
            note(session.stall?.checkAt)
        }
        return earliest
    }

    /// Removes and returns the actions since the last call, in order.
    package mutating func takeActions() -> [DownloadAction] { outbox.drain() }

    // MARK: Events

    /// Adds a peer that has sent its Status.
    package mutating func peerJoined(_ peer: Peer, head: PeerHead, now: Instant, _ scheduler: inout DownloadScheduler) {
        guard peers[peer.connection] == nil else { return }
        nextProbe = nextProbe ?? now + limits.probeInterval
        scheduler.add(eth: peer)
        var entry = PeerClaim(peer: peer, head: head, notBefore: now)
        entry.isHeadKnown = isKnown(head)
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
        if session?.syncPeer == peer { stopHeaders(now, &scheduler) }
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
        if entry.head.hash != head.hash { entry.isHeadKnown = isKnown(head) }
        entry.head = head
        entry.isWanted = !entry.isHeadKnown && (entry.isWanted || isWanted)
        let isFarAhead = head.number.map { $0 > local.number && $0 - local.number > limits.graceGap } ?? false
        if hadNothing, !entry.isWanted, !isFarAhead {
            let grace = isOnlyHash ? limits.hashGrace : limits.announceGrace
            entry.notBefore = max(entry.notBefore, now + grace)
        }
        peers[peer.connection] = entry
        if let number = head.number, let current = session, current.syncPeer == peer {
            session?.target = max(current.target, number)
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
        guard owner == session?.id, session?.isAwaitingHeaders == true else { return }
        guard UInt64(headers.count) <= content.limit else { return penalizeSyncPeer(.protocolBreach, now, &scheduler) }
        run(.headers(headers, isReverse: content.isReverse), context: .headers(content))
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
        case (.head, .found(let isKnown)): headChecked(isKnown, now, &scheduler)
        case (.headers(let request), .headers(let headers, let hashes, let known)):
            headersDecoded(headers, hashes, known: known, request: request, now, &scheduler)
        case (.bodies(let answered, let request, let count, let bytes), .blocks(let blocks, let areAllValid)):
            let share = Double(count) / Double(request.size)
            bodiesChecked(
                blocks, answered, request, outcome: areAllValid ? .delivered(bytes: bytes, share: share) : nil,
                &scheduler)
        case (.headers, .malformed): penalizeSyncPeer(.malformedMessage, now, &scheduler)
        case (.bodies(let answered, let request, _, _), .malformed):
            queue.markMissing(queue.lacking(answered), of: request.id)
            reject(request, as: .malformedMessage, now, &scheduler)
        case (.head, _), (.headers, _), (.bodies, _): end(now, backOff: true, &scheduler)
        }
        proceed(now, &scheduler)
    }

    /// Handles the result of an `importBlocks` action.
    package mutating func importCompleted(
        _ id: UInt64, _ outcome: ImportOutcome, now: Instant, _ scheduler: inout DownloadScheduler
    ) {
        guard let done = importing, done.id == id else { return }
        importing = nil
        if let head = outcome.newHead { setLocal(head, now) }
        if let failure = outcome.failure {
            importFailed(failure, isCurrent: session?.id == done.session, now, &scheduler)
        } else if session?.id == done.session {
            recordValidBlocks(done.count - outcome.knownCount)
            announceProgress()
        }
        proceed(now, &scheduler)
    }

    /// Handles timeouts. Call it when `deadline` is reached.
    package mutating func deadlineReached(now: Instant, _ scheduler: inout DownloadScheduler) {
        scheduler.expire(now: now)
        proceed(now, &scheduler)
    }
}
