package import Chain
package import KeyValue
import Primitives

/// The executed blocks by which the state tables are ahead of the canonical chain.
///
/// The tables follow a batch of payloads before any of them is the head. Meanwhile the head's state is read through the history.
package struct StateLead: Sendable {
    /// The maximum number of blocks.
    package static let maxCount: Int = 1_024

    /// The blocks that aren't canonical, from the state's head downwards.
    package let blocks: [BlockID]
    /// The canonical block that they build on.
    let base: BlockID

    /// Returns nil unless the state's head is above the chain's head, on a branch whose states are kept.
    init?(_ head: StateHead, in store: any KeyValueReader) throws(StorageError) {
        // The steps of a state repair have hashes that are no block's.
        guard try store.get(Schema.numberKey(head.block.number), in: .canonical) == nil,
            try store.get(head.block.hash.bytes, in: .numbers) != nil
        else { return nil }
        var blocks: [BlockID] = []
        var block = head.block
        repeat {
            guard blocks.count < Self.maxCount, block.number > head.rowsFrom,
                let parent = try StatePath.parent(of: block, in: store)
            else { return nil }
            blocks.append(block)
            block = parent
        } while try store.get(Schema.numberKey(block.number), in: .canonical) != block.hash.bytes
        self.blocks = blocks
        base = block
    }

    /// Returns nil unless the state tables are ahead of the canonical chain.
    package init?(_ chain: ChainStore) throws(StorageError) {
        guard let head = try chain.stateHead() else { return nil }
        try self.init(head, in: chain.store)
    }

    /// Returns how far the chain is executed: the state's head, or the chain's head if the tables are ahead of its state.
    package static func executedBlock(of chain: ChainStore) throws(StorageError) -> BlockID? {
        guard let state = try chain.stateHead() else { return nil }
        guard try StateLead(state, in: chain.store) != nil, let head = try chain.head(),
            try chain.hasRecord(in: .states, number: head.number, hash: head.hash)
        else { return state.block }
        return BlockID(number: head.number, hash: head.hash)
    }
}
