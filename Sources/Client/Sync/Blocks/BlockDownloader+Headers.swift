import StarlingBlocks
import StarlingDevP2P
import StarlingEthWire
import StarlingPrimitives
import StarlingSansIO
import StarlingStorage

// Downloads the headers of a session's peer: first the search for the common ancestor, then batches in order.
extension BlockDownloader {
    private mutating func send(
        _ request: HeadersRequest, to id: ConnectionID, _ now: Instant, _ scheduler: inout DownloadScheduler
    ) {
        guard let session = sessions[id] else { return }
        // The peer may still have pending requests of earlier sessions.
        guard let offer = scheduler.offer(.headers, of: id) else { return stopHeaders(of: id, now, &scheduler) }
        let requestID = scheduler.ask(offer, for: .headers(request, session: session.id), now: now)
        sessions[id]?.isAwaitingHeaders = true
        outbox.append(.send(.getBlockHeaders(requestID: requestID, request), to: session.peer))
    }

    /// Begins the search for the common ancestor.
    mutating func search(
        below top: UInt64, overlap: UInt64, with id: ConnectionID, _ now: Instant, _ scheduler: inout DownloadScheduler
    ) {
        var narrow = limits
        narrow.overlap = overlap
        if id != lead, let batch = peers[id]?.batchSize(isLeading: false, limits) {
            narrow.headersPerRequest = min(limits.maxHeadersPerRequest, batch + Int(overlap))
        }
        let search = AncestorSearch(genesis: known.genesis, top: top, limits: narrow)
        sessions[id]?.phase = .searching(search)
        send(search.probe.request, to: id, now, &scheduler)
    }

    /// The peers from which `fetchBranch` can download now. There are none during a session or an import, because the
    /// best chain has priority.
    var branchSources: [PeerClaim] {
        ranking.isEmpty && importing == nil && local.number < limits.lastBlock ? order.compactMap { peers[$0] } : []
    }

    /// Downloads a block and its missing ancestors, if one response has all of their headers.
    mutating func fetchBranch(
        to hash: Hash32, from id: ConnectionID, now: Instant, _ scheduler: inout DownloadScheduler
    ) {
        guard let peer = peers[id]?.peer, sessions[id] == nil else { return }
        begin(with: peer, target: local.number, isProbe: true)
        sessions[id]?.phase = .tracing(hash)
        sessions[id]?.isBranch = true
        let request = HeadersRequest(from: .hash(hash), limit: UInt64(limits.headersPerRequest), isReverse: true)
        send(request, to: id, now, &scheduler)
    }

    /// Requests the next batch of headers if the session's queue has capacity.
    mutating func requestHeaders(of id: ConnectionID, _ now: Instant, _ scheduler: inout DownloadScheduler) {
        guard let session = sessions[id], case .fetching = session.phase, !session.isExhausted,
            !session.isAwaitingHeaders, session.frontier.number < .max,
            let batch = peers[id]?.batchSize(isLeading: id == lead, limits)
        else { return }
        let count = (queues[id]?.count ?? 0) + (importing?.count ?? 0)
        guard id == lead ? count + batch <= limits.maxQueuedBlocks : count <= batch, room(of: id) > 0 else { return }
        send(HeadersRequest(from: .number(session.frontier.number + 1), limit: UInt64(batch)), to: id, now, &scheduler)
    }

