import Chain
import DevP2P
import EthWire
import Primitives
import SansIO

/// Fetches the blobs of transactions that came without them, as cells from their announcers (eth/72, EIP-8070).
///
/// It always fetches the first half of the cells, which is the blob itself. A consensus client that samples columns could do
/// with fewer.
///
///     transaction without blobs -> requested from one announcer -> complete
///                                  <- no or few cells, timeout: the next announcer; none left: given up
struct CellFetcher: Sendable {
    enum Outcome {
        case complete(PooledTransaction)
        /// The peer doesn't have the cells, or is late.
        case missing
        /// The response doesn't match the request.
        case breach
    }

    private struct Entry: Sendable {
        let transaction: PooledTransaction
        /// The peer that sent the transaction.
        let sender: ConnectionID
        /// The peers to ask, in order.
        var sources: [Peer]
        var isRequested = false
    }

    private static let cells = CellMask.data

    /// Whether blobs are wanted at all.
    var isEnabled = false
    private let limits: TransactionGossipLimits
    private var entries: [Hash32: Entry] = [:]
    /// The keys of `entries`, in the order of arrival.
    private var order: [Hash32] = []
    private var requests: RequestTable<Hash32>
    /// The peers that sent the proofs of transactions that are being validated.
    private var provers: [Hash32: Peer] = [:]
    /// The other announcers of those transactions, to be asked if the proofs are invalid.
    private var alternatives: [Hash32: (transaction: Transaction, peers: [Peer])] = [:]

    init(limits: TransactionGossipLimits) {
        self.limits = limits
        requests = RequestTable(maxPerPeer: limits.cellRequestsPerPeer, maxCount: limits.waitingForCells)
    }

    var deadline: Instant? { requests.deadline }

    /// Whether a transaction waits for its blobs.
    func contains(_ hash: Hash32) -> Bool { entries[hash] != nil }

    /// Adds a transaction without its blobs. Beyond the limits it is ignored.
    ///
    /// - Parameter others: the other peers that have the blobs.
    mutating func add(_ transaction: PooledTransaction, from peer: Peer, others: [Peer]) {
        let hash = transaction.hash
        guard entries[hash] == nil, entries.count < limits.waitingForCells,
            entries.values.count(where: { $0.sender == peer.connection }) < limits.waitingForCellsPerPeer
        else { return }
        entries[hash] = Entry(
            transaction: transaction, sender: peer.connection, sources: [peer] + others.filter { $0 != peer })
        order.append(hash)
        provers[hash] = peer
    }

    /// Records another peer that has the blobs of a waiting transaction.
    mutating func announced(_ hash: Hash32, by peer: Peer) {
        guard let entry = entries[hash], EthVersion(of: peer).hasCells, !entry.sources.contains(peer) else { return }
        entries[hash]?.sources.append(peer)
    }

    /// Removes a peer. Others are asked in its place.
    mutating func peerLeft(_ peer: Peer) {
        for failed in requests.removeAll(of: peer) { entries[failed.pending]?.isRequested = false }
        for hash in order { entries[hash]?.sources.removeAll { $0 == peer } }
    }

    /// Removes and returns the peer that sent the proofs of a transaction whose validation has ended.
    mutating func takeProver(of hash: Hash32) -> Peer? {
        alternatives[hash] = nil
        return contains(hash) ? nil : provers.removeValue(forKey: hash)
    }

    /// Returns the other announcers of a transaction that is being validated.
    func otherAnnouncers(of hash: Hash32) -> (transaction: Transaction, peers: [Peer])? { alternatives[hash] }

    /// Ends the validation of a transaction, and returns the peer that sent invalid blobs or proofs, if any. The proofs
    /// come with the transaction, and the blobs from any peer that has them. Proofs of the wrong version are no
    /// offence: the peer may not have reached the fork.
    ///
    /// - Parameter sender: the peer that sent the blobs.
    mutating func culprit(of hash: Hash32, _ error: PoolError?, sender: Peer?) -> Peer? {
        let prover: Peer? = takeProver(of: hash) ?? sender
        switch error {
        case .falseBlobs: return sender
        case .falseProofs: return prover
        default: return nil
        }
    }

    /// Reports the peers whose requests have timed out, and sends new requests.
    mutating func advance(_ peers: borrowing GossipPeers, _ out: inout Outbox<TransactionGossipAction>, now: Instant) {
        while let failed = requests.popTimedOut(now: now) {
            if let index = peers.index(of: failed.connection) {
                out.append(.offence(.requestTimeout, by: peers.states[index].peer))
            }
            entries[failed.pending]?.isRequested = false
        }
        for hash in order {
            guard let entry = entries[hash], !entry.isRequested else { continue }
            guard !entry.sources.isEmpty else {
                giveUp(hash)
                continue
            }
            let free = entry.sources.firstIndex { requests.count(of: $0) < limits.cellRequestsPerPeer }
            guard let free else { continue }
            let peer = entry.sources[free]
            let timeout: Duration = peer.scaled(limits.requestTimeout)
            guard let id = requests.add(hash, to: peer, timeout: timeout, now: now) else { continue }
            out.append(.send(.getCells(requestID: id, CellsRequest(hashes: [hash], cells: Self.cells)), to: [peer]))
            entries[hash]?.sources.remove(at: free)
            entries[hash]?.isRequested = true
        }
    }

    /// Handles a response.
    mutating func received(_ response: CellsResponse, requestID: UInt64, from peer: Peer) -> Outcome {
        let hash: Hash32
        switch requests.answer(requestID, from: peer) {
        case .late: return .missing
        case .unsolicited: return .breach
        case .expected(let pending): hash = pending
        }
        guard let entry = entries[hash] else { return .missing }
        entries[hash]?.isRequested = false
        guard response.hashes.count <= 1, response.cells.isSubset(of: Self.cells) else { return .breach }
        // Unrequested transactions are ignored, like missing ones.
        guard response.hashes == [hash], response.cells == Self.cells else { return .missing }
        let count = entry.transaction.transaction.blobHashes.count
        guard let cells = try? response.decodeGroup(0, limit: count * BlobSidecar.dataCells),
            cells.count == count * BlobSidecar.dataCells
        else { return .breach }
        let blobs = (0..<count).map { blob in
            cells[blob * BlobSidecar.dataCells..<(blob + 1) * BlobSidecar.dataCells].flatMap { $0 }
        }
        let encoded = entry.transaction.encoded(replacingBlobsBy: blobs)
        guard let complete = try? PooledTransaction(encoded: encoded[...]) else { return .breach }
        alternatives[hash] = (complete.transaction, ([peer] + entry.sources).filter { $0.connection != entry.sender })
        remove(hash)
        return .complete(complete)
    }

    private mutating func giveUp(_ hash: Hash32) {
        remove(hash)
        provers[hash] = nil
    }

    private mutating func remove(_ hash: Hash32) {
        entries[hash] = nil
        order.removeAll { $0 == hash }
    }
}
