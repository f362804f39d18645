import CRocksDB
public import StarlingKeyValue
import Synchronization

/// An on-disk store: RocksDB with one column family, called a *table* here, for each `Column`.
///
/// Every batch is in the write-ahead log before `write` returns, so a process crash loses nothing. A durable batch is
/// also synced to disk.
///
/// While the disk is full, writes throw `diskFull`, and reads still work. RocksDB checks every five seconds whether
/// half of `RocksOptions.writeBufferBytes` is free. Then it starts a new log, and writes succeed again. This needs a
/// non-empty memtable; without one, a failed log write is permanent.
///
/// Any other write failure is permanent: the log may end in the middle of a batch, so later batches would be lost or
/// trigger an assertion in RocksDB. The store throws the same error for each later batch. Earlier batches can still be
/// read, and the node resumes from them after a restart.
///
/// Close the store before the process exits, because RocksDB's threads may crash while its global objects are
/// destroyed. Releasing the last reference also closes it.
///
/// `@unchecked Sendable`: the handles are set once, in the initializer, and destroyed in `close`, which waits for calls
/// in progress and refuses later ones. RocksDB allows every call made in between from any thread.
public final class RocksStore: KeyValueStore, @unchecked Sendable {
    let database: OpaquePointer
    /// The database's directory.
    package let path: String
    let isReadOnly: Bool
    let columns: [Column: OpaquePointer]
    /// The column family `default`, which RocksDB requires. It stores the number of the last batch.
    let ownTable: RocksTable
    private let boundaries: [Column: FileBoundaries.Cache]
    private let reading: ReadOptions
    private let writing: OpaquePointer
    private let writingDurably: OpaquePointer
    let gate = CallGate()
    let options: RocksOptions
    let rows: RowCache
    /// Decoded values, within their share of `RocksOptions.cacheBytes`.
    public let objectCache: HashCache<any AnyObject & Sendable>?
    /// The addresses of the open snapshots, which must be released before RocksDB is closed.
    let snapshots = Mutex<Set<UInt>>([])
    /// The counter that makes the names of `SortedFile`s unique.
    let fileNumber = Atomic<UInt64>(0)
    /// Held while the database is being closed, so that every caller of `close` waits until it is.
    private let closing = Mutex(())
    /// Held during each write, so that no write can begin while another one fails.
    private let turn = Mutex(())
    /// The file of the `CommitMarker`; nil for a read-only store. Guarded by `turn`, like `batchNumber`.
    private var commits: CommitFile?
    private var batchNumber: UInt64 = 0
    /// The number of batches that weren't durable, and were missing when the store was opened.
    package private(set) var lostBatches: UInt64 = 0
    private let failedReads: ReadFailures = .init()
    package let writeStalls: WriteStalls = .init()
    /// The error of the last write; nil if it succeeded.
    private let obstacle = Mutex<StorageError?>(nil)
    /// The bytes left until the simulated disk is full (`limitRoom`); nil if there is no limit.
    private let room = Mutex<Int?>(nil)
    /// Whether RocksDB has ever failed to write. See `takesFiles`.
    let hasFailed = Atomic(false)
    private let onChange: @Sendable (StorageError?) -> Void

    public var directoryPath: String? { path }
    public var readFailures: ReadFailures? { failedReads }
    public var stalledTime: Duration { writeStalls.total }
    public var failure: StorageError? { obstacle.withLock { $0 } }

    /// Opens the database in the directory `path`, and creates both if they don't exist.
    ///
    /// - Parameters:
    ///   - columns: all tables in use. Missing ones are created. If the database has any other table, the call throws
    ///     `unknownColumn`.
    ///   - onChange: called from any thread when writes begin to fail, with the reason, and with nil when they succeed
    ///     again.
    /// - Throws: `locked`, `unknownColumn`, `damaged`, `notWritable`, `diskFull` or `failed`.
    public static func open(
        path: String, columns: [Column], options: RocksOptions = RocksOptions(),
        onChange: @escaping @Sendable (StorageError?) -> Void = { _ in }
    ) throws(StorageError) -> RocksStore {
        try makeFolders(path)
        try checkFiles(in: path)
        let file = try CommitFile(in: path)
        let lost = try DatabaseCheck(path: path, file).checkLog()
        // A marker may have outlived its database.
        if !isPresent(at: path), file.marker != nil { try file.reset(to: 0) }
        let tuning = RocksTuning(options, columns: [nil] + columns)
        let store = try open(path, [nil] + columns, tuning, isReadOnly: false, onChange)
        store.lostBatches = lost
        try store.attach(file)
        removeTemporaryFiles(in: path)
        return store
    }

