import StarlingBlocks
import StarlingDevP2P
import StarlingEthWire
import StarlingPrimitives
import StarlingSansIO

// Serves peers' requests for transactions and cells. A response may be delayed or shortened, but it is empty only if the node has
// none of the transactions.
extension TransactionEgress {
    private static let serveInterval: Duration = .milliseconds(50)

    /// Responds to a request, or queues it behind the peer's earlier ones.
    mutating func respond(
        to request: WaitingRequests.Request, of index: Int, _ peers: inout GossipPeers, _ pool: TransactionPool,
        _ out: inout Actions
    ) {
        let isFirst = peers.states[index].requests.first == nil
        guard peers.states[index].requests.append(request) else {
            return out.append(.offence(.spam.detailed("too many pending requests"), by: peers.states[index].peer))
        }
        guard isFirst else { return }
        serveWaiting(of: index, &peers, pool, &out, now: request.arrivedAt)
        flush(&peers, pool, &out, now: request.arrivedAt)
    }

    /// Serves a peer's requests, as far as its allowance, its connection and the upload limits permit.
    mutating func serveWaiting(
        of index: Int, _ peers: inout GossipPeers, _ pool: TransactionPool, _ out: inout Actions, now: Instant
    ) {
        let peer = peers.states[index].peer
        while let request = peers.states[index].requests.first {
            guard !congested.contains(peer.connection), !throttled.contains(peer.connection),
                serve(request, of: index, &peers, pool, &out, now: now)
            else { return serveDue = serveDue ?? now + Self.serveInterval }
            peers.states[index].requests.removeFirst()
        }
    }

    /// Returns false if the request must wait.
    private mutating func serve(
        _ request: WaitingRequests.Request, of index: Int, _ peers: inout GossipPeers,
        _ pool: TransactionPool, _ out: inout Actions, now: Instant
    ) -> Bool {
        let peer = peers.states[index].peer
        let entries = request.entries(in: pool) { stem?.hides($0, from: peer) != true }
        if let cells = request.cells {
            let task = CellsTask(
                requestID: request.id, transactions: servesCells ? entries.map(\.pooled) : [], cells: cells)
            let bytes = Double(min(task.bytes, EthLimits.softResponseBytes))
            guard peers.states[index].served.take(bytes, now: now) else { return false }
            out.append(.serve(task, to: peer))
            return true
        }
        let version = EthVersion(of: peer)
        if let first = entries.first,
            request.yields(first, of: peer, to: peers, hasUpload: availableUploadBytes > 0, now: now)
        {
            return false
        }
        var items: [[UInt8]] = []
        var bytes: Int = 0
        for entry in entries {
            guard items.isEmpty || bytes < min(availableUploadBytes, EthLimits.softResponseBytes),
                peers.states[index].served.take(Double(version.announcedSize(of: entry.pooled)), now: now)
            else { break }
            // Encoding copies the blobs, so it comes after the checks.
            items.append(version.item(entry.pooled))
            bytes += items[items.count - 1].count
            peers.record(entry.hash, at: index)
        }
        guard !items.isEmpty || entries.isEmpty else { return false }
        if bytes > availableUploadBytes { throttled.insert(peer.connection) }
        if availableUploadBytes < .max { availableUploadBytes = max(0, availableUploadBytes - bytes) }
        out.append(.send(.pooledTransactions(requestID: request.id, EncodedList(encoded: items)), to: [peer]))
        let served = entries.prefix(items.count)
        peers.states[index].announcements.recordFetches(served.count(where: \.isPushed))
        // A request at the limits implies further requests, which pushes would duplicate.
        if request.hashes.count < limits.hashesPerRequest, bytes + bytes / max(1, items.count) <= limits.bytesPerRequest
        {
            resumePushing(after: served, to: index, &peers, pool)
        }
        return true
    }

    /// Pushes the announced successors of transactions that a peer has just fetched. Otherwise a sender that keeps
    /// sending would always have an announced predecessor, and never return to the faster path.
    private func resumePushing(
        after served: ArraySlice<PoolEntry>, to index: Int, _ peers: inout GossipPeers, _ pool: TransactionPool
    ) {
        var seen: Set<Address> = []
        for last in served.reversed() where seen.insert(last.sender).inserted {
            let next: ArraySlice<PoolEntry> = (pool.queue(of: last.sender)?.ready(from: last.nonce &+ 1) ?? [])
                .prefix(limits.hashesPerRequest)
                .prefix { $0.isPushed && peers.knowledge(of: $0.hash, at: index) == .announced }
            guard !next.isEmpty, choose(among: peers, for: last)[index] else { continue }
            for entry in next {
                peers.states[index].enqueue(.init(hash: entry.hash), inFull: true, limit: limits.queuePerPeer)
            }
        }
    }
}
