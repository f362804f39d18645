import StarlingBlocks
import StarlingDevP2P
import StarlingPrimitives
import StarlingSansIO
import StarlingStorage

// Selects the sync peer, and starts and ends sessions.
extension BlockDownloader {
    /// Starts everything that can be done now.
    mutating func proceed(_ now: Instant, _ scheduler: inout DownloadScheduler) {
        releaseEnded(.headers, now, &scheduler)
        releaseEnded(.blocks, now, &scheduler)
        if session != nil {
            switchPeerIfHeadersAreLate(now, &scheduler)
            requestHeaders(now, &scheduler)
            if queue.isEmpty {
                scheduler.setIdle(.blocks)
            } else {
                assign(.blocks, preferring: session?.syncPeer.connection, now, &scheduler)
            }
            importReady()
            session?.trackFirstBlock(of: queue, patience: limits.stallPatience, now: now)
            switchPeerIfStalled(now, &scheduler)
            finishIfDone(now, &scheduler)
        }
        if session == nil { start(now, &scheduler) }
    }

    /// When the next session may start; nil if that doesn't depend on the time.
    var nextStart: Instant? {
        guard session == nil, importing == nil, local.number < limits.lastBlock else { return nil }
        var earliest = nextProbeStart
        for peer in peers.values.claimants where peer.claimedLead(over: local, slack: limits.behindSlack) != nil {
            earliest = min(earliest ?? peer.notBefore, peer.notBefore)
        }
        return earliest
    }

    /// When a peer that claims no better chain may be probed; nil if no probe is scheduled.
    private var nextProbeStart: Instant? {
        nextProbe.flatMap { next in probeCandidates.map { max($0.notBefore, next) }.min() }
    }

    /// Whether a peer claims a better chain, but has failed to deliver it.
    package var isInDoubt: Bool {
        peers.values.claimants.contains { entry in
            entry.failures > 0
                && (entry.claimedLead(over: local, slack: limits.behindSlack).map { $0 > .zero } ?? false)
        }
    }

    /// The peers that claim no better chain, but may have one by now: those that don't announce blocks, unless they are
    /// far behind, and, while `isInDoubt`, all that are past genesis.
    private var probeCandidates: [PeerClaim] {
        let isInDoubt: Bool = isInDoubt
        return (isInDoubt ? order : polled).compactMap { peers[$0] }.filter { entry in
            if entry.claimedLead(over: local, slack: limits.behindSlack).map({ $0 > .zero }) ?? false { return false }
            if isInDoubt, entry.head.hash != known.genesis.hash { return true }
            return polled.contains(entry.peer.connection) && entry.isNear(local)
        }
    }

    func isKnown(_ head: PeerHead) -> Bool { known.contains(head.hash) }

    mutating func setLocal(_ head: ChainHead, _ now: Instant) {
        known.insert(head.hash, now: now)
        if head.hash != local.hash { nextProbe = now + limits.probeInterval }
        if head.hash != local.hash { pruning.block = nil }
        local = head
        queue.retained.removeAll(upTo: head.number)
        for id in order where peers[id]?.head.hash == head.hash { markHeadKnown(id) }
    }

    private mutating func markHeadKnown(_ id: ConnectionID) {
        peers[id]?.isHeadKnown = true
        peers[id]?.isWanted = false
        peers[id]?.emptySessions = 0
    }

    /// Starts a session: a probe if one is due (`DownloadLimits.probeInterval`), or else with the fastest or a random
    /// peer, preferring those that claim a better chain or have sent an unknown block. The best claim doesn't win: claims are free, and
    /// malicious peers with ever higher claims and late responses could stall a node indefinitely (Gethlighting, Heo et
    /// al., NDSS 2023). If the chosen peer is itself behind, the next session starts once its chain is imported.
    private mutating func start(_ now: Instant, _ scheduler: inout DownloadScheduler) {
        guard importing == nil, local.number < limits.lastBlock else { return }
        if let peer = probe(now) {
            nextProbe = now + limits.probeInterval
            let head = PeerHead(hash: local.hash, number: local.number)
            var narrow = limits
            narrow.overlap = limits.probeOverlap
            let search = AncestorSearch(genesis: known.genesis, top: local.number, limits: narrow)
            session = DownloadSession(id: nextID(), syncPeer: peer, head: head, local: local, isProbe: true, now: now)
            session?.phase = .searching(search)
            sendHeadersRequest(search.probe.request, now, &scheduler)
            return
        }
        let candidates = peers.values.candidates(over: local, limits, now: now)
        guard !candidates.isEmpty else { return }
        let chosen = successor.take().flatMap { next in candidates.first { $0.connection == next } }
        let proven = fastest(candidates.filter { peers[$0.connection]?.failures == 0 }, above: 0, now, scheduler)
        let syncPeer = chosen ?? proven ?? candidates[Int(random.next() % UInt64(candidates.count))]
        guard let head = peers[syncPeer.connection]?.head else { return }
        session = DownloadSession(id: nextID(), syncPeer: syncPeer, head: head, local: local, now: now)
        run(.find(head.hash), context: .head)
    }

