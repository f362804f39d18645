import CRocksDB
import StarlingLibC
import Synchronization

/// The keys at which a scan of a table enters one of its files.
struct FileBoundaries: Sendable {
    /// The first key of each file, ascending.
    private var firstKeys: [[UInt8]] = []
    /// The last key of each file, descending.
    private var lastKeys: [[UInt8]] = []

    init(of table: RocksTable) {
        let metadata = rocksdb_get_column_family_metadata_cf(table.database, table.handle)
        defer { rocksdb_column_family_metadata_destroy(metadata) }
        for number in 0..<rocksdb_column_family_metadata_get_level_count(metadata) {
            let level = rocksdb_column_family_metadata_get_level_metadata(metadata, number)
            defer { rocksdb_level_metadata_destroy(level) }
            for index in 0..<rocksdb_level_metadata_get_file_count(level) {
                let file = rocksdb_level_metadata_get_sst_file_metadata(level, index)
                defer { rocksdb_sst_file_metadata_destroy(file) }
                firstKeys.append(Self.key { rocksdb_sst_file_metadata_get_smallestkey(file, $0) })
                lastKeys.append(Self.key { rocksdb_sst_file_metadata_get_largestkey(file, $0) })
            }
        }
        firstKeys.sort { $0.lexicographicallyPrecedes($1) }
        lastKeys.sort { $1.lexicographicallyPrecedes($0) }
    }

    private static func key(_ copy: (UnsafeMutablePointer<Int>) -> UnsafeMutablePointer<CChar>?) -> [UInt8] {
        var count = 0
        let bytes = copy(&count)
        defer { rocksdb_free(bytes) }
        return [UInt8](UnsafeRawBufferPointer(start: bytes, count: count))
    }

    /// Returns the boundaries that follow `start` in the direction of a scan, in that order.
    func keys(after start: [UInt8]?, reverse: Bool) -> ArraySlice<[UInt8]> {
        let keys = reverse ? lastKeys : firstKeys
        guard let start else { return keys[...] }
        var range = keys.indices
        while !range.isEmpty {
            let middle = range.lowerBound + range.count / 2
            let isPassed = start.withUnsafeBytes { Self.isReached(keys[middle], by: $0, reverse: reverse) }
            range = isPassed ? middle + 1..<range.upperBound : range.lowerBound..<middle
        }
        return keys[range.lowerBound...]
    }

    /// Whether a scan at `key` is at or past a boundary.
    static func isReached(_ boundary: [UInt8], by key: UnsafeRawBufferPointer, reverse: Bool) -> Bool {
        let common = min(key.count, boundary.count)
        var order = key.baseAddress.map { Int(memcmp($0, boundary, common)) } ?? 0
        if order == 0 { order = key.count - boundary.count }
        return reverse ? order <= 0 : order >= 0
    }

    /// The boundaries of one table, which are read again when its files have changed.
    final class Cache: Sendable {
        private let last: Mutex<(version: UInt64, boundaries: FileBoundaries)?> = Mutex(nil)

        func boundaries(of table: RocksTable) -> FileBoundaries {
            let version = table.fileVersion
            return last.withLock { last in
                if let last, last.version == version { return last.boundaries }
                let boundaries = FileBoundaries(of: table)
                last = (version, boundaries)
                return boundaries
            }
        }
    }
}
