import StarlingBlocks
public import StarlingKeyValue
import StarlingPrimitives
import StarlingRLP

// History pruning deletes old bodies, senders, receipts and access lists. Headers and block 0 are kept.
extension ChainStore {
    /// The number of the first block whose history (body, receipts, access list) isn't pruned; 0 if nothing is pruned.
    public func historyStart() throws(StorageError) -> UInt64 { try store.historyStart() }

    /// Prunes the history of the blocks below `end`.
    ///
    /// - Parameter limit: the maximum number of heights per call. Repeat the call until it returns `end`.
    /// - Returns: the number of the first block that keeps its history.
    /// - Complexity: reads each pruned body, to remove its transactions from the index.
    package func dropHistory(below end: UInt64, limit: UInt64) throws(StorageError) -> UInt64 {
        let start = max(1, try historyStart())
        guard start < end else { return start }
        // Skip the blocks whose history was never downloaded.
        let first = max(start, min(end, try firstBody(from: start) ?? end))
        let last = first + min(end - first, limit)
        var batch = WriteBatch()
        let canonical = Set(try store.canonicalHashes(from: first, limit: Int(clamping: last - first)).map(\.bytes))
        for column in [Column.bodies, .receipts, .accessLists] {
            try store.scan(column, from: Schema.numberKey(first)) { key, value in
                guard let number = Schema.number(key.prefix(8)), number < last else { return false }
                if column == .bodies, canonical.contains(Array(key.dropFirst(8))),
                    let body = try? BlockBody(rlp: value)
                {
                    for transaction in body.transactions { batch.delete(.transactions, transaction.hash.bytes) }
                }
                batch.delete(column, key)
                // Deleted without a lookup, because a reader may store the senders before this batch is written.
                if column == .bodies { batch.delete(.senders, key) }
                return true
            }
        }
        batch.put(.metadata, Schema.historyKey, Schema.numberKey(last))
        try store.write(batch, durable: false)
        return last
    }

    private func firstBody(from number: UInt64) throws(StorageError) -> UInt64? {
        var found: UInt64?
        try store.scan(.bodies, from: Schema.numberKey(number), limit: 1) { key, _ in
            found = Schema.number(key.prefix(8))
            return false
        }
        return found
    }
}
