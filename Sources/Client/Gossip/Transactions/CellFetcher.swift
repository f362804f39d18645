import StarlingBlocks
import StarlingDevP2P
import StarlingEthWire
import StarlingPrimitives
import StarlingSansIO

/// Fetches the blobs of transactions that came without them, as cells (eth/72, EIP-8070).
///
/// Any 64 of a blob's 128 cells suffice. They are requested from one announcer after the other, the lowest first, because the
/// first half is the blob itself. `TransactionFetcher` keeps the announcers, and takes over again if they have too few. If a
/// request is late (`PendingFetch`), another announcer is asked too, and whichever cells arrive first are used.
struct CellFetcher: Sendable {
    enum Outcome {
        /// The transaction has the received cells in place of its blobs.
        case complete(PooledTransaction)
        /// More cells are needed, or the peer doesn't have them, or is late.
        case pending
        /// The response doesn't match the request.
        case breach
    }

    /// The origin of a transaction's parts.
    struct Copy: Sendable {
        /// The peer that sent the transaction with its proofs.
        let prover: Peer
        /// The responses with cells, in order.
        var parts: [(peer: Peer, cells: CellMask)] = []

        var cells: CellMask { parts.reduce(.none) { $0.union($1.cells) } }
    }

    private struct Entry: Sendable {
        let transaction: PooledTransaction
        var copy: Copy
        /// The cells of all parts, as they came.
        var received: [ArraySlice<UInt8>] = []
    }

    private struct Request: Sendable {
        let id: UInt64
        let hash: Hash32
        let cells: CellMask
        var fetch: PendingFetch
    }

    /// Whether blobs are wanted at all.
    var isEnabled = false
    /// Whether the validation can recover blobs from any cells. Otherwise only the first half is fetched.
    var takesAnyCells: Bool = false
    private let limits: TransactionGossipLimits
    private var entries: [Hash32: Entry] = [:]
    /// The keys of `entries`, in the order of arrival.
    private var order: [Hash32] = []
    /// Oldest first.
    private var requests: [Request] = []
    private var lastID: UInt64 = 0
    /// The highest ID of a request that was abandoned.
    private var lastAbandoned: UInt64 = 0
    /// The completed transactions that are being validated.
    var validating: [Hash32: Copy] = [:]

    init(limits: TransactionGossipLimits) { self.limits = limits }

    var deadline: Instant? { requests.lazy.map(\.fetch.checkAt).min() }

    /// The responses that aren't late.
    var expected: [Downlink.Expectation] {
        requests.compactMap { $0.fetch.stage == .expected ? $0.fetch.response : nil }
    }

    /// Whether a transaction waits for its blobs.
    func contains(_ hash: Hash32) -> Bool { entries[hash] != nil }

    /// The part of a peer's announced cells that this node can use.
    func usable(_ announced: CellMask, of peer: Peer) -> CellMask {
        guard isEnabled else { return .none }
        guard EthVersion(of: peer).hasCells else { return .all }
        return takesAnyCells ? announced : CellMask.data.isSubset(of: announced) ? .data : .none
    }

    /// Ends the validation of a transaction. Returns the peers that may have spoiled its copy, and reports one that has sent invalid
    /// blobs or proofs. Proofs of the wrong version are no offence: the peer may not have reached the fork.
    mutating func validated(
        _ hash: Hash32, _ error: PoolError?, sender: Peer?, _ out: inout Outbox<TransactionGossipAction>
    ) -> [ConnectionID] {
        let copy = validating.isEmpty ? nil : validating.removeValue(forKey: hash)
        guard let error else { return [] }
        let suppliers = error == .falseBlobs ? copy?.parts.map(\.peer) : copy.map { [$0.prover] }
        let suspects = suppliers ?? sender.map { [$0] } ?? []
        if error == .falseBlobs || error == .falseProofs, suspects.count == 1 {
            out.append(.fault(.falseCells, by: suspects[0]))
        }
        return suspects.map(\.connection)
    }

    /// The number of further transactions of a peer that may wait. Other peers can't take the room for one round of its requests.
    func room(for connection: ConnectionID) -> Int {
        let own = entries.values.count { $0.copy.prover.connection == connection }
        let shared = max(0, limits.waitingForCells - entries.count, limits.cellRequestsPerPeer - own)
        return min(shared, limits.waitingForCellsPerPeer - own)
    }

    /// Adds an unknown transaction without its blobs, unless the pool would refuse it anyway.
    ///
    /// - Returns: its offers if there is no room for it now.
    mutating func add(
        _ transaction: PooledTransaction, from peer: Peer, pool: TransactionPool, _ fetcher: inout TransactionFetcher
    ) -> [(connection: ConnectionID, offer: GossipPeer.Offer)] {
        guard (try? pool.check(transaction.transaction)) != nil else {
            discard(transaction.hash, &fetcher)
            return []
        }
        guard room(for: peer.connection) > 0 else { return fetcher.withdraw(transaction.hash) }
        entries[transaction.hash] = Entry(transaction: transaction, copy: Copy(prover: peer))
        order.append(transaction.hash)
        return []
    }

    /// Gives up a transaction that won't be validated.
    mutating func discard(_ hash: Hash32, _ fetcher: inout TransactionFetcher) {
        validating[hash] = nil
        fetcher.forget(hash)
    }

    mutating func remove(_ hash: Hash32) {
        if entries.removeValue(forKey: hash) != nil { order.removeAll { $0 == hash } }
    }

    /// Removes a peer. Others are asked in its place, also for its transactions that wait beyond the shared limit.
    mutating func peerLeft(_ peer: Peer, _ fetcher: inout TransactionFetcher) {
        requests.removeAll { $0.fetch.peer == peer }
        for hash in order.reversed() where entries.count > limits.waitingForCells && entries[hash]?.copy.prover == peer
        {
            remove(hash)
            fetcher.failed(hash, suspects: [])
        }
    }

