import CRocksDB
import StarlingKeyValue

/// A column family of an open database.
struct RocksTable {
    let database: OpaquePointer
    let handle: OpaquePointer

    var fileBytes: UInt64 { property("live-sst-files-size") }
    /// The size of the writes that are only in memory and in the write-ahead log.
    var memoryBytes: UInt64 { property("cur-size-all-mem-tables") }
    /// Whether the database slows down or stops the writes of all tables.
    var isThrottled: Bool { property("is-write-stopped") > 0 || property("actual-delayed-write-rate") > 0 }
    /// The number of files in level 0.
    var uncompactedFiles: Int { text("num-files-at-level0").flatMap { Int($0) } ?? 0 }

    /// A number that changes whenever the table's files do.
    var fileVersion: UInt64 { property("current-super-version-number") }

    /// The estimated number of entries.
    var entries: UInt64 {
        property("num-entries-active-mem-table") + property("num-entries-imm-mem-tables") + entriesInFiles
    }

    /// Returns the value of a key; nil if it is absent.
    func get(_ key: [UInt8], _ options: ReadOptions) throws(StorageError) -> [UInt8]? {
        let slice: OpaquePointer? = try RocksStore.checked { error in
            key.withChars { rocksdb_get_pinned_cf(database, options.short, handle, $0, key.count, error) }
        }
        guard let slice else { return nil }
        defer { rocksdb_pinnableslice_destroy(slice) }
        var count: Int = 0
        let bytes: UnsafePointer<CChar>? = rocksdb_pinnableslice_value(slice, &count)
        return [UInt8](UnsafeRawBufferPointer(start: bytes, count: count))
    }

    /// The largest scan limit that still fills the block cache. Short scans serve peers, which request the same data
    /// again. A longer scan reads each block once, so caching would only evict other blocks.
    private static let maxCachedScan: Int = 1 << 17

    /// Every scan goes through this method.
    ///
    /// If RocksDB 7.8 can't read a file that an iterator steps into, it drops the error, and continues without that file's level
    /// (facebook/rocksdb#11782). A seek does report the error. So the iterator seeks to each file boundary before it passes on a
    /// key beyond it, or ends.
    func scan(
        from start: [UInt8]?, reverse: Bool, limit: Int, _ options: ReadOptions, _ files: FileBoundaries.Cache,
        _ body: (_ key: UnsafeRawBufferPointer, _ value: UnsafeRawBufferPointer) -> Bool
    ) throws(StorageError) {
        let chosen = limit <= Self.maxCachedScan ? options.short : options.long
        let iterator = rocksdb_create_iterator_cf(database, chosen, handle)
        // The iterator refers to the options' upper bound.
        defer { withExtendedLifetime(options) { rocksdb_iter_destroy(iterator) } }
        func seek(_ key: [UInt8]) {
            key.withChars {
                reverse
                    ? rocksdb_iter_seek_for_prev(iterator, $0, key.count) : rocksdb_iter_seek(iterator, $0, key.count)
            }
        }
        var boundaries = files.boundaries(of: self).keys(after: start, reverse: reverse)
        if let start {
            seek(start)
        } else {
            reverse ? rocksdb_iter_seek_to_last(iterator) : rocksdb_iter_seek_to_first(iterator)
        }
        var left = limit
        while left > 0 {
            guard rocksdb_iter_valid(iterator) != 0 else {
                // An iterator becomes invalid at an error as well as at its end.
                try RocksStore.checked { rocksdb_iter_get_error(iterator, $0) }
                guard let boundary = boundaries.popFirst(), options.includes(boundary) else { return }
                seek(boundary)
                continue
            }
            var count = 0
            let keyStart = rocksdb_iter_key(iterator, &count)
            let key = UnsafeRawBufferPointer(start: keyStart, count: count)
            if let boundary = boundaries.first, FileBoundaries.isReached(boundary, by: key, reverse: reverse) {
                seek(boundaries.removeFirst())
                continue
            }
            let value = rocksdb_iter_value(iterator, &count)
            left -= 1
            guard body(key, UnsafeRawBufferPointer(start: value, count: count)), left > 0 else { return }
            if reverse { rocksdb_iter_prev(iterator) } else { rocksdb_iter_next(iterator) }
        }
    }

