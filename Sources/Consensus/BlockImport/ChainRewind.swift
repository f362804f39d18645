import StarlingBlocks
import StarlingKeyValue
package import StarlingStorage

/// Deletes the blocks after a canonical one, including finalized blocks and side branches. The node must be stopped.
///
/// Deleted blocks are verified and executed again if they arrive again; `ChainImporter.setHead` doesn't cause this.
/// The chain's rules can therefore be changed after a rewind.
package struct ChainRewind {
    private let chain: ChainStore
    private let target: UInt64

    /// - Parameter target: the number of the new head. `ChainStore.rewindObstacle` must not report it as pruned.
    package init(_ chain: ChainStore, to target: UInt64) {
        // Don't prune state history during the rewind: this may be an archive node.
        var chain = chain
        chain.statesKept = .max
        self.chain = chain
        self.target = target
    }

    /// Deletes the newest blocks in one atomic batch, which leaves a consistent chain.
    ///
    /// - Returns: the number of the new head. Call it again until that is the target.
    package func step(maxBlocks: UInt64 = 64) throws -> UInt64 {
        guard let head = try chain.head(), head.number > target else { return target }
        let number = head.number - min(head.number - target, maxBlocks)
        guard let hash = try chain.canonicalHash(number), let block = try chain.head(hash) else {
            throw StorageError.damaged(reason: "the header of block \(number) is missing")
        }
        var batch = WriteBatch()
        _ = try Reorganization(from: head, to: block, body: nil, chain: chain).write(into: &batch, chain)
        if let state = try chain.stateHead()?.block, try state.number > number || !chain.isCanonical(state.hash) {
            try chain.moveState(to: BlockID(number: number, hash: hash), in: &batch)
        }
        for finality in [Finality.safe, .finalized] where try chain.newest(finality)?.number ?? 0 > number {
            batch.put(finality, hash)
        }
        try ChainTail(chain).deleteBlocks(from: number + 1, in: &batch)
        try chain.store.write(batch, durable: true)
        return number
    }
}
