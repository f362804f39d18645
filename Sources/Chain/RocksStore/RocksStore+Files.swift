import CRocksDB
public import StarlingKeyValue
import StarlingLibC
import Synchronization

// Bulk loading, checkpoints, size estimates and compaction.
extension RocksStore {
    public func loader(for column: Column) throws(StorageError) -> any SortedLoader {
        if let failure, !failure.isTemporary { throw failure }
        guard try takesFiles() else { return BatchLoader(self, column, maxBytes: Self.maxBatchBytes) }
        let number = fileNumber.wrappingAdd(1, ordering: .relaxed).newValue
        return SortedFile(of: self, column, path: "\(path)/\(column.name)-\(number)\(Self.loadingEnd)")
    }

    private static let maxBatchBytes = 4 << 20

    /// Whether SST files can be ingested.
    ///
    /// After RocksDB 7.8 has recovered from a full disk, it doesn't number ingested files, and aborts on an assertion
    /// (`ReserveFileNumbersBeforeIngestion`: `ErrorHandler` keeps `is_db_stopped_`). So loaders use write batches until
    /// the next start.
    private func takesFiles() throws(StorageError) -> Bool {
        guard !hasFailed.load(ordering: .relaxed) else { return false }
        try enter()
        defer { gate.leave() }
        var count: UInt64 = 0
        // A flush or compaction may have failed and recovered between two writes.
        return rocksdb_property_int(database, "rocksdb.background-errors", &count) != 0 || count == 0
    }

    /// Ingests an SST file by moving it into the database.
    ///
    /// - Throws: `diskFull`, also if the disk was full at any time since the file was begun. The next loader then uses
    ///   write batches.
    func add(file: String, to column: Column) throws(StorageError) {
        guard try takesFiles() else { throw .diskFull(reason: "it was full while \(column.name) was loaded") }
        try enter()
        defer { gate.leave() }
        let options = rocksdb_ingestexternalfileoptions_create()
        defer { rocksdb_ingestexternalfileoptions_destroy(options) }
        rocksdb_ingestexternalfileoptions_set_move_files(options, 1)
        try noting { () throws(StorageError) in
            try Self.checked { error in
                Self.withCStrings([file]) { files in
                    rows.invalidating(column) {
                        rocksdb_ingest_external_file_cf(database, handle(column), files, 1, options, error)
                    }
                }
            }
        }
    }

    /// Runs `body`, and sets `hasFailed` if it throws.
    private func noting(_ body: () throws(StorageError) -> Void) throws(StorageError) {
        do throws(StorageError) { try body() } catch {
            hasFailed.store(true, ordering: .relaxed)
            throw error
        }
    }

    /// Copies the database's current state to a directory that must not exist yet. Concurrent writes may continue.
    ///
    /// On the same file system the copy shares files with the original (hard links), and takes almost no space or time.
    ///
    /// - Throws: `diskFull` or `failed`.
    public func checkpoint(path: String) throws(StorageError) {
        try enter()
        defer { gate.leave() }
        let checkpoint = try Self.checked { error in rocksdb_checkpoint_object_create(database, error) }
        defer { rocksdb_checkpoint_object_destroy(checkpoint) }
        let batch = try ownTable.batchNumber()
        try Self.checked { error in rocksdb_checkpoint_create(checkpoint, path, 0, error) }
        try CommitFile(in: path).reset(to: batch)
    }

    /// Returns RocksDB's estimate of a table's entry count and size in bytes. Overwritten and deleted entries count
    /// until their files are compacted.
    public func estimatedSize(of column: Column) throws(StorageError) -> (entries: UInt64, bytes: UInt64) {
        try enter()
        defer { gate.leave() }
        let table: RocksTable = table(column)
        return (table.entries, table.fileBytes + table.memoryBytes)
    }

    func table(_ column: Column) -> RocksTable { RocksTable(database: database, handle: handle(column)) }

    public func compact(_ column: Column) throws(StorageError) {
        guard !isReadOnly else { return }
        try enter()
        defer { gate.leave() }
        // The compaction call reports no errors. So run its flush, which is the part that needs space, separately.
        try noting { () throws(StorageError) in try Self.checked(path, table(column).flush) }
        let compaction = rocksdb_compactoptions_create()
        defer { rocksdb_compactoptions_destroy(compaction) }
        rocksdb_compactoptions_set_bottommost_level_compaction(compaction, Self.rewritesLastLevel)
        rocksdb_compact_range_cf_opt(database, handle(column), compaction, nil, 0, nil, 0)
        updateMarker()
        // The flushed write buffers would otherwise stay in the arenas of the threads that filled them.
        releaseFreeMemory()
    }

    /// RocksDB's `kForceOptimized`. By default, a file that overlaps no lower file is only moved to the last level,
    /// with its range tombstones. Files ingested later would stay above it, and each scan would have to merge them
    /// until a compaction has rewritten them all.
    private static let rewritesLastLevel: UInt8 = 3
}
