package import Chain
import DevP2P
import EthWire
package import Primitives
import SansIO

// Blob transactions, which eth/72 peers send in parts (EIP-8070).
extension TransactionGossip {
    /// Whether the caller recovers blobs from any cells when it validates a transaction (`cellParts`).
    package var takesAnyCells: Bool {
        get { cells.takesAnyCells }
        set { cells.takesAnyCells = newValue }
    }

    /// The cells that a transaction under validation has in place of its blobs, by response; nil if it came whole.
    package func cellParts(of hash: Hash32) -> [CellMask]? { cells.validating[hash]?.parts.map(\.cells) }

    /// The part of a peer's announced cells that this node can use.
    func usableCells(_ announced: CellMask, of peer: Peer) -> CellMask {
        guard takesBlobs else { return .none }
        guard EthVersion(of: peer).hasCells else { return .all }
        return takesAnyCells ? announced : CellMask.data.isSubset(of: announced) ? .data : .none
    }

    /// Whether a copy of a transaction has arrived, and its blobs are being fetched or checked.
    func isBeingChecked(_ hash: Hash32) -> Bool { validating[hash] != nil || cells.contains(hash) }

    /// Starts fetching the blobs of transactions that came without them.
    mutating func completeBlobs(
        of transactions: [PooledTransaction], from peer: Peer, pool: TransactionPool, now: Instant
    ) {
        for transaction in transactions {
            recordArrival(of: transaction.hash)
            if !fetcher.checking(transaction, from: peer) { actions.append(.fault(.misannounced, by: peer)) }
            guard isUnknown(transaction.hash, pool: pool, now: now) else { continue }
            // Don't fetch blobs for a transaction that the pool would refuse anyway.
            if (try? pool.check(transaction.transaction)) == nil {
                fetcher.forget(transaction.hash)
            } else if !cells.add(transaction, from: peer) {
                postponeOffers(of: transaction.hash, now: now)
            }
        }
    }

    mutating func receivedCells(
        _ id: UInt64, _ response: CellsResponse, from peer: Peer, pool: TransactionPool, now: Instant
    ) {
        switch cells.received(response, requestID: id, from: peer, &fetcher) {
        case .complete(let transaction):
            deliver([transaction], from: peer, pool: pool, now: now)
            if validating[transaction.hash] == nil {
                cells.validating[transaction.hash] = nil
                fetcher.forget(transaction.hash)
            }
        case .pending: break
        case .breach: actions.append(.fault(.falseCells, by: peer))
        }
        advanceFetches(now: now)
    }

    /// Moves the announcements of a transaction that can't be handled now to the backlogs of their peers.
    mutating func postponeOffers(of hash: Hash32, now: Instant) {
        for (connection, offer) in fetcher.withdraw(hash) {
            if let index = peers.index(of: connection) { peers.postpone(offer, of: index, now: now) }
        }
    }

    /// Asks the announcers again after a copy was refused, and reports the peer that sent invalid blobs or proofs. The proofs come
    /// with the transaction, and the blobs from any peers that have them. Proofs of the wrong version are no offence: the
    /// peer may not have reached the fork.
    mutating func copyFailed(_ hash: Hash32, _ error: PoolError, _ copy: CellFetcher.Copy?, sender: Peer?, now: Instant)
    {
        let suppliers = error == .falseBlobs ? copy?.parts.map(\.peer) : copy.map { [$0.prover] }
        let suspects = suppliers ?? sender.map { [$0] } ?? []
        if error == .falseBlobs || error == .falseProofs, suspects.count == 1 {
            actions.append(.fault(.falseCells, by: suspects[0]))
        }
        guard fetcher.contains(hash) else { return }
        fetcher.failed(hash, suspects: suspects.map(\.connection))
        advanceFetches(now: now)
    }
}
