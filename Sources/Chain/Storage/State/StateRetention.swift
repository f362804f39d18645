import StarlingBlocks
package import StarlingKeyValue
import StarlingRLP

/// The number of states that a database keeps. It is stored, so that a start with other options doesn't delete an archive.
package struct StateRetention: Sendable {
    private let chain: ChainStore

    package init(_ chain: ChainStore) { self.chain = chain }

    /// Returns the smallest `statesKept` that preserves the states that an earlier run was configured to keep.
    ///
    /// - Parameter requested: this run's configured length. A database without a stored length counts as an archive if
    ///   it holds clearly more states than this.
    package func required(requested: UInt64) throws(StorageError) -> UInt64 {
        if let bytes = try chain.store.get(Schema.stateHistoryKey, in: .metadata) {
            guard let length = Schema.number(bytes) else {
                throw .malformedRecord(.metadata, key: Schema.stateHistoryKey, .invalidValue)
            }
            return length
        }
        let depth: UInt64 = try chain.stateHead().map { $0.block.number - min($0.block.number, $0.rowsFrom) } ?? 0
        // States are pruned in whole windows.
        return depth - min(depth, 2 * Schema.historyWindow) > requested ? .max : StateHead.rowsKept
    }

    /// Records the number of states to keep.
    package func set(_ length: UInt64) throws(StorageError) {
        var batch: WriteBatch = WriteBatch()
        batch.put(.metadata, Schema.stateHistoryKey, Schema.numberKey(length))
        try chain.store.write(batch, durable: true)
    }
}
