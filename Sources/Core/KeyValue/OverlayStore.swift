import Synchronization

/// A writable view of a database snapshot. Its writes stay in memory, and never reach the database.
///
/// It is meant for the writes of a few blocks, because each scan sorts all keys that were written to its column.
package final class OverlayStore: KeyValueStore {
    private struct Table {
        /// Nil marks a deleted key.
        var values: [[UInt8]: [UInt8]?] = [:]
        var deletedRanges: [KeyRange] = []

        /// Whether the snapshot's entry was overwritten or deleted.
        func hides(_ key: [UInt8]) -> Bool { values[key] != nil || deletedRanges.contains { $0.contains(key) } }
    }

    private struct KeyRange {
        let start: [UInt8]
        let end: [UInt8]?

        func contains(_ key: [UInt8]) -> Bool {
            !key.lexicographicallyPrecedes(start) && end.map { key.lexicographicallyPrecedes($0) } ?? true
        }
    }

    private let base: any KeyValueReader
    private let tables: Mutex<[Column: Table]> = Mutex([:])

    package init(_ base: any KeyValueReader) { self.base = base }

    package func get(_ key: [UInt8], in column: Column) throws(StorageError) -> [UInt8]? {
        guard let table = tables.withLock({ $0[column] }), table.hides(key) else {
            return try base.get(key, in: column)
        }
        return table.values[key] ?? nil
    }

    package func scan(
        _ column: Column, from start: [UInt8]?, reverse: Bool, limit: Int, _ body: ([UInt8], [UInt8]) -> Bool
    ) throws(StorageError) {
        guard let table = tables.withLock({ $0[column] }) else {
            return try base.scan(column, from: start, reverse: reverse, limit: limit, body)
        }
        func precedes(_ first: [UInt8], _ second: [UInt8]) -> Bool {
            reverse ? second.lexicographicallyPrecedes(first) : first.lexicographicallyPrecedes(second)
        }
        var written = table.values.compactMapValues { $0 }.filter { !precedes($0.key, start ?? $0.key) }
            .sorted { precedes($0.key, $1.key) }[...]
        var remaining = limit
        func emit(_ key: [UInt8], _ value: [UInt8]) {
            if remaining > 0 { remaining = body(key, value) ? remaining - 1 : 0 }
        }
        try base.scan(column, from: start, reverse: reverse, limit: .max) { key, value in
            while let next = written.first, !precedes(key, next.key) {
                emit(next.key, next.value)
                written.removeFirst()
            }
            if !table.hides(key) { emit(key, value) }
            return remaining > 0
        }
        for entry in written { emit(entry.key, entry.value) }
    }

    package func write(_ batch: WriteBatch, durable: Bool) {
        tables.withLock { tables in
            for change in batch.changes {
                switch change {
                case .put(let column, let key, let value): tables[column, default: Table()].values[key] = value
                case .delete(let column, let key): tables[column, default: Table()].values[key] = .some(nil)
                case .deleteRange(let column, let start, let end):
                    let (table, range) = (tables[column] ?? Table(), KeyRange(start: start, end: end))
                    tables[column] = Table(
                        values: table.values.filter { !range.contains($0.key) },
                        deletedRanges: table.deletedRanges + [range])
                }
            }
        }
    }

    package func snapshot() -> any KeyValueReader {
        let copy = OverlayStore(base)
        copy.tables.withLock { $0 = tables.withLock { $0 } }
        return copy
    }
}
