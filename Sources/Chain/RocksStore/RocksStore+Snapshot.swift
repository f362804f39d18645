import CRocksDB
public import StarlingKeyValue
import Synchronization

extension RocksStore {
    public func snapshot() throws(StorageError) -> any KeyValueReader {
        try enter()
        defer { gate.leave() }
        let before = rows.versions
        guard let snapshot = rocksdb_create_snapshot(database) else {
            throw .failed(reason: "RocksDB returned no snapshot")
        }
        let address = UInt(bitPattern: snapshot)
        snapshots.withLock { _ = $0.insert(address) }
        let versions = zip(before, rows.versions).map { $0 == $1 ? $0 : nil }
        return Snapshot(store: self, address: address, options: ReadOptions(snapshot: snapshot), versions: versions)
    }

    /// Releases a snapshot, unless `close` has done it.
    fileprivate func release(snapshot address: UInt) {
        snapshots.withLock { snapshots in
            if snapshots.remove(address) != nil {
                rocksdb_release_snapshot(database, OpaquePointer(bitPattern: address))
            }
        }
    }

    func releaseSnapshots() {
        for address in snapshots.withLock({ $0 }) { release(snapshot: address) }
    }

    /// A consistent view of the store. Reads throw `closed` once the store is closed.
    private final class Snapshot: KeyValueReader {
        private let store: RocksStore
        private let address: UInt
        private let options: ReadOptions
        /// The version of each cached table; nil for one that was being written when the snapshot was taken.
        private let versions: [RowCache.Version?]

        init(store: RocksStore, address: UInt, options: ReadOptions, versions: [RowCache.Version?]) {
            (self.store, self.address, self.options, self.versions) = (store, address, options, versions)
        }

        var objectCache: HashCache<any AnyObject & Sendable>? { store.objectCache }
        var readFailures: ReadFailures? { store.readFailures }

        deinit { store.release(snapshot: address) }

        func get(_ key: [UInt8], in column: Column) throws(StorageError) -> [UInt8]? {
            try store.get(key, in: column, options, at: versions)
        }

        func scan(
            _ column: Column, from start: [UInt8]?, reverse: Bool, limit: Int,
            _ body: (_ key: [UInt8], _ value: [UInt8]) -> Bool
        ) throws(StorageError) {
            try store.scan(column, from: start, reverse: reverse, limit: limit, options) { body(Array($0), Array($1)) }
        }

        func scanInPlace(
            _ column: Column, from start: [UInt8], limit: Int,
            _ body: (_ key: UnsafeRawBufferPointer, _ value: UnsafeRawBufferPointer) -> Bool
        ) throws(StorageError) {
            try store.scan(column, from: start, reverse: false, limit: limit, options, body)
        }

        func scanInPlace(
            _ column: Column, from start: [UInt8], within prefix: [UInt8], limit: Int,
            _ body: (_ key: UnsafeRawBufferPointer, _ value: UnsafeRawBufferPointer) -> Bool
        ) throws(StorageError) {
            try store.scan(column, from: start, reverse: false, limit: limit, options.limited(to: prefix), body)
        }
    }
}