    /// Returns a random peer that claims no better chain, if a probe is due.
    private mutating func probe(_ now: Instant) -> Peer? {
        guard let nextProbe, nextProbe <= now else { return nil }
        let others: [PeerClaim] = probeCandidates.filter { $0.notBefore <= now }
        guard !others.isEmpty else { return nil }
        return others[Int(random.next() % UInt64(others.count))].peer
    }

    /// Switches to another candidate, if there is one, when the sync peer's headers are late. The request stays valid
    /// until its timeout.
    private mutating func switchPeerIfHeadersAreLate(_ now: Instant, _ scheduler: inout DownloadScheduler) {
        guard let current = session, current.isAwaitingHeaders else { return }
        let waited = now - current.requestedAt
        guard waited >= limits.headersPatience else { return }
        let peer = current.syncPeer
        let end = scheduler.transferEnd(of: peer.connection, since: current.requestedAt, copies: 0, now: now)
        if let end, end > now {
            session?.headersCheckAt = end
            return
        }
        let patience = limits.patience(limits.headersPatience, upTo: limits.headersTimeout, failures: syncPeerFailures)
        session?.headersCheckAt = waited < patience ? current.requestedAt + patience : nil
        let isDelivering = end != nil || headerRate(of: peer, now, scheduler) > 0
        guard maySwitchPeer(after: waited, patience: patience, now) else { return }
        successor = fasterPeer(than: peer, now, &scheduler)
        guard successor != nil || !isDelivering else { return }
        // A peer that is only slow may well be the best one after all.
        stopHeaders(now, backOff: !isDelivering, &scheduler)
    }

    /// Switches to another candidate, if there is one, when the queue waits for a body that no peer
    /// delivers. The sync peer may have forged the header, and each peer asked for the body may use its full timeout. Meanwhile
    /// gossiped blocks don't connect to the head, and nothing else would fetch the gap. The peer isn't penalized,
    /// because the link may be slow.
    private mutating func switchPeerIfStalled(_ now: Instant, _ scheduler: inout DownloadScheduler) {
        guard let current = session, let stall = current.stall else { return }
        let waited = now - stall.since
        guard waited >= limits.stallPatience else { return }
        let requests = scheduler.pending.filter { $0.blocks.contains { $0.number == stall.number } }
        let ends = requests.compactMap { scheduler.transferEnd(of: $0, now: now) }
        // The body is arriving. If that takes too long, the peer that takes over gets its turn too.
        if let end = ends.max(), end > now {
            session?.stall = (stall.number, end, end + limits.stallPatience)
            return
        }
        let patience = limits.patience(limits.stallPatience, upTo: limits.bodiesTimeout, failures: syncPeerFailures)
        session?.stall?.checkAt = waited < patience ? stall.since + patience : nil
        if maySwitchPeer(after: waited, patience: patience, now) { end(now, backOff: true, &scheduler) }
    }

    private var syncPeerFailures: Int { (session?.syncPeer).flatMap { peers[$0.connection]?.failures } ?? 0 }

    /// Returns a candidate that has sent headers twice as fast as the sync peer, or else a random one that is untried.
    mutating func fasterPeer(than syncPeer: Peer, _ now: Instant, _ scheduler: inout DownloadScheduler) -> ConnectionID?
    {
        let others = peers.values.candidates(over: local, limits, now: now).filter { $0 != syncPeer }
        if let faster = fastest(others, above: 2 * headerRate(of: syncPeer, now, scheduler), now, scheduler) {
            return faster.connection
        }
        let untried = others.filter { scheduler.peers[$0.connection]?[.headers].isUntried == true }
        return untried.randomElement(using: &random)?.connection
    }

    private func fastest(_ candidates: [Peer], above rate: Double, _ now: Instant, _ scheduler: DownloadScheduler)
        -> Peer?
    {
        candidates.filter { headerRate(of: $0, now, scheduler) > rate }.max {
            headerRate(of: $0, now, scheduler) < headerRate(of: $1, now, scheduler)
        }
    }

    private func headerRate(of peer: Peer, _ now: Instant, _ scheduler: DownloadScheduler) -> Double {
        scheduler.peers[peer.connection]?[.headers].rate(now: now) ?? 0
    }

    /// Whether another peer can become the sync peer: any candidate once `patience` has elapsed; before that, only one
    /// with fewer failures.
    private func maySwitchPeer(after waited: Duration, patience: Duration, _ now: Instant) -> Bool {
        peers.values.candidates(over: local, limits, now: now).contains { peer in
            let failures = peers[peer.connection]?.failures ?? 0
            return peer != session?.syncPeer && (waited >= patience || failures < syncPeerFailures)
        }
    }

