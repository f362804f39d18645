import Chain
public import KeyValue
import Primitives
import RLP

// Old bodies, senders, receipts and access lists can be dropped. Headers stay, and so does block 0.
extension ChainStore {
    /// The number of the first block whose history (body, receipts, access list) wasn't dropped; 0 if none was.
    public func historyStart() throws(StorageError) -> UInt64 {
        guard let bytes = try store.get(Schema.historyKey, in: .metadata) else { return 0 }
        guard let number = Schema.number(bytes) else {
            throw .malformedRecord(.metadata, key: Schema.historyKey, .invalidValue)
        }
        return number
    }

    /// Drops the history of blocks below a number.
    ///
    /// - Parameter limit: the maximum number of heights. Call it again until it returns `end`.
    /// - Returns: the number of the first block that keeps its history.
    /// - Complexity: reads the bodies that it drops, for the index of transactions.
    public func dropHistory(below end: UInt64, limit: UInt64) throws(StorageError) -> UInt64 {
        let start = max(1, try historyStart())
        guard start < end else { return start }
        // Where a node has never had any history, there is nothing to walk through.
        let first = max(start, min(end, try firstBody(from: start) ?? end))
        let last = first + min(end - first, limit)
        var batch = WriteBatch()
        let canonical = try canonicalHashes(from: first, count: Int(clamping: last - first))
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

    private func canonicalHashes(from number: UInt64, count: Int) throws(StorageError) -> Set<[UInt8]> {
        var hashes: Set<[UInt8]> = []
        try store.scan(.canonical, from: Schema.numberKey(number), limit: count) { _, hash in
            hashes.insert(hash)
            return true
        }
        return hashes
    }
}
