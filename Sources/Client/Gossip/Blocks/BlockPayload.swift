package import StarlingBlocks
package import StarlingDevP2P
import StarlingPrimitives
import StarlingRLP

/// A block as a payload of `st.piece/1`: the proposer's compact block, which all nodes forward unchanged.
///
/// No peer can supply missing transactions before it has validated the block, so the compact block carries enough
/// repair symbols for receivers to reconstruct it from their pools alone.
package struct BlockPayload: Sendable {
    /// The minimum size of a block's transactions. Smaller blocks use only `blocks/1`.
    package static let minTransactionBytes: Int = 512 << 10
    /// How long a request for an announced block is delayed while its pieces are arriving.
    package static let patience: Duration = .milliseconds(500)

    /// The reconstructed block, which hasn't been validated.
    package let block: Block
    /// The transactions that the pool lacked.
    package let lack: RepairSize?

    /// Encodes a block that this node has produced. Returns nil if repair symbols can't cover what pools usually lack,
    /// or if a proposal has already carried the transactions.
    package static func encode(_ own: GossipBlock, nonce: UInt64, gossip: BlockGossip) -> [UInt8]? {
        let block: Block = own.block
        guard !block.isAmong(gossip.proposed) else { return nil }
        let parts: Int = block.transactions.reduce(0) { $0 + BlockRepair.partCount($1.size) }
        guard let demand = gossip.demand.forPieces(transactions: block.transactions.count, parts: parts) else {
            return nil
        }
        let prefilled: [Int] = gossip.limits.prefilled(in: block, brought: [], fresh: gossip.fresh)
        var writer: RLPWriter = RLPWriter()
        writer.write(
            CompactBlock(
                block, totalDifficulty: own.totalDifficulty, nonce: nonce, prefilled: prefilled, demand: demand))
        return writer.bytes
    }

    /// Reconstructs a block. Returns nil if the payload is malformed, if transactions are missing, or if the block is
    /// known or far from the head.
    package init?(
        _ bytes: [UInt8], subject: TopicMessageID, from peer: Peer, gossip: BlockGossip, pool: TransactionPool
    ) {
        guard let compact = try? CompactBlock(rlp: bytes) else { return nil }
        let (hash, number): (Hash32, UInt64) = (compact.header.hash, compact.header.number)
        guard TopicMessageID(prefixOf: hash) == subject, !gossip.isKnown(hash),
            gossip.limits.isNear(number, head: gossip.headNumber),
            var form = try? CompactForm(compact, hash: hash, from: peer, isPulled: false)
        else { return nil }
        form.match(CompactForm.Source(pool, gossip, number: number))
        guard let block = form.block else { return nil }
        (self.block, lack) = (block, form.lack(of: block))
    }
}
