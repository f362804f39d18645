import Chain
import Consensus
import DevP2P
import EthWire
import Primitives
import SansIO
import Storage

// Downloads bodies from all peers, and imports complete blocks.
extension BlockDownloader {
    /// Requests the lowest missing bodies from every idle peer, within the memory limit.
    mutating func requestBodies(_ now: Instant) {
        guard let current = session, case .fetching = current.phase else { return }
        if current.busyUntil > now, !peers.values.contains(where: \.isFetchingBodies) { session?.busyUntil = now }
        for peer in peers.values.idle(syncPeer: current.syncPeer) {
            guard let entry = peers[peer.connection],
                peers.values.count(where: \.isFetchingBodies) < limits.maxBodyRequests
            else { return }
            let room = limits.maxQueuedBytes - held.bytes - queue.inFlightCount * queue.bodyEstimate
            // The first block's body is requested even at the memory limit, because all other blocks wait for it.
            let least = queue.isFirstMissing && entry.earliest <= queue.firstNumber ?? 0 ? 1 : 0
            let limit = max(least, min(entry.bodiesPerRequest, room / max(1, queue.bodyEstimate)))
            let numbers = queue.missing(
                limit: limit, from: entry.earliest, upTo: peer == current.syncPeer ? nil : entry.head.number)
            guard !numbers.isEmpty else { continue }
            let headers = queue.headers(numbers)
            let request = Request.bodies(session: current.id, headers)
            let transfer = DownloadLimits.transferTime(gas: headers.map(\.header.gasUsed), limit: local.header.gasLimit)
            let start = max(session?.busyUntil ?? now, now + transfer)
            let timeout: Duration = (start - now) + limits.bodiesTimeout + peer.latencyAllowance
            guard let id = requests.ask(request, of: peer, timeout: timeout, now: now) else { continue }
            session?.busyUntil = start
            peers[peer.connection]?.fetching = numbers
            peers[peer.connection]?.bodiesDue = start + limits.bodiesPatience + peer.latencyAllowance
            queue.markInFlight(numbers)
            outbox.append(.send(.getBlockBodies(requestID: id, headers.map(\.hash)), to: peer))
        }
    }

    /// If the first block's body is late, requeues all bodies in flight from the slow peer. That peer isn't penalized,
    /// but is asked last from now on. Otherwise a few peers that respond at the last moment could hold up the download
    /// (Gethlighting, Heo et al., NDSS 2023).
    mutating func reassignLateBodies(_ now: Instant) {
        guard let front = session?.front, front.since + limits.bodiesPatience <= now else { return }
        session?.front = nil
        for id in order where peers[id]?.fetching.contains(front.number) == true {
            queue.markMissing(peers[id]?.fetching ?? [])
            peers[id]?.bodiesPerRequest = 1
        }
        // The response is arriving, so the local link may be the bottleneck. Large duplicates would only divide it.
        for id in order where session?.slowSince != nil { peers[id]?.bodiesPerRequest = 1 }
    }

    /// Handles a response. Its request may belong to an earlier session, so blocks are identified by their hashes.
    mutating func handleBodies(
        _ bodies: EncodedList<BlockBody>, _ headers: [(header: Header, hash: Hash32)], from peer: Peer, _ now: Instant
    ) {
        let requested = headers.map { BlockID(number: $0.header.number, hash: $0.hash) }
        queue.markMissing(queue.lacking(requested))
        guard bodies.count <= requested.count else { return exclude(peer, .protocolBreach) }
        guard bodies.count > 0 else { return bodiesChecked([], areAllValid: true, requested, from: peer) }
        peers[peer.connection]?.received(bodies: bodies.count, of: requested.count, limits, now: now)
        // Another peer may have been faster.
        let answered = requested.prefix(bodies.count).filter {
            queue.contains($0) ? queue.lacksBody($0.number) : $0.number > max(local.number, importing?.lastNumber ?? 0)
        }
        guard !answered.isEmpty else { return }
        queue.markInFlight(queue.lacking(answered))
        run(.bodies(bodies, headers.map(\.header)), context: .bodies(answered, from: peer))
    }

