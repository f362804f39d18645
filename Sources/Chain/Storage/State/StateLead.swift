package import StarlingBlocks
package import StarlingKeyValue

/// The executed blocks by which the state tables are ahead of the canonical chain.
///
/// A batch of payloads advances the state head before any of them becomes the chain's head. Meanwhile the state of the
/// chain's head is read through the history.
package struct StateLead: Sendable {
    /// The maximum number of blocks.
    package static let maxCount: Int = 1_024

    /// The blocks that aren't canonical, from the state head downwards.
    package let blocks: [BlockID]
    /// The canonical block that they build on.
    let base: BlockID

    /// Returns nil unless the state head is above the chain's head, on a branch whose states are kept.
    init?(_ head: StateHead, in store: any KeyValueReader) throws(StorageError) {
        // The steps of `applyRepairStep` have synthetic hashes, which aren't in `numbers`.
        guard try store.canonicalBlock(head.block.number) == nil, try store.number(of: head.block.hash) != nil
        else { return nil }
        var blocks: [BlockID] = []
        var block = head.block
        repeat {
            guard blocks.count < Self.maxCount, block.number > head.rowsFrom,
                let parent = try StatePath.parent(of: block, in: store)
            else { return nil }
            blocks.append(block)
            block = parent
        } while try !store.isCanonical(block)
        self.blocks = blocks
        base = block
    }

    /// Returns nil unless the state tables are ahead of the canonical chain.
    package init?(_ chain: ChainStore) throws(StorageError) {
        guard let head = try chain.stateHead() else { return nil }
        try self.init(head, in: chain.store)
    }

    /// Returns the last executed block: the state head, or the chain's head if the tables are ahead of it and its state
    /// is kept.
    package static func executedBlock(of chain: ChainStore) throws(StorageError) -> BlockID? {
        guard let state = try chain.stateHead() else { return nil }
        guard try StateLead(state, in: chain.store) != nil, let head = try chain.head(),
            try chain.hasRecord(in: .states, number: head.number, hash: head.hash)
        else { return state.block }
        return BlockID(number: head.number, hash: head.hash)
    }
}
