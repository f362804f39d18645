package import StarlingKeyValue
import StarlingPrimitives

extension ChainStore {
    /// Modifies the head state as if the head block had made the changes. Earlier states are unaffected, and the next
    /// block builds on the modified state.
    ///
    /// The state root then differs from the header's, so no other node could follow: it is for development chains only.
    ///
    /// - Parameter diff: the changes, committed by the `StateTries` of the head state.
    /// - Throws: `notKept` if there is no state.
    package func amendState(by diff: StateDiff, in batch: inout WriteBatch) throws(StateError) {
        guard let block = try inStorage({ () throws(StorageError) in try stateHead() })?.block, let nodes = diff.nodes
        else {
            throw .notKept(.zero)
        }
        let record = try inStorage { () throws(StorageError) in try StateRecord(of: block, in: store) }
        try inStorage { () throws(StorageError) in try StateHistorySource.invalidate(block, in: store, &batch) }
        for row in diff.rows + nodes {
            let key = Schema.historyKey(row.key, block)
            // The history needs the value before the block. It already has it if the block itself changed this record.
            if try inStorage({ () throws(StorageError) in try store.get(key, in: .stateHistory) }) == nil {
                batch.put(.stateHistory, key, row.old ?? [])
            }
            batch.set(row.key, to: row.new)
        }
        for (hash, code) in diff.codes { batch.put(code: code, hash: hash) }
        batch.put(state: diff.root, after: block, parent: record?.parent ?? .zero)
    }
}
