import Chain
import KeyValue
import Primitives
import Storage

/// The move of the canonical chain from one block to another. For a child of the head, it only adds that block.
///
/// It follows headers, because blocks of either branch may have no body: pruned, or not yet backfilled.
struct Reorganization {
    /// A block that joins or leaves the canonical chain.
    struct Entry {
        let number: UInt64
        let hash: Hash32
        let body: BlockBody?

        var transactions: [Transaction] { body?.transactions ?? [] }
    }

    /// The blocks that leave the canonical chain, ascending.
    private(set) var dropped: [Entry] = []
    /// The blocks that join the canonical chain, ascending.
    private(set) var added: [Entry] = []
    /// The last block that both branches have.
    private(set) var ancestor: BlockID
    private let head: Hash32

    /// - Parameters:
    ///   - current: the head.
    ///   - block: the new head. Its ancestors must be in the store; the block itself needn't be.
    /// - Complexity: O(blocks since the common ancestor), which are all held in memory.
    init(from current: ChainHead, to block: ChainHead, body: BlockBody?, chain: ChainStore) throws(StorageError) {
        head = block.hash
        ancestor = BlockID(number: block.number, hash: block.hash)
        let isAncestor: Bool = block.number <= current.number ? try chain.isCanonical(block.hash) : false
        if !isAncestor {
            added = [Entry(number: block.number, hash: block.hash, body: body)]
            ancestor = BlockID(number: block.number - 1, hash: block.header.parentHash)
        }
        while ancestor.hash != current.hash, try chain.canonicalHash(ancestor.number) != ancestor.hash {
            let (number, hash): (UInt64, Hash32) = (ancestor.number, ancestor.hash)
            guard number > 0, let header = try chain.header(number: number, hash: hash) else {
                throw .damaged(reason: "block \(head) has no stored ancestor \(number)")
            }
            added.append(Entry(number: number, hash: hash, body: try chain.body(number: number, hash: hash)))
            ancestor = BlockID(number: number - 1, hash: header.parentHash)
        }
        added.reverse()
        var number: UInt64 = ancestor.number + 1
        while number <= current.number, let hash = try chain.canonicalHash(number) {
            dropped.append(Entry(number: number, hash: hash, body: try chain.body(number: number, hash: hash)))
            number += 1
        }
    }

    /// Adds the changes to a batch. Deletions come first, because a transaction or number may be in both branches.
    func write(into batch: inout WriteBatch, _ chain: ChainStore) throws(StorageError) {
        for block in dropped { batch.deleteCanonical(block.number, transactions: block.transactions) }
        for block in added { batch.put(canonical: block.hash, number: block.number, block.transactions) }
        batch.putHead(head)
        if let first = added.first(where: { $0.body == nil }), let last = added.last(where: { $0.body == nil }) {
            try ChainHistory(chain).addGap(first.number...last.number, to: &batch)
        }
    }
}
