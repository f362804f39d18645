/// A bulk loader that adds entries to one table in ascending key order; see `KeyValueStore.loader(for:)`. Nothing may
/// refer to the entries before `finish`: a loader that is released earlier adds none of them, or only some if the store
/// currently can't ingest files.
public protocol SortedLoader: AnyObject {
    /// Adds an entry, whose key must be greater than all before.
    func add(_ key: ArraySlice<UInt8>, _ value: ArraySlice<UInt8>) throws(StorageError)

    /// Commits all entries, or none if it throws, replacing existing entries with the same keys. Call it once.
    func finish() throws(StorageError)
}

/// Adds the entries by batches: for a store without files, and for one that can't take files at present.
package final class BatchLoader: SortedLoader {
    private let store: any KeyValueStore
    private let column: Column
    private let maxBytes: Int
    private var batch = WriteBatch()
    private var last: ArraySlice<UInt8>?

    /// - Parameter maxBytes: of entries in memory. If there are more, some are added before `finish`.
    package init(_ store: any KeyValueStore, _ column: Column, maxBytes: Int = .max) {
        (self.store, self.column, self.maxBytes) = (store, column, maxBytes)
    }

    package func add(_ key: ArraySlice<UInt8>, _ value: ArraySlice<UInt8>) throws(StorageError) {
        // A file would refuse it.
        if let last, !last.lexicographicallyPrecedes(key) { throw .failed(reason: "entries aren't in ascending order") }
        last = key
        batch.put(column, Array(key), Array(value))
        guard batch.byteCount > maxBytes else { return }
        try store.write(batch, durable: false)
        batch = WriteBatch()
    }

    package func finish() throws(StorageError) { try store.write(batch, durable: true) }
}