    /// Reads all entries, including those under range tombstones, which compactions still read.
    func verify(progress: (Double) -> Bool) throws(StorageError) {
        let options = ReadOptions(snapshot: nil)
        rocksdb_readoptions_set_ignore_range_deletions(options.long, 1)
        let iterator = rocksdb_create_iterator_cf(database, options.long, handle)
        defer { withExtendedLifetime(options) { rocksdb_iter_destroy(iterator) } }
        let total = Double(entries + 1)
        var count = 0
        rocksdb_iter_seek_to_first(iterator)
        while rocksdb_iter_valid(iterator) != 0 {
            if count.isMultiple(of: 1_024), !progress(min(1, Double(count) / total)) { return }
            count += 1
            rocksdb_iter_next(iterator)
        }
        try RocksStore.checked { rocksdb_iter_get_error(iterator, $0) }
    }

    private func property(_ name: String) -> UInt64 {
        var value: UInt64 = 0
        return rocksdb_property_int_cf(database, handle, "rocksdb." + name, &value) == 0 ? value : 0
    }

    private func text(_ name: String) -> String? {
        guard let text = rocksdb_property_value_cf(database, handle, "rocksdb." + name) else { return nil }
        defer { rocksdb_free(text) }
        return String(cString: text)
    }

    /// The estimated number of entries in SST files. RocksDB's own estimate omits files that it hasn't read since
    /// opening.
    private var entriesInFiles: UInt64 {
        guard let text = text("aggregated-table-properties") else { return 0 }
        let fields: [Substring] = text.split(separator: ";").map { $0.drop { $0 == " " } }
        func number(_ name: String) -> UInt64 {
            fields.first { $0.hasPrefix(name + "=") }.flatMap { UInt64($0.dropFirst(name.count + 1)) } ?? 0
        }
        let (entries, removed): (UInt64, UInt64) = (number("# entries"), number("# deletions"))
        return entries - min(entries, 2 * removed)
    }

    var hasEmptyMemtable: Bool { property("num-entries-active-mem-table") == 0 }

    /// Writes the memtables to files.
    func flush(_ error: RocksStore.ErrorText) {
        let options: OpaquePointer? = rocksdb_flushoptions_create()
        defer { rocksdb_flushoptions_destroy(options) }
        rocksdb_flush_cf(database, options, handle, error)
    }
}

// Each batch writes its number to `default`. RocksDB's own sequence number can't reveal a lost batch, because it is
// also stored in the manifest.
extension RocksTable {
    private static let batchKey: [UInt8] = Array("batch".utf8)

    func batchNumber() throws(StorageError) -> UInt64 {
        UInt64(littleEndianBytes: try get(Self.batchKey, ReadOptions(snapshot: nil)) ?? [])
    }

    func put(batchNumber: UInt64, into batch: OpaquePointer?) {
        Self.batchKey.withChars { key in
            batchNumber.littleEndianBytes.withChars {
                rocksdb_writebatch_put_cf(batch, handle, key, Self.batchKey.count, $0, 8)
            }
        }
    }
}

extension [RocksTable] {
    /// Makes the error of a new write failure permanent if RocksDB can't recover from it.
    ///
    /// RocksDB 7.8 replaces a failed log only when it flushes a memtable. If all are empty, it reports a recovery but keeps the log,
    /// and the next write fails an assertion, which ends the process.
    func escalating(_ error: StorageError) -> StorageError {
        guard case .diskFull(let reason) = error, reason.hasSuffix(".log"), allSatisfy(\.hasEmptyMemtable) else {
            return error
        }
        return .failed(reason: "the disk is full; free some space and restart (\(reason))")
    }

    /// Flushes the memtables before closing, if they exceed 4 MiB. Otherwise every later open, even a read-only one,
    /// would replay them from the log.
    func flushIfLarge() {
        guard reduce(0, { $0 + $1.memoryBytes }) > 4 << 20 else { return }
        // After a failure, the log still has everything.
        for table in self where (try? RocksStore.checked("", table.flush)) == nil { return }
    }
}
