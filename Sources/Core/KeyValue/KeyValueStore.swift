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
}

extension KeyValueStore {
    /// A store in memory can always be written.
    public var failure: StorageError? { nil }

    /// A store in memory has nothing to write.
    public func close() {}

    public func loader(for column: Column) throws(StorageError) -> any SortedLoader { BatchLoader(self, column) }

    /// A store in memory keeps nothing of what was removed.
    public func compact(_ column: Column) throws(StorageError) {}
}
