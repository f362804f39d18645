import CRocksDB
public import KeyValue
import Synchronization

/// A store on disk: RocksDB with a column family for each `Column`.
///
/// Every batch is in the write-ahead log before `write` returns, so the end of the process loses nothing; a durable
/// batch is synced to disk.
///
/// While the disk is full, writes throw `diskFull`, and everything written before can be read. RocksDB looks for room every
/// five seconds: half of `RocksOptions.writeBufferBytes`. Then it begins a new log, and writes succeed again. That needs a
/// memtable with entries; without one, a log that can't be written is a permanent failure.
///
/// After any other failed write no other is made: the log may end in the middle of a batch, and later batches would be lost,
/// or fail an assertion of RocksDB's. The store keeps the error, and throws it for each later batch. Batches written before
/// can still be read, and the next process continues from them.
///
/// The opener must close the store before the process ends, because RocksDB's threads may crash while its global
/// objects are destroyed. It is closed at the latest when the last reference is released.
///
/// `@unchecked Sendable`: the handles are set once, in the initializer, and destroyed in `close`, which waits for calls
/// in progress and refuses later ones. RocksDB allows every call made in between from any thread.
public final class RocksStore: KeyValueStore, MonitoredStore, ObjectCachingReader, @unchecked Sendable {
    let database: OpaquePointer
    /// The folder of the database.
    let path: String
    let isReadOnly: Bool
    let columns: [Column: OpaquePointer]
    /// `default`, a column family that RocksDB requires. It has the number of the last batch.
    let ownTable: RocksTable
    private let reading: ReadOptions
    private let writing: OpaquePointer
    private let writingDurably: OpaquePointer
    let gate = CallGate()
    let options: RocksOptions
    let rows: RowCache
    package let objects: HashCache<any AnyObject & Sendable>
    /// The snapshots that exist, as addresses. RocksDB requires that they are released before it is closed.
    let snapshots = Mutex<Set<UInt>>([])
    /// The number of the newest file with entries to load.
    let fileNumber = Atomic<UInt64>(0)
    /// Held while the database is being closed, so that every caller of `close` waits for the end.
    private let closing = Mutex(())
    /// Held during each write, so that no write can begin while another one fails.
    private let turn = Mutex(())
    /// Guarded by `turn`, like `batchNumber`. Nil for a read-only store.
    private var commits: CommitFile?
    private var batchNumber: UInt64 = 0
    /// The number of batches that weren't durable, and were missing when the store was opened.
    package private(set) var lostBatches: UInt64 = 0
    package let readFailures: ReadFailures = .init()
    package let writeStalls: WriteStalls = .init()
    private let obstacle = Mutex<StorageError?>(nil)
    /// See `limitRoom`.
    private let room = Mutex<Int?>(nil)
    /// Whether RocksDB has ever failed to write. See `takesFiles`.
    let hasFailed = Atomic(false)
    private let onChange: @Sendable (StorageError?) -> Void

    package var stalledTime: Duration { writeStalls.total }
    public var failure: StorageError? { obstacle.withLock { $0 } }

    /// Opens the database in the folder `path`, and creates both if they are absent.
    ///
    /// - Parameters:
    ///   - columns: every table in use; those that the database lacks are created. One that it has and that is not among
    ///     them is `unknownColumn`.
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

    /// An open flushes the log, so all batches are durable.
    func attach(_ file: CommitFile) throws(StorageError) {
        batchNumber = try ownTable.batchNumber()
        try file.reset(to: batchNumber)
        commits = file
    }

    /// Records a change of the manifest without waiting for the next batch.
    func updateMarker() { turn.withLock { _ in _ = commits?.record(0, isDurable: false) } }

    var allTables: [RocksTable] { columns.keys.map(table) + [ownTable] }

    /// Opens a database that is only read. No file is created or changed, so it may be on a read-only file system, and another process
    /// may write to it: its later writes aren't seen.
    ///
    /// - Parameter columns: tables to read. Those that the database lacks are empty, and it may have others.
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
        self.ownTable = ownTable
        self.options = options
        rows = RowCache(bytes: options.cacheShares.rows, columns: Array(columns.keys))
        objects = HashCache(maxBytes: options.cacheShares.objects)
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

    /// Whether there is such a table. Only a store that is read may lack one.
    private func has(_ column: Column) -> Bool { !isReadOnly || columns[column] != nil }

    /// The handle of a table, which the store was opened with.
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

    /// - Parameter versions: those of a snapshot; nil for the current ones.
    func get(
        _ key: [UInt8], in column: Column, _ options: ReadOptions, at versions: [RowCache.Version?]?
    ) throws(StorageError) -> [UInt8]? {
        try enter()
        defer { gate.leave() }
        func read() throws(StorageError) -> [UInt8]? {
            guard has(column) else { return nil }
            return try readFailures.counting { () throws(StorageError) in try table(column).get(key, options) }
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

    /// For experiments: batches fail as on a full disk after so many more bytes, until this is called with nil.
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
        try readFailures.counting { () throws(StorageError) in
            try table(column).scan(from: start, reverse: reverse, limit: limit, options, body)
        }
    }
}
