import CRocksDB
import StarlingKeyValue

/// Translates a `WriteBatch` into a RocksDB write batch.
struct BatchEncoder {
    let store: RocksStore

    /// The upper bound of an open-ended range, which RocksDB doesn't support. All real keys are shorter.
    private static let afterAllKeys: [UInt8] = [UInt8](repeating: 0xff, count: 256)

    /// Adds the changes to a RocksDB batch. No other write may happen before that batch is written.
    func encode(_ batch: WriteBatch, into changes: OpaquePointer?) throws(StorageError) {
        // Most changes go to the same table as the previous one.
        var last: (column: Column, handle: OpaquePointer)?
        for (index, change) in batch.changes.enumerated() {
            switch change {
            case .put(let column, let key, let value):
                if last?.column != column { last = (column, store.handle(column)) }
                key.withChars { keyBytes in
                    value.withChars { valueBytes in
                        rocksdb_writebatch_put_cf(changes, last?.handle, keyBytes, key.count, valueBytes, value.count)
                    }
                }
            case .delete(let column, let key):
                key.withChars { rocksdb_writebatch_delete_cf(changes, store.handle(column), $0, key.count) }
            case .deleteRange(let column, let start, let end) where sharesInsertionHint(start, in: column):
                for key in try keys(in: column, from: start, to: end, after: batch.changes[..<index]) {
                    key.withChars { rocksdb_writebatch_delete_cf(changes, store.handle(column), $0, key.count) }
                }
            case .deleteRange(let column, let start, let end):
                let end: [UInt8] = end ?? Self.afterAllKeys
                start.withChars { first in
                    end.withChars { last in
                        rocksdb_writebatch_delete_range_cf(
                            changes, store.handle(column), first, start.count, last, end.count)
                    }
                }
            }
        }
    }

    /// Whether a range deletion from this key would use a memtable insertion hint. RocksDB 7.8 shares the hints between its
    /// skip lists of keys and of range deletions, and then aborts with a failed assertion.
    private func sharesInsertionHint(_ start: [UInt8], in column: Column) -> Bool {
        // Columns are compared by name, so only the one that the store was opened with has the table's options.
        let length: UInt8 = store.columns.index(forKey: column).map { store.columns.keys[$0].sortedPrefixLength } ?? 0
        return length > 0 && start.count >= length
    }

    /// Returns the keys of a range that are stored or that `earlier` adds.
    private func keys(
        in column: Column, from start: [UInt8], to end: [UInt8]?, after earlier: ArraySlice<WriteBatch.Change>
    ) throws(StorageError) -> [[UInt8]] {
        func isInRange(_ key: [UInt8]) -> Bool {
            !key.lexicographicallyPrecedes(start) && key.lexicographicallyPrecedes(end ?? Self.afterAllKeys)
        }
        var keys: [[UInt8]] = []
        for case .put(column, let key, _) in earlier where isInRange(key) { keys.append(key) }
        try store.scan(column, from: start, reverse: false, limit: .max) { key, _ in
            guard isInRange(key) else { return false }
            keys.append(key)
            return true
        }
        return keys
    }
}
