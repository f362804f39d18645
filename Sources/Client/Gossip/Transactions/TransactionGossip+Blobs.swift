package import StarlingBlocks
import StarlingDevP2P
import StarlingEthWire
package import StarlingPrimitives
import StarlingSansIO

// Blob transactions, which eth/72 peers send in parts (EIP-8070).
extension TransactionGossip {
    /// Fetches any cells, not only the first half. The caller must recover the blobs when it validates a transaction (`cellParts`).
    package mutating func acceptAnyCells() { cells.takesAnyCells = true }

    /// The cells that a transaction under validation has in place of its blobs, by response; nil if it came whole.
    package func cellParts(of hash: Hash32) -> [CellMask]? { cells.validating[hash]?.parts.map(\.cells) }

    /// Whether a copy of a transaction has arrived, and its blobs are being fetched or checked.
    func isBeingChecked(_ hash: Hash32) -> Bool { validating[hash] != nil || cells.contains(hash) }

    /// Starts fetching the blobs of transactions that came without them.
    mutating func completeBlobs(
        of transactions: [PooledTransaction], from peer: Peer, pool: TransactionPool, now: Instant
    ) {
        for transaction in transactions {
            peers.recordArrival(of: transaction.hash, fetcher)
            if !fetcher.checking(transaction, from: peer) { actions.append(.fault(.misannounced, by: peer)) }
            guard isUnknown(transaction.hash, pool: pool, now: now) else { continue }
            peers.postpone(cells.add(transaction, from: peer, pool: pool, &fetcher), now: now)
        }
    }

    mutating func receivedCells(
        _ id: UInt64, _ response: CellsResponse, from peer: Peer, pool: TransactionPool, now: Instant
    ) {
        switch cells.received(response, requestID: id, from: peer, &fetcher) {
        case .complete(let transaction):
            deliver([transaction], from: peer, pool: pool, now: now)
            if validating[transaction.hash] == nil { cells.discard(transaction.hash, &fetcher) }
        case .pending: break
        case .breach: actions.append(.fault(.falseCells, by: peer))
        }
        advanceFetches(now: now)
    }
}
