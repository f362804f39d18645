import StarlingBlockImport
import StarlingBlocks
import StarlingConsensusAPI
import StarlingDevP2P
import StarlingEthWire
import StarlingSansIO
import StarlingStorage

// Downloads bodies from all peers, and imports complete blocks.
extension BlockDownloader {
    /// Handles a response. Its request may belong to an earlier session, so blocks are identified by their hashes.
    mutating func handleBodies(
        _ bodies: EncodedList<BlockBody>, _ request: DownloadRequest, _ now: Instant,
        _ scheduler: inout DownloadScheduler
    ) {
        guard case .bodies(let headers) = request.content else { return }
        guard bodies.count <= headers.count else { return reject(request, as: .protocolBreach, now, &scheduler) }
        let requested = request.blocks
        guard bodies.count > 0 else { return bodiesChecked([], requested, request, outcome: .surplus, &scheduler) }
        scheduler.resize(after: request, count: bodies.count)
        release(request, now, &scheduler)
        // Another peer may have been faster.
        let answered = requested.prefix(bodies.count).filter {
            queue.contains($0) ? queue.lacksBody($0.number) : $0.number > max(local.number, importing?.lastNumber ?? 0)
        }
        guard !answered.isEmpty else { return scheduler.finish(request, .surplus) }
        queue.markInFlight(queue.lacking(answered), by: request.id)
        run(
            .bodies(bodies, headers.map(\.header)),
            context: .bodies(answered, request, count: bodies.count, bytes: bodies.payload.count))
    }

    /// - Parameter outcome: nil if a body matches no requested header.
    mutating func bodiesChecked(
        _ blocks: [(Block, bytes: Int)], _ answered: [BlockID], _ request: DownloadRequest, outcome: DownloadOutcome?,
        _ scheduler: inout DownloadScheduler
    ) {
        for (block, size) in blocks {
            queue.fill(block, bytes: size)
            if !queue.contains(block.id), block.number > local.number { queue.retained.insert(block, bytes: size) }
        }
        queue.markMissing(queue.lacking(answered), of: request.id)
        guard let outcome else {
            report(.invalidResponse, by: request.peer)
            return scheduler.finish(request, .failed(.invalid))
        }
        // A peer may well lack the blocks of an earlier session, whose headers may have been forged.
        let lacksBlocks = blocks.isEmpty && answered.contains(where: queue.contains)
        scheduler.finish(request, lacksBlocks ? .failed(.empty) : outcome)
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

    mutating func importFailed(
        _ failure: ImportFailure, isCurrent: Bool, _ now: Instant, _ scheduler: inout DownloadScheduler
    ) {
        guard isCurrent, let syncPeer = session?.syncPeer else { return }
        switch failure.error.cause {
        case .sender:
            outbox.append(.report(.invalidBlock.detailed("\(failure.error)", in: "BlockHeaders"), by: syncPeer))
            end(now, backOff: true, &scheduler)
        case .clock(let until):
            peers[syncPeer.connection]?.notBefore = wall.moment(of: until)
            peers[syncPeer.connection]?.hasFutureBlock = true
            end(now, backOff: false, &scheduler)
        case .local:
            guard failure.error.isTransient else { return end(now, backOff: session?.isBranch == false, &scheduler) }
            // A full disk or a slow block isn't the peer's fault, so the back-off doesn't grow.
            peers[syncPeer.connection]?.notBefore = now + limits.backOff
            end(now, backOff: false, &scheduler)
        }
    }
}

extension BlockDownloader: Downloader {
    /// Requests the lowest missing bodies, within the memory limit.
    mutating func request(_ offer: DownloadOffer, _ now: Instant, _ scheduler: inout DownloadScheduler) -> Bool {
        guard let claim = peers[offer.peer.connection] else { return false }
        let room = limits.maxQueuedBytes - held.bytes - queue.inFlightCount * queue.bodyEstimate
        // The first block's body is requested even at the memory limit, because all other blocks wait for it.
        let least = queue.isFirstMissing && claim.earliest <= queue.firstNumber ?? 0 ? 1 : 0
        let numbers = queue.missing(
            limit: max(least, min(offer.size, room / max(1, queue.bodyEstimate))), from: claim.earliest,
            upTo: offer.peer == session?.syncPeer ? nil : claim.head.number)
        guard !numbers.isEmpty else { return false }
        let headers = queue.headers(numbers)
        let id = scheduler.ask(offer, for: .bodies(headers), size: headers.count, now: now)
        queue.markInFlight(numbers, by: id)
        outbox.append(.send(.getBlockBodies(requestID: id, headers.map(\.hash)), to: offer.peer))
        return true
    }

    mutating func release(_ request: DownloadRequest, _ now: Instant, _ scheduler: inout DownloadScheduler) {
        guard case .headers(_, let owner) = request.content else {
            return queue.markMissing(queue.lacking(request.blocks), of: request.id)
        }
        if owner == session?.id { stopHeaders(now, &scheduler) }
    }

    mutating func report(_ offence: Offence, by peer: Peer) {
        let isAboutBodies = offence == .invalidResponse || offence == .malformedMessage
        let rule = "the response doesn't match the requested headers"
        outbox.append(.report(isAboutBodies ? offence.detailed(rule, in: "BlockBodies") : offence, by: peer))
    }
}

extension DownloadRequest {
    /// The blocks of a request of `BlockDownloader` for bodies; empty for other requests.
    var blocks: [BlockID] {
        guard case .bodies(let headers) = content else { return [] }
        return headers.map { BlockID(number: $0.header.number, hash: $0.hash) }
    }
}
