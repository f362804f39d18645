public import Chain
public import Consensus
public import DevP2P
public import EthWire
public import Primitives
public import SansIO
public import Storage

/// Downloads the best chain that peers have.
///
/// It syncs from one peer at a time, the *sync peer*, chosen at random among those that claim a better chain. It finds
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
public struct BlockDownloader: Sendable {
    /// A pending request, with the session that it belongs to.
    enum Request: Sendable {
        case headers(session: UInt64, HeadersRequest)
        case bodies(session: UInt64, [(header: Header, hash: Hash32)])
    }

    /// What a running task is for.
    enum TaskContext: Sendable {
        case head
        case headers(HeadersRequest)
        case bodies([BlockID], from: Peer)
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
    var peers: [ConnectionID: DownloadPeer] = [:]
    /// The keys of `peers`, ascending.
    var order: [ConnectionID] = []
    /// The peers that don't announce new blocks.
    var polled: [ConnectionID] = []
    var requests: RequestTracker<Request>
    var session: DownloadSession?
    /// The blocks of the session. They are stored apart from it, so that copying the session doesn't copy the queue.
    var queue: BlockQueue
    /// The running tasks of the current session, and all checks of bodies.
    var tasks: [UInt64: TaskContext] = [:]
    /// The running import, which may outlive its session.
    var importing: Import?
    var pruning: Pruning = Pruning()
    /// How long a slow response from the sync peer may delay requests to other peers. It grows with each session that
    /// ends during such a response: either the peer trickles, and the next peer resets this, or the local link is slow,
    /// and switching peers only repeats the transfer.
    var transferAllowance: Duration = .zero
    var lastID: UInt64 = 0
    var outbox = Outbox<DownloadAction>()

    /// - Parameters:
    ///   - genesis: the hash of block 0, which all peers share.
    ///   - head: the head of the local chain.
    public init(genesis: Hash32, head: ChainHead, limits: DownloadLimits = .standard, random: NodeRandom) {
        self.limits = limits
        known = KnownHeads(genesis: genesis)
        local = head
        self.random = random
        known.insert(head.hash, now: Instant(unixSeconds: 0))
        queue = BlockQueue(limits)
        requests = RequestTracker(maxPerPeer: 4, maxCount: 4 * (limits.maxBodyRequests + 1))
    }

