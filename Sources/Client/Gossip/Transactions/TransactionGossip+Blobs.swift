import Chain
import DevP2P
import EthWire
import Primitives
import SansIO

// Blobs as cells (eth/72, EIP-8070).
extension TransactionGossip {
    /// Starts fetching the blobs of transactions that came without them.
    mutating func completeBlobs(
        of transactions: [PooledTransaction], from peer: Peer, pool: TransactionPool, now: Instant
    ) {
        for transaction in transactions {
            recordArrival(of: transaction.hash)
            let others = announcers(of: transaction).filter { EthVersion(of: $0).hasCells }
            // Don't fetch blobs for a transaction that the pool would refuse anyway.
            guard isUnknown(transaction.hash, pool: pool, now: now),
                (try? pool.check(transaction.transaction)) != nil
            else { continue }
            cells.add(transaction, from: peer, others: others)
            if !cells.contains(transaction.hash) {
                peers.fetchAgain(transaction.transaction, from: others.filter { $0 != peer }, now: now)
            }
        }
        cells.advance(peers, &actions, now: now)
    }

    mutating func receivedCells(
        _ id: UInt64, _ response: CellsResponse, from peer: Peer, pool: TransactionPool, now: Instant
    ) {
        switch cells.received(response, requestID: id, from: peer) {
        case .complete(let transaction):
            deliver([transaction], from: peer, pool: pool, now: now)
            if validating[transaction.hash] == nil { _ = cells.takeProver(of: transaction.hash) }
        case .missing: break
        case .breach: actions.append(.fault(.falseCells, by: peer))
        }
        cells.advance(peers, &actions, now: now)
    }
}
