import CRocksDB

/// RocksDB's options for reading the current data or a snapshot.
///
/// `@unchecked Sendable`: the options are set once, in the initializer.
final class ReadOptions: @unchecked Sendable {
    /// For point reads and short scans, which fill the block cache.
    let short: OpaquePointer
    /// For long scans, which don't fill the block cache.
    let long: OpaquePointer
    private let snapshot: OpaquePointer?
    /// Owned here, because RocksDB doesn't copy the bound.
    private var upperBound: UnsafeMutableBufferPointer<CChar>?

    /// - Parameter end: the key before which scans end; nil for the end of the table.
    init(snapshot: OpaquePointer?, end: [UInt8]? = nil) {
        self.snapshot = snapshot
        short = rocksdb_readoptions_create()
        long = rocksdb_readoptions_create()
        rocksdb_readoptions_set_fill_cache(long, 0)
        for options in [short, long] { snapshot.map { rocksdb_readoptions_set_snapshot(options, $0) } }
        guard let end else { return }
        let bound: UnsafeMutableBufferPointer<CChar> = .allocate(capacity: end.count)
        UnsafeMutableRawBufferPointer(bound).copyBytes(from: end)
        upperBound = bound
        for options in [short, long] {
            rocksdb_readoptions_set_iterate_upper_bound(options, bound.baseAddress, end.count)
        }
    }

    deinit {
        rocksdb_readoptions_destroy(short)
        rocksdb_readoptions_destroy(long)
        upperBound?.deallocate()
    }

    /// Whether a key precedes the end of scans.
    func includes(_ key: [UInt8]) -> Bool {
        upperBound.map { key.lexicographicallyPrecedes(UnsafeRawBufferPointer($0)) } ?? true
    }

    /// Returns options whose scans end after the last key that starts with `prefix`.
    func limited(to prefix: [UInt8]) -> ReadOptions {
        guard let last: Int = prefix.lastIndex(where: { $0 != .max }) else { return self }
        return ReadOptions(snapshot: snapshot, end: prefix[..<last] + [prefix[last] + 1])
    }
}
