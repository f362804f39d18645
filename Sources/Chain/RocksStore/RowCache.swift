public import StarlingKeyValue
import Synchronization

/// Caches point reads, including those of absent keys, for the columns with `isCached`. RocksDB's block cache saves the
/// disk access, but not the search of the memtables and of each level, and it spends 4 KiB on each row.
///
/// Writes update the cached rows. So each row has its current value, and the first table version that had this value. A
/// snapshot uses only rows that are no newer than itself.
final class RowCache: Sendable {
    /// Identifies a table's contents between two writes.
    typealias Version = UInt64

    /// The version and generation counters of one column.
    final class Table: Sendable {
        /// The position among the cached tables.
        let number: Int
        /// The lower bits count the writes in progress, and the upper bits count the finished ones.
        private let writes: Atomic<UInt64> = Atomic(0)
        private let bulkChanges: Atomic<UInt32> = Atomic(0)
        private static let finishedWrite: UInt64 = 1 << 16

        fileprivate init(number: Int) { self.number = number }

        /// The current version; nil during a write.
        var version: Version? {
            let writes = writes.load(ordering: .sequentiallyConsistent)
            return writes.isMultiple(of: Self.finishedWrite) ? writes / Self.finishedWrite : nil
        }

        /// The version for rows that a running write updates: above all earlier versions, and at most the first version
        /// that includes the write.
        fileprivate var nextVersion: Version { writes.load(ordering: .sequentiallyConsistent) / Self.finishedWrite + 1 }

        fileprivate func beginWrite() { writes.wrappingAdd(1, ordering: .sequentiallyConsistent) }
        fileprivate func endWrite() { writes.wrappingAdd(Self.finishedWrite - 1, ordering: .sequentiallyConsistent) }

        /// Makes all cached rows unreachable.
        fileprivate func invalidate() { bulkChanges.wrappingAdd(1, ordering: .sequentiallyConsistent) }

        fileprivate func key(_ bytes: [UInt8]) -> RowRing.Key {
            RowRing.Key(bytes, generation: bulkChanges.load(ordering: .sequentiallyConsistent) << 8 | UInt32(number))
        }
    }

    private final class Shard: Sendable {
        let ring: Mutex<RowRing>

        init(bytes: Int) { ring = Mutex(RowRing(bytes: bytes)) }
    }

    private static let shardCount: Int = 16

    private let shards: [Shard]
    /// The cached columns. They are so few that a linear search is faster than a dictionary.
    private let columns: [Column]
    private let tables: [Table]

    init(bytes: Int, columns: [Column]) {
        self.columns = columns.filter(\.isCached)
        shards = (0..<Self.shardCount).map { _ in Shard(bytes: bytes / Self.shardCount) }
        tables = self.columns.indices.map(Table.init)
    }

    /// Nil if the column isn't cached.
    subscript(column: Column) -> Table? { columns.firstIndex(of: column).map { tables[$0] } }

    /// The current version of each table, by its number.
    var versions: [Version?] { tables.map(\.version) }

    /// Returns the cached value of a key, or else the result of `read`.
    ///
    /// - Parameters:
    ///   - key: the key to look up.
    ///   - table: its table.
    ///   - version: the version that `read` sees, or one that was current just before.
    ///   - read: reads the key from the database.
    func value<Failure: Error>(
        of key: [UInt8], in table: Table, at version: Version, read: () throws(Failure) -> [UInt8]?
    ) throws(Failure) -> [UInt8]? {
        let key = table.key(key)
        let shard = shard(key)
        if let value = shard.ring.withLock({ $0.value(of: key, at: version) }) { return value }
        let value = try read()
        // A write that starts after this check finds the row, and updates it.
        shard.ring.withLock { if table.version == version { $0.insert(value, for: key, since: version) } }
        return value
    }

    /// Returns the current value of a key; nil if it isn't cached, or absent. It never waits for another thread.
    func currentValue(of key: [UInt8], in table: Table) -> [UInt8]? {
        guard let version = table.version else { return nil }
        let key = table.key(key)
        return shard(key).ring.withLockIfAvailable { $0.value(of: key, at: version) ?? nil } ?? nil
    }

    /// Runs `write`, which applies the batch to the database, and updates the cache. Such calls must not overlap.
    func applying<Failure: Error>(_ batch: WriteBatch, _ write: () throws(Failure) -> Void) throws(Failure) {
        var changed: [Table] = []
        forEachChange(of: batch) { table, _ in if !changed.contains(where: { $0 === table }) { changed.append(table) } }
        for table in changed { table.beginWrite() }
        defer { for table in changed { table.endWrite() } }
        do throws(Failure) { try write() } catch {
            for table in changed { table.invalidate() }
            throw error
        }
        forEachChange(of: batch) { table, change in
            switch change {
            case .put(_, let key, let value): update(value, for: key, in: table)
            case .delete(_, let key): update(nil, for: key, in: table)
            case .deleteRange: table.invalidate()
            }
        }
    }

    /// Runs `change`, which may change any row of the column.
    func invalidating(_ column: Column, _ change: () -> Void) {
        let table = self[column]
        table?.beginWrite()
        change()
        table?.invalidate()
        table?.endWrite()
    }

    private func update(_ value: [UInt8]?, for key: [UInt8], in table: Table) {
        let key = table.key(key)
        shard(key).ring.withLock { $0.update(value, for: key, since: table.nextVersion) }
    }

    /// Calls `body` with the changes of cached tables.
    private func forEachChange(of batch: WriteBatch, _ body: (Table, WriteBatch.Change) -> Void) {
        // Most changes go to the same table as the previous one.
        var last: (column: Column, table: Table?)?
        for change in batch.changes {
            switch change {
            case .put(let column, _, _), .delete(let column, _), .deleteRange(let column, _, _):
                if last?.column != column { last = (column, self[column]) }
            }
            if let table = last?.table { body(table, change) }
        }
    }

    /// Selects a shard by the middle bits of the hash, because `RowRing` uses the highest and the lowest.
    private func shard(_ key: RowRing.Key) -> Shard { shards[Int(key.hash >> 16) % Self.shardCount] }
}

extension RocksStore {
    public func cachedValue(of key: [UInt8], in column: Column) -> [UInt8]? {
        rows[column].flatMap { rows.currentValue(of: key, in: $0) }
    }
}
