package import StarlingBlocks
package import StarlingKeyValue
package import StarlingPrimitives

/// A state that is downloaded, hashed and repaired while the stored one stays in use.
///
/// Only when it is complete is the stored state deleted, and this one copied into the state tables.
package struct IncomingState: Sendable {
    /// A view of the chain that has this state in place of the stored one.
    package let chain: ChainStore
    private let store: any KeyValueStore

    /// Returns nil if the chain has no incoming state.
    package init?(of stored: ChainStore) throws(StorageError) {
        guard try stored.store.get(Schema.outgoingStateKey, in: .metadata) != nil else { return nil }
        (chain, store) = (ChainStore(IncomingStateStore(stored.store)), stored.store)
    }

    /// Begins an empty incoming state, and discards any earlier one.
    package static func begin(in batch: inout WriteBatch) {
        for column in [Column.incomingState, .stagedState, .missingState] { batch.delete(column, from: [], to: nil) }
        batch.put(.metadata, Schema.outgoingStateKey, [1])
    }

    /// Discards this state and the progress of its download. The stored state remains.
    package func discard() throws(StorageError) {
        var batch = WriteBatch()
        Self.begin(in: &batch)
        for key in Schema.stateLoadingKeys { batch.delete(.metadata, key) }
        try store.write(batch, durable: true)
    }

    /// Performs one step of replacing the stored state with this one. It can resume after a crash at any point.
    ///
    /// - Parameter maxBytes: about how much to copy in this step.
    /// - Returns: the new state's block and root after the last step; nil before it.
    package func adopt(maxBytes: Int) throws(StorageError) -> (block: BlockID, root: Hash32)? {
        guard try chain.stateProgress() == nil, let block = try chain.stateHead()?.block,
            let root = try StateRecord(of: block, in: chain.store)?.root
        else { throw .damaged(reason: "the downloaded state is incomplete") }
        try removeOutgoingState()
        for column in [Column.accounts, .slots, .trieNodes] {
            if try copy(column, maxBytes: maxBytes) { return nil }
        }
        var batch: WriteBatch = WriteBatch()
        batch.finishState(after: block, root: root)
        batch.delete(.incomingState, from: [], to: nil)
        try store.write(batch, durable: true)
        // The state is adopted even if this fails. Later compactions then free the space.
        try? store.compact(.incomingState)
        return (block, root)
    }

    private func removeOutgoingState() throws(StorageError) {
        guard try StateHead(store) != nil else { return }
        let columns: [Column] = [.accounts, .slots, .trieNodes, .states, .stateHistory]
        var batch: WriteBatch = WriteBatch()
        for column in columns { batch.delete(column, from: [], to: nil) }
        batch.delete(.metadata, Schema.stateKey)
        try store.write(batch, durable: true)
        for column in columns { try store.compact(column) }
    }

    /// Copies the entries that follow the last one of the column, and returns whether there were any.
    private func copy(_ column: Column, maxBytes: Int) throws(StorageError) -> Bool {
        var start: [UInt8] = []
        try store.scan(column, from: nil, reverse: true, limit: 1) { key, _ in
            start = key + [0]
            return false
        }
        let loader: any SortedLoader = try store.loader(for: column)
        var bytes: Int = 0
        try chain.store.visit(column, from: start) { (key, value) throws(StorageError) in
            try loader.add(ArraySlice(key), ArraySlice(value))
            bytes += key.count + value.count
            return bytes < maxBytes
        }
        if bytes > 0 { try loader.finish() }
        return bytes > 0
    }
}
