/// Tables of byte strings, ordered by key, with atomic batches: RocksDB on disk, or memory.
///
/// Calls are synchronous and may come from any thread. Each sees every batch written before it began.
public protocol KeyValueStore: KeyValueReader, AnyObject {
    /// Applies a batch atomically. If the call throws or the process crashes during it, no change is applied.
    ///
    /// - Parameter durable: whether the batch must survive a power failure once the call returns. A non-durable batch
    ///   survives a process crash, and is never recovered without the batches before it.
    func write(_ batch: WriteBatch, durable: Bool) throws(StorageError)

    /// Returns a point-in-time view of all tables, which later writes don't affect.
    ///
    /// Release it promptly: while it exists, an on-disk store can't reclaim the space of deleted entries.
    func snapshot() throws(StorageError) -> any KeyValueReader

    /// Starts a bulk load into one table.
    ///
    /// An on-disk store writes the entries to a separate sorted file, bypassing the write-ahead log and the write
    /// buffer, which is the fastest way to load data. They survive a power failure even if earlier batches don't, so
    /// load the entries first and then write the record that refers to them.
    func loader(for column: Column) throws(StorageError) -> any SortedLoader

    /// Compacts a table, discarding overwritten and deleted entries. Call it between a large deletion and a bulk load:
    /// otherwise the tombstones lie above the loaded entries, and cause them to be rewritten.
    func compact(_ column: Column) throws(StorageError)

    /// The error that currently prevents writes; nil if the store is writable.
    var failure: StorageError? { get }

    /// Closes the store: waits for running calls, and writes everything to disk. Later calls throw `closed`. It may be
    /// called more than once, but not within a `scan`.
    func close()

    /// The directory of the store's files. The default is nil.
    var directoryPath: String? { get }

    /// The total time that writes have waited for the disk to catch up. The default is zero.
    var stalledTime: Duration { get }

    /// Blocks for up to two seconds while more writes would bring on or prolong a stall. Call it before work that nothing
    /// waits for. The default returns at once.
    func yieldToCompactions()

    /// Returns what `get` would, if that is cached, and otherwise nil, which is the default. It never blocks, so an event
    /// loop may call it.
    func cachedValue(of key: [UInt8], in column: Column) -> [UInt8]?

    /// Whether the columns are too large for the cache, so that `prefetch` is worthwhile. The default is false.
    func exceedsCache(_ columns: [Column]) -> Bool

    /// Calls `read` with each index below `count`, on several threads, and returns at once. The default reads nothing.
    func prefetch(count: Int, _ read: @escaping @Sendable (Int) -> Void) -> Prefetch
}

extension KeyValueStore {
    public var directoryPath: String? { nil }

    public var stalledTime: Duration { .zero }

    public func yieldToCompactions() {}

    public func cachedValue(of key: [UInt8], in column: Column) -> [UInt8]? { nil }

    public func exceedsCache(_ columns: [Column]) -> Bool { false }

    public func prefetch(count: Int, _ read: @escaping @Sendable (Int) -> Void) -> Prefetch { Prefetch {} }

    /// A store in memory can always be written.
    public var failure: StorageError? { nil }

    /// A store in memory has nothing to write.
    public func close() {}

    public func loader(for column: Column) throws(StorageError) -> any SortedLoader { BatchLoader(self, column) }

    /// A store in memory keeps nothing of what was removed.
    public func compact(_ column: Column) throws(StorageError) {}
}