    /// Handles the requests that are late. A peer's requests time out together, which is one offence.
    mutating func expire(
        _ link: Downlink, _ fetcher: inout TransactionFetcher, _ out: inout Outbox<TransactionGossipAction>,
        now: Instant
    ) {
        for index in requests.indices {
            while let stage = requests[index].fetch.advance(link, timeout: limits.requestTimeout, now: now) {
                let request = requests[index]
                let peer = request.fetch.peer
                if stage == .timedOut, requests.count(where: { $0.fetch.peer == peer && $0.fetch.hasTimedOut }) == 1 {
                    out.append(.offence(.requestTimeout, by: peer))
                }
                guard stage == .abandoned else { continue }
                lastAbandoned = max(lastAbandoned, request.id)
                fetcher.lacksCells(of: request.hash, request.fetch.peer.connection)
            }
        }
        requests.removeAll { $0.fetch.stage == .abandoned }
    }

    /// Requests cells for the transactions that expect none, as far as the budget allows.
    mutating func request(
        _ peers: borrowing GossipPeers, _ fetcher: inout TransactionFetcher, _ budget: inout FetchBudget,
        _ out: inout Outbox<TransactionGossipAction>, now: Instant
    ) {
        guard !order.isEmpty else { return }
        var asked = Dictionary(grouping: requests, by: \.fetch.peer.connection).mapValues(\.count)
        // A peer that owes a late response gets no further request.
        let late = Set(requests.filter { $0.fetch.stage != .expected }.map(\.fetch.peer.connection))
        let expecting = Set(requests.filter { $0.fetch.stage == .expected }.map(\.hash))
        for hash in order where !expecting.contains(hash) {
            guard let entry = entries[hash] else { continue }
            let have = entry.copy.cells
            guard fetcher.cellHolders(of: hash).reduce(have, { $0.union($1.cells) }).count >= BlobSidecar.dataCells
            else {
                remove(hash)
                fetcher.failed(hash, suspects: [])
                continue
            }
            let holders = fetcher.cellHolders(of: hash, besides: late).filter { !$0.cells.isSubset(of: have) }
            guard holders.reduce(have, { $0.union($1.cells) }).count >= BlobSidecar.dataCells else {
                fetcher.cellsAreLate(of: hash)
                continue
            }
            let holder = holders.first {
                asked[$0.connection, default: 0] < limits.cellRequestsPerPeer && budget.hasRoom(for: $0.connection)
            }
            guard let holder, let index = peers.index(of: holder.connection) else { continue }
            let peer = peers.states[index].peer
            let cells = CellMask(holder.cells.subtracting(have).indices.prefix(BlobSidecar.dataCells - have.count))
            let bytes = entry.transaction.transaction.blobHashes.count * cells.count * BlobSidecar.bytesPerCell
            let fetch = budget.request(bytes: bytes, of: peer, patience: fetcher.patience(for: peer), now: now)
            lastID += 1
            requests.append(Request(id: lastID, hash: hash, cells: cells, fetch: fetch))
            asked[holder.connection, default: 0] += 1
            out.append(.send(.getCells(requestID: lastID, CellsRequest(hashes: [hash], cells: cells)), to: [peer]))
        }
    }

    /// Handles a response. A peer that doesn't deliver is no longer an announcer.
    mutating func received(
        _ response: CellsResponse, requestID: UInt64, from peer: Peer, _ fetcher: inout TransactionFetcher
    ) -> Outcome {
        guard let index = requests.firstIndex(where: { $0.id == requestID && $0.fetch.peer == peer }) else {
            return requestID == 0 || requestID > lastAbandoned ? .breach : .pending
        }
        let request = requests.remove(at: index)
        let hash = request.hash
        let mask = request.cells
        guard var entry = entries[hash] else { return .pending }
        let count = entry.transaction.transaction.blobHashes.count * mask.count
        // Unrequested transactions are ignored, like missing ones.
        let isMatch = response.hashes == [hash] && response.cells == mask
        guard isMatch, let cells = try? response.decodeGroup(0, limit: count), cells.count == count else {
            fetcher.lacksCells(of: hash, peer.connection)
            return isMatch || response.hashes.count > 1 || !response.cells.isSubset(of: mask) ? .breach : .pending
        }
        // Other peers may have been faster with some of them. A whole copy replaces those, so that its sender alone answers for it.
        if mask.count == BlobSidecar.dataCells {
            entry = Entry(transaction: entry.transaction, copy: Copy(prover: entry.copy.prover))
        }
        let have = entry.copy.cells
        let used = mask.subtracting(have).indices.prefix(BlobSidecar.dataCells - have.count)
        guard !used.isEmpty else { return .pending }
        let isUsed = mask.indices.map(used.contains)
        entry.copy.parts.append((peer, CellMask(used)))
        entry.received += cells.indices.filter { isUsed[$0 % mask.count] }.map { cells[$0] }
        entries[hash] = entry
        guard entry.copy.cells.count == BlobSidecar.dataCells else { return .pending }
        remove(hash)
        let blobs = stride(from: 0, to: entry.received.count, by: BlobSidecar.dataCells).map {
            entry.received[$0...].prefix(BlobSidecar.dataCells).flatMap { $0 }
        }
        guard let complete = try? PooledTransaction(encoded: entry.transaction.encoded(replacingBlobsBy: blobs)[...])
        else {
            fetcher.failed(hash, suspects: [entry.copy.prover.connection])
            return .pending
        }
        validating[hash] = entry.copy
        return .complete(complete)
    }
}
