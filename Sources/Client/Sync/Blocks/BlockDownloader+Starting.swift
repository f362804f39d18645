import StarlingBlocks
import StarlingDevP2P
import StarlingPrimitives
import StarlingSansIO
import StarlingStorage

// Decides when a peer gets a session. No session can delay another peer's, except by delivering valid blocks.
extension BlockDownloader {
    /// The time between two further sessions while the link is contended, because their headers compete with the bodies.
    private static let contendedInterval: Duration = .seconds(2)
    /// With this many blocks queued after an import, more headers wouldn't help.
    private static let ampleHeaders: Int = 64

    /// When the next session may start; nil if that doesn't depend on the time.
    var nextStart: Instant? {
        guard importing == nil, local.number < limits.lastBlock else { return nil }
        let probe = nextProbe.flatMap { next in probeCandidates.map { max($0.notBefore, next) }.min() }
        let claim = waitingClaims.map { claim in
            guard !ranking.isEmpty, let due = claim.dueAt else { return claim.notBefore }
            return max(claim.notBefore, due, nextRivalAt)
        }
        return .earliest(probe, claim.min())
    }

    /// Whether a peer claims a better chain, but has failed to deliver it.
    package var isInDoubt: Bool { peers.values.claimants.contains { $0.failures > 0 && $0.isAhead(of: local) } }

    /// The peers without a session whose chains are worth fetching, in any order.
    private var waitingClaims: [PeerClaim] {
        peers.values.claimants.filter {
            sessions[$0.peer.connection] == nil && $0.claimedLead(over: local, slack: limits.behindSlack) != nil
        }
    }

    /// The peers that claim no better chain, but may have one by now: those that don't announce blocks, unless they are
    /// far behind, and, while `isInDoubt`, all that are past genesis. One is probed at a time.
    private var probeCandidates: [PeerClaim] {
        guard !sessions.values.contains(where: \.isProbe) else { return [] }
        let isInDoubt: Bool = isInDoubt
        return (isInDoubt ? order : polled).compactMap { sessions[$0] == nil ? peers[$0] : nil }.filter { claim in
            guard !claim.isAhead(of: local) else { return false }
            if isInDoubt, claim.head.hash != known.genesis.hash { return true }
            return polled.contains(claim.peer.connection) && claim.isNear(local)
        }
    }

    /// Starts a probe if one is due (`DownloadLimits.probeInterval`), a first session if there is none, and one for each peer whose
    /// `PeerClaim.dueAt` has come.
    mutating func startSessions(_ now: Instant, _ scheduler: inout DownloadScheduler) {
        guard importing == nil, local.number < limits.lastBlock else { return }
        if nextProbe ?? .distantFuture <= now,
            let claim = probeCandidates.filter({ $0.notBefore <= now }).randomElement(using: &random)
        {
            nextProbe = now + limits.probeInterval
            begin(with: claim.peer, target: local.number, isProbe: true)
            search(below: local.number, overlap: limits.probeOverlap, with: claim.peer.connection, now, &scheduler)
        }
        let ready = waitingClaims.filter { $0.notBefore <= now }
            .sorted { ($0.dueAt ?? now, $0.peer.connection) < ($1.dueAt ?? now, $1.peer.connection) }
        if ranking.isEmpty, let claim = ready.firstSource(over: local, scheduler, using: &random, now: now) {
            follow(claim, now)
        }
        for claim in ready where sessions[claim.peer.connection] == nil {
            if claim.dueAt == nil { peers[claim.peer.connection]?.dueAt = now + limits.rivalDelay }
            guard claim.dueAt ?? .distantFuture <= now, nextRivalAt <= now else { continue }
            if scheduler.link.isContended(now: now) { nextRivalAt = now + claim.peer.scaled(Self.contendedInterval) }
            follow(claim, now)
        }
    }

    private mutating func follow(_ claim: PeerClaim, _ now: Instant) {
        let session = begin(with: claim.peer, target: claim.head.number ?? local.number)
        peers[claim.peer.connection]?.dueAt = now
        run(.find(claim.head.hash), context: .head(claim.peer.connection, session: session))
    }

    /// Adds a session, and returns its ID.
    @discardableResult
    mutating func begin(with peer: Peer, target: UInt64, isProbe: Bool = false) -> UInt64 {
        let id = nextID()
        sessions[peer.connection] = DownloadSession(
            id: id, peer: peer, isProbe: isProbe, local: local.id, target: target)
        queues[peer.connection] = BlockQueue(minBodyEstimate: limits.minBodyEstimate)
        ranking.append(peer.connection)
        return id
    }

    /// Lets the other peers wait after an import of new blocks: for the time in which more headers wouldn't have helped, and half as
    /// long again as they would have needed for its headers.
    mutating func postponeRivals(after done: RunningImport, count: Int, _ now: Instant, _ scheduler: DownloadScheduler)
    {
        let busy = now - (ampleSince ?? done.startedAt)
        ampleSince = queues[done.source]?.count ?? 0 >= Self.ampleHeaders ? now : nil
        for id in order {
            guard let due = peers[id]?.dueAt else { continue }
            let perHeader = (scheduler.peers[id]?[.headers].expectedTime ?? .zero) / limits.maxHeadersPerRequest
            peers[id]?.dueAt = min(now + limits.rivalDelay, due + busy + perHeader * count * 1.5)
        }
    }
}
