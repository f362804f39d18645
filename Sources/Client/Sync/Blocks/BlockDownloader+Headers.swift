import StarlingBlocks
import StarlingDevP2P
import StarlingEthWire
import StarlingPrimitives
import StarlingSansIO
import StarlingStorage

// Downloads headers from the sync peer: first the search for the common ancestor, then batches in order.
extension BlockDownloader {
    mutating func sendHeadersRequest(_ request: HeadersRequest, _ now: Instant, _ scheduler: inout DownloadScheduler) {
        guard let current = session else { return }
        // The peer may still have pending requests of earlier sessions.
        guard let offer = scheduler.offer(.headers, of: current.syncPeer.connection) else {
            return stopHeaders(now, &scheduler)
        }
        let id = scheduler.ask(offer, for: .headers(request, session: current.id), now: now)
        session?.awaitHeaders(limits, now: now)
        outbox.append(.send(.getBlockHeaders(requestID: id, request), to: current.syncPeer))
    }

    /// The peers from which `fetchBranch` can download now. There are none during a session or an import, because the
    /// best chain has priority.
    var branchSources: [PeerClaim] {
        session == nil && importing == nil && local.number < limits.lastBlock ? order.compactMap { peers[$0] } : []
    }

    /// Downloads a block and its missing ancestors, if one response has all of their headers.
    mutating func fetchBranch(
        to hash: Hash32, from connection: ConnectionID, now: Instant, _ scheduler: inout DownloadScheduler
    ) {
        guard let peer = peers[connection]?.peer else { return }
        session = DownloadSession(
            id: nextID(), syncPeer: peer, head: PeerHead(hash: hash, number: local.number), local: local, isProbe: true,
            now: now)
        session?.phase = .tracing(hash)
        session?.isBranch = true
        sendHeadersRequest(
            HeadersRequest(from: .hash(hash), limit: UInt64(limits.headersPerRequest), isReverse: true), now, &scheduler
        )
    }

    /// Requests the next batch of headers if the queue has capacity.
    mutating func requestHeaders(_ now: Instant, _ scheduler: inout DownloadScheduler) {
        guard let current = session, case .fetching = current.phase, !current.isExhausted, !current.isAwaitingHeaders
        else { return }
        let (blocks, bytes) = held
        guard blocks + limits.headersPerRequest <= limits.maxQueuedBlocks, bytes < limits.maxQueuedBytes,
            current.frontier.number < .max
        else { return }
        sendHeadersRequest(
            HeadersRequest(from: .number(current.frontier.number + 1), limit: UInt64(limits.headersPerRequest)), now,
            &scheduler)
    }

    mutating func headersDecoded(
        _ headers: [Header], _ hashes: [Hash32], known: Int?, request: HeadersRequest, _ now: Instant,
        _ scheduler: inout DownloadScheduler
    ) {
        guard let current = session, current.isAwaitingHeaders else { return }
        session?.isAwaitingHeaders = false
        session?.headersCheckAt = nil
        switch current.phase {
        case .checking: break
        case .tracing(let hash):
            guard hashes.last ?? hash == hash,
                isContinuation(headers.dropFirst(), hashes.dropFirst(), of: reference(headers, hashes))
            else { return penalizeSyncPeer(.invalidResponse, now, &scheduler) }
            session?.phase = .fetching
            session?.isExhausted = true
            if let known { enqueue(Array(headers.dropFirst(known + 1)), hashes.dropFirst(known + 1), &scheduler) }
        case .searching(var search):
            guard search.accepts(headers, hashes: hashes) else {
                penalizeSyncPeer(.invalidResponse, now, &scheduler)
                return
            }
            switch search.narrow(headers, hashes: hashes, known: known) {
            case .ask(let probe):
                session?.phase = .searching(search)
                sendHeadersRequest(probe.request, now, &scheduler)
            case .found(let ancestor, let followers):
                session?.phase = .fetching
                session?.frontier = ancestor
                enqueue(followers, hashes.suffix(followers.count), &scheduler)
                let isLast = session?.isLast(headers, of: request, head: head(of: current.syncPeer), limits) ?? true
                session?.isExhausted = isLast
            }
        case .fetching:
            guard isContinuation(headers, hashes, of: current.frontier) else {
                // If the first header is on another branch, the peer's chain has reorganized, which isn't penalized.
                let hasMoved = headers.first.map { $0.number == current.frontier.number + 1 } ?? false
                if hasMoved, isContinuation(headers.dropFirst(), hashes.dropFirst(), of: reference(headers, hashes)) {
                    session?.isExhausted = true
                } else {
                    penalizeSyncPeer(.invalidResponse, now, &scheduler)
                }
                return
            }
            let isStarved = held.blocks <= limits.maxQueuedBlocks / 4
            enqueue(headers, hashes[...], &scheduler)
            session?.count(headers, known: known, limits, now: now)
            let isLast = session?.isLast(headers, of: request, head: head(of: current.syncPeer), limits) ?? true
            // The headers don't get ahead of the import, and the peer has had its turn.
            if isStarved, !isLast, now - current.startedAt >= limits.headersTimeout * 2 {
                successor = fasterPeer(than: current.syncPeer, now, &scheduler)
            }
            session?.isExhausted = isLast || successor != nil
        }
    }

    private mutating func enqueue(
        _ received: [Header], _ receivedHashes: ArraySlice<Hash32>, _ scheduler: inout DownloadScheduler
    ) {
        let headers = received.prefix { $0.number <= limits.lastBlock }
        let hashes = receivedHashes.prefix(headers.count)
        guard let last = headers.last, let lastHash = hashes.last else { return }
        for (header, hash) in zip(headers, hashes) { queue.append(header, hash: hash) }
        // Requests of earlier sessions still count.
        for request in scheduler.pending where !request.isReleased {
            queue.markInFlight(queue.lacking(request.blocks), by: request.id)
        }
        let syncPeer = (session?.syncPeer).flatMap { peers[$0.connection] }
        if let announced = syncPeer?.head.hash, hashes.contains(announced) { session?.deliveredHead = announced }
        session?.frontier = BlockID(number: last.number, hash: lastHash)
        let target = max(session?.target ?? 0, last.number)
        session?.target = target
        session?.hasQueuedBlocks = true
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

private func reference(_ headers: [Header], _ hashes: [Hash32]) -> BlockID {
    BlockID(number: headers.first?.number ?? 0, hash: hashes.first ?? .zero)
}
