package import StarlingBlocks
package import StarlingKeyValue
package import StarlingPrimitives

/// The stored senders of each block's transactions.
///
/// They are derived data: a reader that finds no valid record recovers them from the signatures.
package struct SenderTable: Sendable {
    private let chain: ChainStore
    private var store: any KeyValueStore { chain.store }

    package init(_ chain: ChainStore) { self.chain = chain }

    /// The sender of each of a block's transactions; nil if they aren't stored, or if the record is damaged.
    package func senders(of block: BlockID) throws(StorageError) -> [Address]? {
        try store.get(Schema.blockKey(block.number, block.hash), in: .senders).flatMap {
            SenderRecord.decode($0, of: block.hash)
        }
    }

    /// Stores senders that a reader has recovered. It may run on any thread, concurrently with imports and pruning.
    ///
    /// Does nothing while the store can't be written.
    package func backfill(senders: [Address], of block: BlockID) throws(StorageError) {
        guard store.failure == nil, !senders.isEmpty else { return }
        var batch: WriteBatch = WriteBatch()
        batch.put(senders: senders, of: block)
        try store.write(batch, durable: false)
        // A batch that removes the block after the write above also deletes the record. This check covers one that came before.
        if try chain.contains(block.hash), try chain.hasRecord(in: .bodies, number: block.number, hash: block.hash) {
            return
        }
        batch = WriteBatch()
        batch.delete(.senders, Schema.blockKey(block.number, block.hash))
        try store.write(batch, durable: false)
    }
}

extension WriteBatch {
    /// Adds the sender of each of a block's transactions. An empty block has no record.
    package mutating func put(senders: [Address], of block: BlockID) {
        guard !senders.isEmpty else { return }
        put(.senders, Schema.blockKey(block.number, block.hash), SenderRecord.encode(senders, of: block.hash))
    }
}
