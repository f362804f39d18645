import StarlingBlocks
import StarlingDevP2P
import StarlingPrimitives
import StarlingSansIO
import StarlingStorage

// Advances sessions, and ends them.
extension BlockDownloader {
    /// Starts everything that can be done now.
    mutating func proceed(_ now: Instant, _ scheduler: inout DownloadScheduler) {
        releaseEnded(.headers, now, &scheduler)
        releaseEnded(.blocks, now, &scheduler)
        if !ranking.isEmpty {
            for id in ranking { requestHeaders(of: id, now, &scheduler) }
            requestBodies(now, &scheduler)
            // No session starts during an import, and the next one may follow at once.
            startSessions(now, &scheduler)
            importReady(now)
            for id in ranking { finishIfDone(id, now, &scheduler) }
        }
        startSessions(now, &scheduler)
    }

    mutating func setLocal(_ head: ChainHead, _ now: Instant) {
        known.insert(head.hash, now: now)
        if head.hash != local.hash { nextProbe = now + limits.probeInterval }
        if head.hash != local.hash { pruning.block = nil }
        local = head
        retained.removeAll(upTo: head.number)
        for id in order where peers[id]?.head.hash == head.hash { peers[id]?.markHeadKnown() }
    }

    /// Handles the result of looking up a peer's head in the store.
    mutating func headChecked(
        _ isKnown: Bool, of id: ConnectionID, _ now: Instant, _ scheduler: inout DownloadScheduler
    ) {
        guard !isKnown, let claim = peers[id] else {
            peers[id]?.markHeadKnown()
            return end(id, now, backOff: false, &scheduler)
        }
        let overlap = id == lead ? limits.overlap : limits.probeOverlap
        search(below: min(local.number, claim.head.number ?? local.number), overlap: overlap, with: id, now, &scheduler)
    }

    /// Stops requesting headers from a peer for a while. The queued blocks of its chain are still completed.
    mutating func stopHeaders(of id: ConnectionID, _ now: Instant, _ scheduler: inout DownloadScheduler) {
        guard let phase = sessions[id]?.phase else { return }
        peers[id]?.fail(limits, now: now)
        sessions[id]?.isAwaitingHeaders = false
        switch phase {
        case .checking, .searching, .tracing: end(id, now, backOff: false, &scheduler)
        case .fetching: sessions[id]?.isExhausted = true
        }
    }

    /// Reports a peer's invalid headers, and requests no more.
    mutating func penalize(
        _ id: ConnectionID, for offence: Offence, _ now: Instant, _ scheduler: inout DownloadScheduler
    ) {
        guard let peer = sessions[id]?.peer else { return }
        let rule = offence == .malformedMessage ? nil : "the headers aren't the requested ones, or aren't linked"
        outbox.append(.report(offence.detailed(rule, in: "BlockHeaders"), by: peer))
        stopHeaders(of: id, now, &scheduler)
    }

    /// Drops a session, and retains its bodies. Pending responses with headers will be ignored.
    mutating func end(_ id: ConnectionID, _ now: Instant, backOff: Bool, _ scheduler: inout DownloadScheduler) {
        guard sessions.removeValue(forKey: id) != nil, let queue = queues.removeValue(forKey: id) else { return }
        // The headers may have been forged, so the peers that lacked their bodies aren't at fault.
        if id == lead {
            scheduler.resume(.blocks)
            ampleSince = nil
            if exchange(&isAnnounced, with: false) { outbox.append(.finished(number: local.number)) }
        }
        ranking.removeAll { $0 == id }
        for (block, size) in queue.bodies.reversed() { retained.insert(block, bytes: size) }
        if ranking.isEmpty { scheduler.setIdle(.blocks, now: now) }
        if backOff { peers[id]?.fail(limits, now: now) }
    }

    private mutating func finishIfDone(_ id: ConnectionID, _ now: Instant, _ scheduler: inout DownloadScheduler) {
        guard let session = sessions[id], case .fetching = session.phase, importing?.session != session.id,
            let queue = queues[id]
        else { return }
        if queue.isEmpty, session.isExhausted, !session.isAwaitingHeaders {
            if session.hasYielded { return end(id, now, backOff: false, &scheduler) }
            guard session.hasQueuedBlocks, !session.isBranch else { return endEmpty(session, now, &scheduler) }
            succeed(session, now, &scheduler)
        } else if queue.isFirstMissing, queue.inFlightCount == 0, scheduler.hasLinkRoom(for: .blocks, now: now),
            !scheduler.pending.contains(where: {
                $0.kind == .blocks && ($0.peer == session.peer || isHelping($0.peer, id))
            })
        {
            // Pruned blocks need no body, only their turn to be imported.
            guard !pruning.isSkipping || importing == nil else { return }
            // No peer has the body, not even the one that sent the header. It may have pruned old ones.
            if scheduler.peers[id]?[.blocks].pause?.reason == .empty {
                outbox.append(.report(.uselessResponse, by: session.peer))
            }
            pruning.block = queue.firstNumber
            end(id, now, backOff: true, &scheduler)
        }
    }

    /// Ends a session after importing all blocks whose headers the peer has sent.
    private mutating func succeed(_ session: DownloadSession, _ now: Instant, _ scheduler: inout DownloadScheduler) {
        let id = session.peer.connection
        if id == lead { pruning = BodyPruning() }
        if let claim = peers[id], claim.notBefore <= now {
            peers[id]?.failures = 0
            peers[id]?.emptySessions = 0
            if claim.head.hash == session.deliveredHead {
                peers[id]?.markHeadKnown()
                if ranking.count == 1 { retained.removeAll(upTo: .max) }
            } else {
                // It has announced more than it has delivered, and gossip may bring the rest.
                peers[id]?.notBefore = now + limits.announceGrace
            }
        }
        end(id, now, backOff: false, &scheduler)
    }

    /// Ends a session in which the peer delivered nothing that leads to its announced head. The first time, gossip may
    /// have been faster or the peer's head may have moved. The second time in a row, the peer is reported for a useless
    /// response.
    private mutating func endEmpty(_ session: DownloadSession, _ now: Instant, _ scheduler: inout DownloadScheduler) {
        let id = session.peer.connection
        guard !session.isProbe else { return end(id, now, backOff: false, &scheduler) }
        let runs = (peers[id]?.emptySessions ?? 0) + 1
        peers[id]?.emptySessions = runs
        if runs > 1 {
            outbox.append(.report(.uselessResponse, by: session.peer))
        } else {
            peers[id]?.notBefore = now + limits.announceGrace
        }
        end(id, now, backOff: runs > 1, &scheduler)
    }

    mutating func nextID() -> UInt64 {
        lastID += 1
        return lastID
    }

    mutating func run(_ work: DownloadTask.Work, context: DownloadTaskContext) {
        let id = nextID()
        tasks[id] = context
        outbox.append(.run(DownloadTask(id: id, work: work)))
    }
}