    mutating func bodiesChecked(
        _ blocks: [(Block, bytes: Int)], areAllValid: Bool, _ answered: [BlockID], from peer: Peer
    ) {
        for (block, size) in blocks {
            queue.fill(block, bytes: size)
            if !queue.contains(block.id), block.number > local.number { queue.retained.insert(block, bytes: size) }
        }
        queue.markMissing(queue.lacking(answered))
        // The peer doesn't have the blocks, which isn't penalized.
        if blocks.isEmpty, answered.contains(where: queue.contains) { peers[peer.connection]?.lacksBodies = true }
        if !areAllValid { exclude(peer, .invalidResponse) }
    }

    /// Reports a peer, and requests no more bodies from it in this session.
    mutating func exclude(_ peer: Peer, _ offence: Offence) {
        peers[peer.connection]?.lacksBodies = true
        outbox.append(
            .report(offence, by: peer.violating("the response doesn't match the requested headers", in: "BlockBodies")))
    }

    /// Imports the complete blocks at the front of the queue, unless an import is running.
    mutating func importReady() {
        guard importing == nil, let current = session, case .fetching = current.phase else { return }
        guard !importPruned(session: current.id) else { return }
        let ready = queue.takeReady(maxCount: limits.maxImportBlocks, maxBytes: limits.maxImportBytes)
        guard !ready.blocks.isEmpty else { return }
        let id = nextID()
        importing = Import(id: id, session: current.id, count: ready.blocks.count, bytes: ready.bytes)
        importing?.lastNumber = ready.blocks.last?.number ?? 0
        outbox.append(.importBlocks(ready.blocks, id: id))
    }

    /// Records valid new blocks from the sync peer. They prove it useful, however long the rest takes.
    mutating func recordValidBlocks(_ count: Int) {
        guard count > 0, let id = session?.syncPeer.connection else { return }
        session?.validBlocks += count
        session?.slowSince = nil
        guard let failures = peers[id]?.failures else { return }
        peers[id]?.validBlocks += count
        peers[id]?.failures = min(failures, 1)
    }

    /// Reports the progress after an import, unless the download is complete.
    ///
    /// The rest of the chain is only claimed, by headers that anyone can forge. If one or two valid blocks were enough,
    /// a peer could make a signer believe that it is behind; a signer doesn't seal then.
    mutating func announceProgress() {
        guard let current = session else { return }
        let isMore = !queue.isEmpty || !current.isExhausted
        if isMore, !current.isAnnounced, !current.isBranch, UInt64(current.validBlocks) >= limits.graceGap {
            session?.isAnnounced = true
            outbox.append(.started(target: max(current.target, local.number)))
        }
        if let progress { outbox.append(.progress(current: progress.current, target: progress.target)) }
    }

    mutating func importFailed(_ failure: ImportFailure, isCurrent: Bool, _ now: Instant) {
        guard isCurrent, let syncPeer = session?.syncPeer else { return }
        switch failure.error.cause {
        case .sender:
            outbox.append(.report(.invalidBlock, by: syncPeer.violating("\(failure.error)", in: "BlockHeaders")))
            end(now, backOff: true)
        case .clock(let until):
            peers[syncPeer.connection]?.notBefore = wall.moment(of: until)
            peers[syncPeer.connection]?.hasFutureBlock = true
            end(now, backOff: false)
        case .local:
            guard failure.error.isTransient else { return end(now, backOff: session?.isBranch == false) }
            // A full disk or a slow block isn't the peer's fault, so the back-off doesn't grow.
            peers[syncPeer.connection]?.notBefore = now + limits.backOff
            end(now, backOff: false)
        }
    }

    /// Releases the work of a failed request, so that other peers can take it.
    mutating func requeue(_ request: Request, _ now: Instant) {
        switch request {
        case .headers(let owner, _):
            if owner == session?.id { stopHeaders(now) }
        case .bodies(let owner, let headers):
            if owner == session?.id { queue.markMissing(headers.map(\.header.number)) }
        }
    }

    mutating func timedOut(_ failed: RequestTracker<Request>.Failed, _ now: Instant) {
        if let entry = peers[failed.connection] {
            outbox.append(.report(.requestTimeout, by: entry.peer))
            if case .bodies = failed.pending.pending {
                peers[failed.connection]?.fetching = []
                peers[failed.connection]?.bodiesPerRequest = max(1, entry.bodiesPerRequest / 2)
                peers[failed.connection]?.timeouts += 1
                // A single timeout may be bad luck.
                peers[failed.connection]?.lacksBodies = entry.lacksBodies || entry.timeouts > 0
            }
        }
        requeue(failed.pending.pending, now)
    }
}