    /// Resets the commit marker to the last batch. Opening has flushed the log, so all batches are durable.
    func attach(_ file: CommitFile) throws(StorageError) {
        batchNumber = try ownTable.batchNumber()
        try file.reset(to: batchNumber)
        commits = file
    }

    /// Records a change of the manifest without waiting for the next batch.
    func updateMarker() { turn.withLock { _ in _ = commits?.record(0, isDurable: false) } }

    var allTables: [RocksTable] { columns.keys.map(table) + [ownTable] }

    /// Opens a database read-only. No file is created or changed, so the file system may be read-only. Another process
    /// may write to the database, but its later writes aren't visible.
    ///
    /// - Parameter columns: the tables to read, which may be a subset. Missing ones read as empty.
    /// - Throws: `damaged`, also if there is no database; `failed`.
    public static func openForReading(
        path: String, columns: [Column], options: RocksOptions = RocksOptions()
    ) throws(StorageError) -> RocksStore {
        guard let found = try tables(in: path) else { throw .damaged(reason: "\(path) has no database") }
        let columns = columns.filter { found.contains($0.name) }
        let tuning = RocksTuning(options, columns: [nil] + columns, creates: false)
        return try open(path, [nil] + columns, tuning, isReadOnly: true) { _ in }
    }

    /// - Parameter columns: nil stands for RocksDB's own `default`.
    static func open(
        _ path: String, _ columns: [Column?], _ tuning: borrowing RocksTuning, isReadOnly: Bool,
        _ onChange: @escaping @Sendable (StorageError?) -> Void
    ) throws(StorageError) -> RocksStore {
        var handles = [OpaquePointer?](repeating: nil, count: columns.count)
        let (options, tables, count) = (tuning.database, tuning.tables, Int32(columns.count))
        let database = try checked(path) { error in
            withCStrings(columns.map { $0?.name ?? "default" }) { names in
                isReadOnly
                    ? rocksdb_open_for_read_only_column_families(
                        options, path, count, names, tables, &handles, 0, error)
                    : rocksdb_open_column_families(options, path, count, names, tables, &handles, error)
            }
        }
        guard let database, let own = handles[0] else { throw .failed(reason: "RocksDB returned no database") }
        return RocksStore(
            RocksTable(database: database, handle: own), path, Array(zip(columns, handles)), tuning.options,
            isReadOnly: isReadOnly, onChange)
    }

    private init(
        _ ownTable: RocksTable, _ path: String, _ handles: [(Column?, OpaquePointer?)], _ options: RocksOptions,
        isReadOnly: Bool, _ onChange: @escaping @Sendable (StorageError?) -> Void
    ) {
        database = ownTable.database
        self.path = path
        self.isReadOnly = isReadOnly
        self.onChange = onChange
        var columns: [Column: OpaquePointer] = [:]
        for case (let column?, let handle?) in handles { columns[column] = handle }
        self.columns = columns
        boundaries = columns.mapValues { _ in FileBoundaries.Cache() }
        self.ownTable = ownTable
        self.options = options
        rows = RowCache(bytes: options.cacheShares.rows, columns: Array(columns.keys))
        objectCache = HashCache(maxBytes: options.cacheShares.objects)
        reading = ReadOptions(snapshot: nil)
        writing = rocksdb_writeoptions_create()
        writingDurably = rocksdb_writeoptions_create()
        rocksdb_writeoptions_set_sync(writingDurably, 1)
    }

    deinit { close() }

    public func close() {
        closing.withLock { _ in
            if gate.close() { destroy() }
        }
    }

    private func destroy() {
        releaseSnapshots()
        let isWritable = !isReadOnly && !hasFailed.load(ordering: .relaxed)
        let isSynced = isWritable && (try? Self.checked { rocksdb_flush_wal(database, 1, $0) }) != nil
        if isSynced { allTables.flushIfLarge() }
        for handle in columns.values { rocksdb_column_family_handle_destroy(handle) }
        rocksdb_column_family_handle_destroy(ownTable.handle)
        rocksdb_close(database)
        commits?.record(batchNumber, isDurable: isSynced)
        commits?.release()
        rocksdb_writeoptions_destroy(writing)
        rocksdb_writeoptions_destroy(writingDurably)
    }

    /// Whether the table exists. Only a read-only store may lack one.
    private func has(_ column: Column) -> Bool { !isReadOnly || columns[column] != nil }

    /// Returns the handle of a table. Traps unless the store was opened with it.
    func handle(_ column: Column) -> OpaquePointer {
        guard let handle = columns[column] else { preconditionFailure("opened without the table \(column.name)") }
        return handle
    }

