import Chain
import DevP2P
import EthWire
import Primitives
import SansIO

// Blobs as cells (eth/72, EIP-8070).
extension TransactionGossip {
    /// Has the blobs of transactions fetched that came without them.
    mutating func completeBlobs(
        of transactions: [PooledTransaction], from peer: Peer, pool: TransactionPool, now: Instant
    ) {
        for transaction in transactions {
            let others = announcers(of: transaction).filter { EthVersion(of: $0).hasCells }
            // What the pool would refuse anyway isn't worth its blobs.
            guard isUnknown(transaction.hash, pool: pool, now: now),
                (try? pool.check(transaction.transaction)) != nil
            else { continue }
            cells.add(transaction, from: peer, others: others)
        }
        advanceCells(now: now)
    }

    mutating func receivedCells(
        _ id: UInt64, _ response: CellsResponse, from peer: Peer, pool: TransactionPool, now: Instant
    ) {
        switch cells.received(response, requestID: id, from: peer) {
        case .complete(let transaction):
            deliver([transaction], from: peer, pool: pool, now: now)
            if validating[transaction.hash] == nil { _ = cells.takeProver(of: transaction.hash) }
        case .missing: break
        case .breach: actions.append(.offence(.protocolBreach, by: peer))
        }
        advanceCells(now: now)
    }

    /// Charges whoever has sent false blobs or proofs. They may be two peers: the proofs come with the transaction, the blobs
    /// from any peer that has them. Proofs of the wrong version are no offence: the peer may not have reached the fork.
    ///
    /// - Parameter peer: the peer that sent the blobs.
    mutating func judgeBlobs(of hash: Hash32, _ error: PoolError?, from peer: Peer?) {
        let prover = cells.takeProver(of: hash) ?? peer
        switch error {
        case .falseBlobs: if let peer { actions.append(.offence(.protocolBreach, by: peer)) }
        case .falseProofs: if let prover { actions.append(.offence(.protocolBreach, by: prover)) }
        default: break
        }
    }

    mutating func advanceCells(now: Instant) {
        let (late, requests) = cells.advance(now: now)
        for connection in late {
            guard let peer = peers.states.first(where: { $0.peer.connection == connection })?.peer else { continue }
            actions.append(.offence(.requestTimeout, by: peer))
        }
        for request in requests { actions.append(.send(CellFetcher.message(request), to: [request.peer])) }
    }
}
