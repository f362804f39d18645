import StarlingBlocks
import StarlingDevP2P
import StarlingEthWire
import StarlingPrimitives
import StarlingSansIO
import StarlingStorage

// Downloads bodies: those of a session from its own peer, and those of the leading session from all peers. A body that several
// sessions need is downloaded once.
extension BlockDownloader {
    /// The bytes that a session's queue may still take.
    func room(of id: ConnectionID) -> Int {
        let share = id == lead ? limits.maxQueuedBytes - retained.bytes - (importing?.bytes ?? 0) : limits.maxRivalBytes
        return share - (queues[id]?.bytes ?? 0)
    }

    /// Whether a peer serves the bodies of another peer's session: the leading one, unless their chains may differ.
    func isHelping(_ peer: Peer, _ id: ConnectionID) -> Bool {
        guard id == lead, id != peer.connection else { return false }
        return sessions[peer.connection].map { !$0.hasLacked && ($0.hasYielded || !$0.hasQueuedBlocks) } ?? true
    }

    mutating func requestBodies(_ now: Instant, _ scheduler: inout DownloadScheduler) {
        guard queues.values.contains(where: { !$0.isEmpty }) else { return scheduler.setIdle(.blocks, now: now) }
        // However many requests other peers hold, each rival gets the chance to prove its own headers.
        for id in ranking.dropFirst() where queues[id]?.isFirstMissing == true {
            guard let record = scheduler.peers[id]?[.blocks], record.pendingCount == 0, !record.isPaused(now: now),
                let offer = scheduler.offer(.blocks, of: id)
            else { continue }
            _ = request(offer, now, &scheduler)
        }
        assign(.blocks, preferring: lead, now, &scheduler)
    }

    /// Handles a response. Its request may belong to an earlier session, so blocks are identified by their hashes.
    mutating func handleBodies(
        _ bodies: EncodedList<BlockBody>, _ request: DownloadRequest, _ now: Instant,
        _ scheduler: inout DownloadScheduler
    ) {
        guard case .bodies(let headers) = request.content else { return }
        guard bodies.count <= headers.count else { return reject(request, as: .protocolBreach, now, &scheduler) }
        let requested = request.blocks
        guard bodies.count > 0 else { return bodiesChecked([], requested, request, outcome: .surplus, now, &scheduler) }
        scheduler.resize(after: request, count: bodies.count)
        reopen(request, now, &scheduler)
        // Another peer may have been faster.
        let answered = requested.prefix(bodies.count).filter { block in
            guard queues.values.hold(block) else { return block.number > max(local.number, importing?.lastNumber ?? 0) }
            return queues.values.contains { $0.contains(block) && $0.lacksBody(block.number) }
        }
        guard !answered.isEmpty else { return scheduler.finish(request, .surplus) }
        queues.values.update { $0.markInFlight($0.lacking(answered), by: request.id) }
        run(
            .bodies(bodies, headers.map(\.header)),
            context: .bodies(answered, request, count: bodies.count, bytes: bodies.payload.count))
    }

    /// - Parameter outcome: nil if a body matches no requested header.
    mutating func bodiesChecked(
        _ blocks: [(Block, bytes: Int)], _ answered: [BlockID], _ request: DownloadRequest, outcome: DownloadOutcome?,
        _ now: Instant, _ scheduler: inout DownloadScheduler
    ) {
        queues.values.update { for (block, size) in blocks { $0.fill(block, bytes: size) } }
        for (block, size) in blocks where block.number > local.number && !queues.values.hold(block.id) {
            retained.insert(block, bytes: size)
        }
        guard let outcome else { return reject(request, as: .invalidResponse, now, &scheduler) }
        reopen(request, now, &scheduler)
        // A rival's bodies prove nothing, because it may have forged their headers. And a peer may well lack those of an earlier session.
        guard blocks.isEmpty, answered.contains(where: queues.values.hold) else {
            let isRival = blocks.last.map { last, _ in
                ranking.first { queues[$0]?.contains(last.id) == true } ?? lead != lead
            }
            return scheduler.finish(request, isRival == true ? .surplus : outcome)
        }
        let id = request.peer.connection
        // Its chain differs from the leading session's, so it need not wait for that one.
        if id != lead, peers[id]?.dueAt ?? .distantFuture > now { peers[id]?.dueAt = now }
        sessions[id]?.hasLacked = true
        let lacksOwn = queues[id].map { answered.contains(where: $0.contains) } ?? true
        scheduler.finish(request, lacksOwn ? .failed(.empty) : .surplus)
    }

}

extension BlockDownloader: Downloader {
    mutating func request(_ offer: DownloadOffer, _ now: Instant, _ scheduler: inout DownloadScheduler) -> Bool {
        guard let claim = peers[offer.peer.connection] else { return false }
        let own = offer.peer.connection
        var headers = queues[own]?.wanted(by: offer, from: claim.earliest, upTo: nil, room: room(of: own)) ?? []
        if headers.isEmpty, let lead, isHelping(offer.peer, lead) {
            headers =
                queues[lead]?.wanted(by: offer, from: claim.earliest, upTo: claim.head.number, room: room(of: lead))
                ?? []
        }
        guard !headers.isEmpty else { return false }
        let id = scheduler.ask(offer, for: .bodies(headers), size: headers.count, now: now)
        let blocks = scheduler.pending.last?.blocks ?? []
        queues.values.update { $0.markInFlight($0.lacking(blocks), by: id) }
        outbox.append(.send(.getBlockBodies(requestID: id, headers.map(\.hash)), to: offer.peer))
        return true
    }

    mutating func release(_ request: DownloadRequest, _ now: Instant, _ scheduler: inout DownloadScheduler) {
        guard case .headers(_, let session) = request.content else {
            let blocks = request.blocks
            return queues.values.update { $0.markMissing($0.lacking(blocks), of: request.id) }
        }
        let id = request.peer.connection
        if sessions[id]?.id == session { stopHeaders(of: id, now, &scheduler) }
    }

    mutating func claim(_ request: DownloadRequest) {
        let blocks = request.blocks
        queues.values.update { $0.claim($0.lacking(blocks), by: request.id) }
    }

    mutating func report(_ offence: Offence, by peer: Peer) {
        let isAboutBodies = offence == .invalidResponse || offence == .malformedMessage
        let rule = "the response doesn't match the requested headers"
        outbox.append(.report(isAboutBodies ? offence.detailed(rule, in: "BlockBodies") : offence, by: peer))
    }
}