    /// Handles the result of looking up the sync peer's head in the store.
    mutating func headChecked(_ isKnown: Bool, _ now: Instant, _ scheduler: inout DownloadScheduler) {
        guard let current = session, let entry = peers[current.syncPeer.connection] else {
            end(now, backOff: false, &scheduler)
            return
        }
        guard !isKnown else {
            markHeadKnown(current.syncPeer.connection)
            end(now, backOff: false, &scheduler)
            return
        }
        let top = min(local.number, entry.head.number ?? local.number)
        let search = AncestorSearch(genesis: known.genesis, top: top, limits: limits)
        session?.phase = .searching(search)
        sendHeadersRequest(search.probe.request, now, &scheduler)
    }

    /// Stops requesting headers from the sync peer for a while. The queued blocks of its chain are still completed.
    mutating func stopHeaders(_ now: Instant, backOff: Bool = true, _ scheduler: inout DownloadScheduler) {
        guard let current = session else { return }
        if backOff { peers[current.syncPeer.connection]?.fail(limits, now: now) }
        session?.isAwaitingHeaders = false
        session?.headersCheckAt = nil
        switch current.phase {
        case .checking, .searching, .tracing: end(now, backOff: false, &scheduler)
        case .fetching: session?.isExhausted = true
        }
    }

    /// Reports an offence of the sync peer, and ends the session.
    mutating func penalizeSyncPeer(_ offence: Offence, _ now: Instant, _ scheduler: inout DownloadScheduler) {
        guard let current = session else { return }
        let rule = offence == .malformedMessage ? nil : "the headers aren't the requested ones, or aren't linked"
        outbox.append(.report(offence.detailed(rule, in: "BlockHeaders"), by: current.syncPeer))
        stopHeaders(now, &scheduler)
    }

    /// Drops the session. Pending responses will be ignored.
    mutating func end(_ now: Instant, backOff: Bool, _ scheduler: inout DownloadScheduler) {
        guard let ended = session else { return }
        session = nil
        queue.clear(limits)
        tasks = tasks.filter { if case .bodies = $0.value { true } else { false } }
        // The headers may have been forged, so the peers that lacked their bodies aren't at fault.
        scheduler.resume(.blocks)
        scheduler.setIdle(.blocks)
        if backOff { peers[ended.syncPeer.connection]?.fail(limits, now: now) }
        if ended.isAnnounced { outbox.append(.finished(number: local.number)) }
    }

    private mutating func finishIfDone(_ now: Instant, _ scheduler: inout DownloadScheduler) {
        guard let current = session, case .fetching = current.phase, importing == nil else { return }
        if queue.isEmpty, current.isExhausted, !current.isAwaitingHeaders {
            current.hasQueuedBlocks && !current.isBranch ? succeed(now, &scheduler) : endEmptySession(now, &scheduler)
        } else if queue.isFirstMissing, queue.inFlightCount == 0,
            !scheduler.pending.contains(where: { $0.kind == .blocks })
        {
            // No peer has the body, not even the one that sent the header. It may have pruned old ones.
            if scheduler.peers[current.syncPeer.connection]?[.blocks].pause?.reason == .empty {
                outbox.append(.report(.uselessResponse, by: current.syncPeer))
            }
            pruning.block = queue.firstNumber
            end(now, backOff: true, &scheduler)
        }
    }

    /// Ends a session after importing all blocks whose headers the peer has sent.
    private mutating func succeed(_ now: Instant, _ scheduler: inout DownloadScheduler) {
        guard let current = session else { return }
        let id = current.syncPeer.connection
        pruning = Pruning()
        if let entry = peers[id], entry.notBefore <= now {
            peers[id]?.failures = 0
            peers[id]?.emptySessions = 0
            if entry.head.hash == current.deliveredHead {
                markHeadKnown(id)
                queue = BlockQueue(limits)
            } else {
                // It has announced more than it has delivered. Other peers come first now, so that a peer can't hold up
                // the download by trickling its chain.
                peers[id]?.notBefore = now + limits.announceGrace
            }
        }
        end(now, backOff: false, &scheduler)
    }

    /// Ends a session in which the peer delivered nothing that leads to its announced head. The first time, gossip may
    /// have been faster or the peer's head may have moved. The second time in a row, the peer is reported for a useless
    /// response.
    private mutating func endEmptySession(_ now: Instant, _ scheduler: inout DownloadScheduler) {
        guard let current = session else { return }
        guard !current.isProbe else { return end(now, backOff: false, &scheduler) }
        let syncPeer = current.syncPeer
        let runs = (peers[syncPeer.connection]?.emptySessions ?? 0) + 1
        peers[syncPeer.connection]?.emptySessions = runs
        if runs > 1 {
            outbox.append(.report(.uselessResponse, by: syncPeer))
            end(now, backOff: true, &scheduler)
        } else {
            peers[syncPeer.connection]?.notBefore = now + limits.announceGrace
            end(now, backOff: false, &scheduler)
        }
    }

    mutating func nextID() -> UInt64 {
        lastID += 1
        return lastID
    }

    mutating func run(_ work: DownloadTask.Work, context: TaskContext) {
        let id = nextID()
        tasks[id] = context
        outbox.append(.run(DownloadTask(id: id, work: work)))
    }
}
