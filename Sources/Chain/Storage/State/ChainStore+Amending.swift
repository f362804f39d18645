import Chain
import KeyValue
import Primitives

extension ChainStore {
    /// Changes the state after the head, as if the head's block had done so. The states before stay what they are, and the next
    /// block builds on the new one.
    ///
    /// The state then has another root than the block's header, so no other node could follow: this is for development chains.
    ///
    /// - Parameter diff: the difference, made by `StateTries` of the present state.
    /// - Throws: `notKept` if there is no state.
    package func amendState(by diff: StateDiff, in batch: inout WriteBatch) throws(StateError) {
        guard let block = try inStorage({ () throws(StorageError) in try stateHead() })?.block, let nodes = diff.nodes
        else {
            throw .notKept(.zero)
        }
        let record = try inStorage { () throws(StorageError) in
            try store.get(Schema.blockKey(block.number, block.hash), in: .states)
        }
        try inStorage { () throws(StorageError) in try StateHistorySource.invalidate(block, in: store, &batch) }
        for row in diff.rows + nodes {
            let key = Schema.historyKey(row.key, block)
            // Below the head, the history has the value before the block. If the block has changed the record too, it is there.
            if try inStorage({ () throws(StorageError) in try store.get(key, in: .stateHistory) }) == nil {
                batch.put(.stateHistory, key, row.old ?? [])
            }
            batch.set(row.key, to: row.new)
        }
        for (hash, code) in diff.codes { batch.put(code: code, hash: hash) }
        batch.put(state: diff.root, after: block, parent: record.flatMap { Hash32($0.prefix(32)) } ?? .zero)
    }
}