    /// - Parameter known: the index of the last header that the store has.
    mutating func headersDecoded(
        _ headers: [Header], _ hashes: [Hash32], known: Int?, request: HeadersRequest, from id: ConnectionID,
        _ now: Instant, _ scheduler: inout DownloadScheduler
    ) {
        guard let session = sessions[id], session.isAwaitingHeaders else { return }
        sessions[id]?.isAwaitingHeaders = false
        switch session.phase {
        case .checking: return
        case .tracing(let hash):
            guard hashes.last ?? hash == hash, areLinked(headers, hashes) else {
                return penalize(id, for: .invalidResponse, now, &scheduler)
            }
            sessions[id]?.phase = .fetching
            sessions[id]?.isExhausted = true
            if let known { enqueue(headers[(known + 1)...], hashes[(known + 1)...], of: id, &scheduler) }
            return
        case .searching(var search):
            guard search.accepts(headers, hashes: hashes) else {
                return penalize(id, for: .invalidResponse, now, &scheduler)
            }
            switch search.narrow(headers, hashes: hashes, known: known) {
            case .ask(let probe):
                sessions[id]?.phase = .searching(search)
                return send(probe.request, to: id, now, &scheduler)
            case .found(let ancestor, let followers):
                sessions[id]?.phase = .fetching
                sessions[id]?.frontier = ancestor
                enqueue(followers[...], hashes.suffix(followers.count), of: id, &scheduler)
            }
        case .fetching:
            guard isContinuation(headers, hashes, of: session.frontier) else {
                // If the first header is on another branch, the peer's chain has reorganized, which isn't penalized.
                guard headers.first?.number == session.frontier.number + 1, areLinked(headers, hashes) else {
                    return penalize(id, for: .invalidResponse, now, &scheduler)
                }
                sessions[id]?.isExhausted = true
                return
            }
            let start = ranking.count > 1 && queues[id]?.isEmpty == true ? (known ?? -1) + 1 : 0
            if start > 0 {
                sessions[id]?.frontier = BlockID(number: headers[start - 1].number, hash: hashes[start - 1])
            }
            enqueue(headers[start...], hashes[start...], of: id, &scheduler)
        }
        let isLast = sessions[id]?.isLast(headers, of: request, head: peers[id]?.head, limits) ?? true
        sessions[id]?.isExhausted = isLast
        yieldIfOvertaken(id, headers, hashes, known: known)
    }

    /// Requests no more headers from a peer whose batch has already arrived, by another session or by gossip.
    private mutating func yieldIfOvertaken(_ id: ConnectionID, _ headers: [Header], _ hashes: [Hash32], known: Int?) {
        guard let number = headers.last?.number, let hash = hashes.last, let start = sessions[id]?.start else { return }
        let imported = headers.prefix((known ?? -1) + 1).count { $0.number > start && $0.number <= local.number }
        peers[id]?.validHeaders += imported
        let last = BlockID(number: number, hash: hash)
        let isImported = imported > 0 && known == headers.count - 1
        guard isImported || ranking.contains(where: { $0 != id && queues[$0]?.contains(last) == true }) else { return }
        sessions[id]?.isExhausted = true
        sessions[id]?.hasYielded = true
    }

    private mutating func enqueue(
        _ headers: ArraySlice<Header>, _ hashes: ArraySlice<Hash32>, of id: ConnectionID,
        _ scheduler: inout DownloadScheduler
    ) {
        guard var session = sessions[id], var queue = queues.removeValue(forKey: id) else { return }
        let count = queue.count
        for (header, hash) in zip(headers, hashes) where header.number <= limits.lastBlock {
            // A peer's large headers may fill its own share of the memory, and no more.
            guard id == lead || queue.isEmpty || queue.bytes < limits.maxRivalBytes else { break }
            let block = BlockID(number: header.number, hash: hash)
            queue.append(header, hash: hash)
            let elsewhere =
                retained.remove(hash) ?? ranking.lazy.compactMap { [queues] in queues[$0]?.body(of: block) }.first
            if let (body, size) = elsewhere { queue.fill(Block(header: header, body: body), bytes: size) }
            if hash == peers[id]?.head.hash { session.deliveredHead = hash }
            session.frontier = block
            session.target = max(session.target, header.number)
            session.hasQueuedBlocks = true
        }
        // Requests of other sessions still count.
        for request in scheduler.pending { queue.claim(queue.lacking(request.blocks), by: request.id) }
        // The peer may have lacked the bodies of another peer's headers.
        if count == 0, !queue.isEmpty, id != lead { scheduler.resume(.blocks, after: .empty, of: id) }
        sessions[id] = session
        queues[id] = queue
    }
}

extension AncestorSearch.Probe {
    var request: HeadersRequest { HeadersRequest(from: .number(start), limit: UInt64(limit), skip: step - 1) }
}

/// Whether headers follow a block and each other.
private func isContinuation(
    _ headers: some Sequence<Header>, _ hashes: some Sequence<Hash32>, of block: BlockID
) -> Bool {
    var last = block
    for (header, hash) in zip(headers, hashes) {
        guard header.parentHash == last.hash, last.number < .max, header.number == last.number + 1 else {
            return false
        }
        last = BlockID(number: header.number, hash: hash)
    }
    return true
}

/// Whether headers follow each other.
private func areLinked(_ headers: [Header], _ hashes: [Hash32]) -> Bool {
    let first = BlockID(number: headers.first?.number ?? 0, hash: hashes.first ?? .zero)
    return isContinuation(headers.dropFirst(), hashes.dropFirst(), of: first)
}