    func enter() throws(StorageError) {
        guard gate.enter() else { throw .closed }
        // RocksDB's per-thread performance counters, which nobody reads, cost up to a tenth of a scan or write.
        rocksdb_set_perf_level(Int32(rocksdb_disable))
    }

    public func get(_ key: [UInt8], in column: Column) throws(StorageError) -> [UInt8]? {
        try get(key, in: column, reading, at: nil)
    }

    /// - Parameter versions: a snapshot's table versions; nil for the current ones.
    func get(
        _ key: [UInt8], in column: Column, _ options: ReadOptions, at versions: [RowCache.Version?]?
    ) throws(StorageError) -> [UInt8]? {
        try enter()
        defer { gate.leave() }
        func read() throws(StorageError) -> [UInt8]? {
            guard has(column) else { return nil }
            return try failedReads.counting { () throws(StorageError) in try table(column).get(key, options) }
        }
        guard let table = rows[column], let version = versions.map({ $0[table.number] }) ?? table.version else {
            return try read()
        }
        return try rows.value(of: key, in: table, at: version, read: read)
    }

    public func write(_ batch: WriteBatch, durable: Bool) throws(StorageError) {
        guard !isReadOnly else { throw .notWritable(path: path, reason: "it was opened read-only") }
        try enter()
        defer { gate.leave() }
        let (before, after) = turn.withLock { _ in
            let before = failure
            if let before, !before.isTemporary { return (before as StorageError?, before as StorageError?) }
            var after: StorageError?
            do throws(StorageError) { try writeNow(batch, durable: durable) } catch {
                after = error == before ? error : allTables.escalating(error)
            }
            obstacle.withLock { $0 = after }
            if after != nil { hasFailed.store(true, ordering: .relaxed) }
            return (before, after)
        }
        if before?.isTemporary != after?.isTemporary { onChange(after) }
        if let after { throw after }
    }

    /// Injects a fault: after `bytes` more bytes, writes fail as on a full disk, until this is called with nil.
    package func limitRoom(to bytes: Int?) { room.withLock { $0 = bytes } }

    private func writeNow(_ batch: WriteBatch, durable: Bool) throws(StorageError) {
        let left = room.withLock { room in
            room = room.map { max(0, $0 - batch.byteCount) }
            return room
        }
        guard left != 0 else { throw .diskFull(reason: "fault injected by the cluster") }
        let changes = rocksdb_writebatch_create()
        defer { rocksdb_writebatch_destroy(changes) }
        try BatchEncoder(store: self).encode(batch, into: changes)
        ownTable.put(batchNumber: batchNumber + 1, into: changes)
        try rows.applying(batch) { () throws(StorageError) in
            try Self.checked(path) { error in
                writeStalls.timing(isThrottled: ownTable.isThrottled) {
                    rocksdb_write(database, durable ? writingDurably : writing, changes, error)
                }
            }
        }
        batchNumber += 1
        commits?.record(durable ? batchNumber : batchNumber - 1, isDurable: durable)
    }

    public func scan(
        _ column: Column, from start: [UInt8]?, reverse: Bool, limit: Int,
        _ body: (_ key: [UInt8], _ value: [UInt8]) -> Bool
    ) throws(StorageError) {
        try scan(column, from: start, reverse: reverse, limit: limit, reading) { body(Array($0), Array($1)) }
    }

    public func scanInPlace(
        _ column: Column, from start: [UInt8], limit: Int,
        _ body: (_ key: UnsafeRawBufferPointer, _ value: UnsafeRawBufferPointer) -> Bool
    ) throws(StorageError) {
        try scan(column, from: start, reverse: false, limit: limit, reading, body)
    }

    public func scanInPlace(
        _ column: Column, from start: [UInt8], within prefix: [UInt8], limit: Int,
        _ body: (_ key: UnsafeRawBufferPointer, _ value: UnsafeRawBufferPointer) -> Bool
    ) throws(StorageError) {
        try scan(column, from: start, reverse: false, limit: limit, reading.limited(to: prefix), body)
    }

    func scan(
        _ column: Column, from start: [UInt8]?, reverse: Bool, limit: Int, _ options: ReadOptions,
        _ body: (_ key: UnsafeRawBufferPointer, _ value: UnsafeRawBufferPointer) -> Bool
    ) throws(StorageError) {
        try enter()
        defer { gate.leave() }
        guard has(column) else { return }
        let table = table(column)
        guard let files = boundaries[column] else { preconditionFailure("each open table has boundaries") }
        try failedReads.counting { () throws(StorageError) in
            try table.scan(from: start, reverse: reverse, limit: limit, options, files, body)
        }
    }
}
