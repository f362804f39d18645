import Synchronization

/// An in-memory store, for tests, the simulator, and nodes that persist nothing.
public final class MemoryStore: KeyValueStore {
    private let tables = Mutex<[Column: SortedTable]>([:])
    /// Up to 32 MiB of decoded values.
    public let objectCache: HashCache<any AnyObject & Sendable>? = HashCache(maxBytes: 32 << 20)

    /// Creates an empty store.
    public init() {}

    /// Creates an independent copy of a store. The two share memory until one is written.
    package init(copying other: MemoryStore) { tables.withLock { $0 = other.tables.withLock { $0 } } }

    /// The number of entries in a table.
    public func count(_ column: Column) -> Int { tables.withLock { $0[column]?.count ?? 0 } }

    /// The size of a table: the bytes of its keys and values.
    ///
    /// - Complexity: O(entries).
    public func byteCount(_ column: Column) -> Int {
        var count = 0
        scan(column, from: nil, reverse: false, limit: .max) { key, value in
            count += key.count + value.count
            return true
        }
        return count
    }

    public func get(_ key: [UInt8], in column: Column) -> [UInt8]? { tables.withLock { $0[column]?[key] } }

    public func write(_ batch: WriteBatch, durable: Bool) {
        tables.withLock { tables in
            for change in batch.changes {
                switch change {
                case .put(let column, let key, let value): tables[column, default: SortedTable()].set(key, to: value)
                case .delete(let column, let key): tables[column]?.remove(key)
                case .deleteRange(let column, let start, let end): tables[column]?.remove(from: start, to: end)
                }
            }
        }
    }

    public func scan(
        _ column: Column, from start: [UInt8]?, reverse: Bool, limit: Int,
        _ body: (_ key: [UInt8], _ value: [UInt8]) -> Bool
    ) {
        // A copy of the table is a copy of references; `body` runs without the lock, so it may use the store.
        guard let table = tables.withLock({ $0[column] }) else { return }
        table.scan(from: start, reverse: reverse, limit: limit, body)
    }

    public func snapshot() -> any KeyValueReader { Snapshot(tables: tables.withLock { $0 }, objectCache: objectCache) }

    /// Replaces tables by those of a snapshot. Returns false if it is another store's.
    func adopt(_ columns: [Column], of snapshot: any KeyValueReader) -> Bool {
        guard let snapshot = snapshot as? Snapshot else { return false }
        tables.withLock { tables in for column in columns { tables[column] = snapshot.tables[column] } }
        return true
    }

    /// A copy of references: a write copies the part of a table that it changes.
    private struct Snapshot: KeyValueReader {
        let tables: [Column: SortedTable]
        let objectCache: HashCache<any AnyObject & Sendable>?

        func get(_ key: [UInt8], in column: Column) -> [UInt8]? { tables[column]?[key] }

        func scan(
            _ column: Column, from start: [UInt8]?, reverse: Bool, limit: Int,
            _ body: (_ key: [UInt8], _ value: [UInt8]) -> Bool
        ) {
            tables[column]?.scan(from: start, reverse: reverse, limit: limit, body)
        }
    }
}