    /// The progress of the download; nil if there is none, or too little to report.
    ///
    /// It is reported once `graceGap` blocks of a peer were valid and more are to come. Headers alone prove nothing,
    /// and a peer that can't seal blocks must not be able to make this node believe that it is behind.
    public var progress: DownloadProgress? {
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

    /// The sync peer.
    public var followedPeer: Peer? { session?.syncPeer }

    /// Whether blocks are being downloaded or imported.
    package var isFetching: Bool { session?.hasQueuedBlocks ?? false }

    /// The number and size in bytes of the blocks in memory, queued or being imported.
    public var held: (blocks: Int, bytes: Int) {
        (queue.count + (importing?.count ?? 0), queue.bytes + queue.retained.bytes + (importing?.bytes ?? 0))
    }

    /// When to call `deadlineReached` next; nil for never.
    public var deadline: Instant? {
        var earliest = requests.deadline
        func note(_ deadline: Instant?) {
            if let deadline { earliest = min(earliest ?? deadline, deadline) }
        }
        note(nextStart)
        if let session {
            note(session.headersCheckAt)
            note(session.front.map { $0.since + limits.bodiesPatience })
            note(session.stall?.checkAt)
        }
        return earliest
    }

    /// Removes and returns the actions since the last call, in order.
    public mutating func takeActions() -> [DownloadAction] { outbox.drain() }

    // MARK: Events

    /// Adds a peer that has sent its Status.
    public mutating func peerJoined(_ peer: Peer, head: PeerHead, now: Instant) {
        guard peers[peer.connection] == nil else { return }
        nextProbe = nextProbe ?? now + limits.probeInterval
        var entry = DownloadPeer(peer, head: head, limits: limits, now: now)
        entry.isHeadKnown = isKnown(head)
        if session?.slowSince != nil { entry.bodiesPerRequest = 1 }
        peers[peer.connection] = entry
        let place = order.firstIndex { $0 > peer.connection } ?? order.endIndex
        order.insert(peer.connection, at: place)
        proceed(now)
    }

    /// Removes a peer that has disconnected. Its pending requests are reassigned.
    public mutating func peerLeft(_ peer: Peer, now: Instant) {
        guard peers.removeValue(forKey: peer.connection) != nil else { return }
        order.removeAll { $0 == peer.connection }
        polled.removeAll { $0 == peer.connection }
        for failed in requests.peerLeft(peer) { requeue(failed.pending.pending, now) }
        if session?.syncPeer == peer { stopHeaders(now) }
        proceed(now)
    }

    /// Records a new head of a peer, announced by any message.
    ///
    /// - Parameters:
    ///   - isWanted: whether to fetch the peer's branch even if it isn't better than the local one: the peer has sent
    ///     this block, and its parent is unknown here. Otherwise gossip gets some time first.
    ///   - isOnlyHash: whether the peer has sent only the hash, and nothing else will request the block. Then gossip
    ///     gets less time.
    public mutating func headChanged(
        of peer: Peer, to head: PeerHead, isWanted: Bool = false, isOnlyHash: Bool = false, now: Instant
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
        proceed(now)
    }

    /// Records a new local head, from gossip or sealing.
    public mutating func localHeadChanged(_ head: ChainHead, now: Instant) {
        setLocal(head, now)
        proceed(now)
    }

    /// Changes the number of the last block to download.
    public mutating func setLastBlock(_ number: UInt64, now: Instant) {
        limits.lastBlock = number
        proceed(now)
    }

    /// Handles a change of the system clock. Peers that sent future blocks may be retried at once.
    public mutating func clockSet(_ wall: WallClock, now: Instant) {
        self.wall = wall
        for id in order where peers[id]?.hasFutureBlock == true {
            peers[id]?.hasFutureBlock = false
            peers[id]?.notBefore = now
        }
        proceed(now)
    }

    /// Returns the request that a response belongs to. Any response that isn't empty is credited to the peer. It is
    /// validated later, and the penalty for an invalid one exceeds the credit.
    private mutating func answer(
        _ id: UInt64, from peer: Peer, bytes: Int, _ now: Instant
    ) -> RequestTable<Request>.Answer {
        switch requests.answer(id, from: peer, bytes: bytes, now: now) {
        case .expected(let request):
            if bytes > 0 {
                outbox.append(.credit(.usefulResponse, to: peer, bytes: bytes, latency: now - request.sentAt))
            }
            return .expected(request.pending)
        case .late: return .late
        case .unsolicited: return .unsolicited
        }
    }

    /// How well a peer has responded to requests for headers and bodies; nil before its first request.
    public func responses(of peer: Peer) -> ResponseRecord? { requests.record(of: peer) }

    /// Handles a BlockHeaders message.
    public mutating func headersReceived(
        _ headers: EncodedList<Header>, requestID: UInt64, from peer: Peer, now: Instant
    ) {
        switch answer(requestID, from: peer, bytes: headers.payload.count, now) {
        case .expected(.headers(let owner, let request)):
            guard owner == session?.id, session?.isAwaitingHeaders == true else { break }
            guard UInt64(headers.count) <= request.limit else {
                penalizeSyncPeer(.protocolBreach, now)
                break
            }
            run(.headers(headers, isReverse: request.isReverse), context: .headers(request))
        case .expected(let other):
            // A response of the wrong kind.
            requeue(other, now)
            peers[peer.connection]?.fetching = []
            exclude(peer, .protocolBreach)
        case .late: break
        case .unsolicited: outbox.append(.report(.unsolicitedResponse, by: peer))
        }
        proceed(now)
    }

    /// Handles a BlockBodies message.
    public mutating func bodiesReceived(
        _ bodies: EncodedList<BlockBody>, requestID: UInt64, from peer: Peer, now: Instant
    ) {
        switch answer(requestID, from: peer, bytes: bodies.payload.count, now) {
        case .expected(.bodies(_, let headers)):
            peers[peer.connection]?.fetching = []
            handleBodies(bodies, headers, from: peer, now)
        case .expected(let other):
            requeue(other, now)
            outbox.append(.report(.protocolBreach, by: peer))
        case .late: break
        case .unsolicited: outbox.append(.report(.unsolicitedResponse, by: peer))
        }
        proceed(now)
    }

    /// Handles the result of a `run` action.
    public mutating func taskCompleted(_ result: DownloadTaskResult, now: Instant) {
        guard let context = tasks.removeValue(forKey: result.id) else { return }
        switch (context, result.outcome) {
        case (.head, .found(let isKnown)): headChecked(isKnown, now)
        case (.headers(let request), .headers(let headers, let hashes, let known)):
            headersDecoded(headers, hashes, known: known, request: request, now)
        case (.bodies(let answered, let peer), .blocks(let blocks, let areAllValid)):
            bodiesChecked(blocks, areAllValid: areAllValid, answered, from: peer)
        case (.headers, .malformed): penalizeSyncPeer(.malformedMessage, now)
        case (.bodies(let answered, let peer), .malformed):
            queue.markMissing(queue.lacking(answered))
            exclude(peer, .malformedMessage)
        case (.head, _), (.headers, _), (.bodies, _): end(now, backOff: true)
        }
        proceed(now)
    }

    /// Handles the result of an `importBlocks` action.
    public mutating func importCompleted(_ id: UInt64, _ outcome: ImportOutcome, now: Instant) {
        guard let done = importing, done.id == id else { return }
        importing = nil
        if let head = outcome.newHead { setLocal(head, now) }
        if let failure = outcome.failure {
            importFailed(failure, isCurrent: session?.id == done.session, now)
        } else if session?.id == done.session {
            recordValidBlocks(done.count - outcome.knownCount)
            announceProgress()
        }
        proceed(now)
    }

    /// Extends the timeouts of responses that are still arriving (`HostContext.transfers`).
    mutating func extendTimeouts(_ transfers: [ConnectionID: Instant], now: Instant) {
        requests.extendTimeouts(transfers)
        guard transfers.keys.contains(where: { peers[$0].map { requests.count(of: $0.peer) > 0 } == true }) else {
            return
        }
        session?.awaitTransfers(transfers, allowance: transferAllowance, limits, now: now)
    }

    /// Handles timeouts. Call it when `deadline` is reached.
    public mutating func deadlineReached(now: Instant) {
        while let failed = requests.popTimedOut(now: now) { timedOut(failed, now) }
        reassignLateBodies(now)
        proceed(now)
    }
}
