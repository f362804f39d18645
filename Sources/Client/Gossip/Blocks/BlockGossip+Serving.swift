import StarlingBlocks
import StarlingDevP2P
import StarlingEthWire
import StarlingPrimitives
import StarlingSansIO
import StarlingTopics

// Peers' requests for whole blocks and for their transactions.
extension BlockGossip {
    /// Responds with transactions of a block that is held and checked. The response is empty if there is no such block
    /// or index: a third party may have caused the peer to ask.
    mutating func respond(
        _ id: UInt64, _ hash: Hash32, _ indices: TransactionIndices, to peer: Peer,
        _ node: inout CapabilityContext<Self>
    ) {
        guard states[peer.connection]?.requests.take(now: node.now) == true else {
            return node.report(.spam, by: peer)
        }
        var transactions: [Transaction] = []
        if let block = held[hash], block.isPushed {
            let all = block.block.block.transactions
            let indices = indices.indices
            if indices.allSatisfy(all.indices.contains) { transactions = indices.map { all[$0] } }
        }
        node.send(.blockTransactions(requestID: id, EncodedList(transactions)), to: peer)
    }

    /// Responds with the requested blocks that are held and checked. Older blocks can be fetched over `eth`. An empty
    /// request is a `RoundTripProbe`.
    mutating func respond(_ id: UInt64, _ hashes: [Hash32], to peer: Peer, _ node: inout CapabilityContext<Self>) {
        guard states[peer.connection]?.requests.take(now: node.now) == true else {
            return node.report(.spam, by: peer)
        }
        if hashes.isEmpty { mesh.peerPulls(peer.connection) }
        var blocks: [GossipBlock] = []
        var bytes = 0
        for hash in hashes where bytes < min(limits.softResponseBytes, availableUploadBytes) {
            guard let block = held[hash], block.isPushed else { continue }
            blocks.append(block.block)
            bytes += block.bytes
        }
        node.send(.blocks(requestID: id, EncodedList(blocks)), to: peer)
    }
}
