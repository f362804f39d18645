import StarlingBlocks
import StarlingKeyValue
import StarlingPrimitives
import StarlingStorage

/// The move of the canonical chain from one block to another. For a child of the head, it only adds that block.
///
/// It follows headers, because blocks of either branch may have no body: pruned, or not yet backfilled.
struct Reorganization {
    /// The blocks that leave the canonical chain, ascending.
    private(set) var dropped: [BlockID] = []
    /// The blocks that join the canonical chain, ascending.
    private(set) var added: [BlockID] = []
    /// The common ancestor of both branches.
    private(set) var ancestor: BlockID
    private let head: BlockID
    /// The new head's body, which may not be stored yet.
    private let headBody: BlockBody?

    /// - Parameters:
    ///   - current: the head.
    ///   - block: the new head. Its ancestors must be in the store; the block itself needn't be.
    /// - Complexity: O(blocks since the common ancestor).
    init(from current: ChainHead, to block: ChainHead, body: BlockBody?, chain: ChainStore) throws(StorageError) {
        head = BlockID(number: block.number, hash: block.hash)
        headBody = body
        ancestor = head
        let isAncestor: Bool = block.number <= current.number ? try chain.isCanonical(block.hash) : false
        if !isAncestor {
            added = [head]
            ancestor = BlockID(number: block.number - 1, hash: block.header.parentHash)
        }
        while ancestor.hash != current.hash, try chain.canonicalHash(ancestor.number) != ancestor.hash {
            let (number, hash): (UInt64, Hash32) = (ancestor.number, ancestor.hash)
            guard number > 0, let header = try chain.header(number: number, hash: hash) else {
                throw .damaged(reason: "block \(block.hash) has no stored ancestor \(number)")
            }
            added.append(ancestor)
            ancestor = BlockID(number: number - 1, hash: header.parentHash)
        }
        added.reverse()
        var number: UInt64 = ancestor.number + 1
        while number <= current.number, let hash = try chain.canonicalHash(number) {
            dropped.append(BlockID(number: number, hash: hash))
            number += 1
        }
    }

    /// Moves the safe block back to `ancestor` if it is above it. If the finalized block is above it too, this returns
    /// its number and resets both to the genesis block, because the consensus client may then declare any block again.
    static func lowerFinality(to ancestor: BlockID, in batch: inout WriteBatch, _ chain: ChainStore)
        throws(StorageError)
        -> UInt64?
    {
        guard try chain.newest(.safe)?.number ?? 0 > ancestor.number else { return nil }
        batch.put(.safe, ancestor.hash)
        guard let finalized = try chain.newest(.finalized), finalized.number > ancestor.number else { return nil }
        guard let genesis = try chain.canonicalHash(0) else { throw .damaged(reason: "the genesis block is missing") }
        batch.put(.safe, genesis)
        batch.put(.finalized, genesis)
        return finalized.number
    }

    /// Adds the changes to a batch. Deletions come first, because a transaction or number may be in both branches.
    ///
    /// It loads one body at a time, so only the batch's index entries grow with the depth.
    ///
    /// - Returns: the transactions for `ImportOutcome`, within its limits.
    func write(
        into batch: inout WriteBatch, _ chain: ChainStore
    ) throws(StorageError) -> (dropped: [Transaction], added: [Transaction]) {
        let limit = ImportOutcome.maxDroppedTransactions
        var listed = (dropped: [Transaction](), added: [Transaction]())
        for block in dropped {
            let transactions = try chain.body(number: block.number, hash: block.hash)?.transactions ?? []
            batch.deleteCanonical(block.number, transactions: transactions)
            listed.dropped += transactions.prefix(limit - listed.dropped.count)
        }
        var gap: ClosedRange<UInt64>?
        for block in added {
            let body = block == head ? headBody : try chain.body(number: block.number, hash: block.hash)
            let transactions = body?.transactions ?? []
            batch.put(canonical: block.hash, number: block.number, transactions)
            if listed.added.isEmpty {
                listed.added = transactions
            } else if listed.added.count < limit || block == head {
                listed.added += transactions
            }
            if body == nil { gap = (gap?.lowerBound ?? block.number)...block.number }
        }
        batch.putHead(head.hash)
        if let gap { try ChainHistory(chain).addGap(gap, to: &batch) }
        if dropped.count > added.count { try ChainHistory(chain).endPrunedRange(at: head.number + 1, in: &batch) }
        return listed
    }
}
