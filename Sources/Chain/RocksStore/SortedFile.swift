import CRocksDB
import StarlingKeyValue
import StarlingLibC

/// An SST file that is written in the database's directory, and then ingested.
final class SortedFile: SortedLoader {
    private let store: RocksStore
    private let column: Column
    private let path: String
    /// Nil before the first entry, because RocksDB can't write an empty SST file.
    private var writer: OpaquePointer?

    init(of store: RocksStore, _ column: Column, path: String) {
        (self.store, self.column, self.path) = (store, column, path)
    }

    deinit {
        guard let writer else { return }
        rocksdb_sstfilewriter_destroy(writer)
        unlink(path)
    }

    func add(_ key: ArraySlice<UInt8>, _ value: ArraySlice<UInt8>) throws(StorageError) {
        let writer = if let writer { writer } else { try open() }
        try RocksStore.checked(path) { error in
            key.withChars { keyBytes in
                value.withChars { valueBytes in
                    rocksdb_sstfilewriter_put(writer, keyBytes, key.count, valueBytes, value.count, error)
                }
            }
        }
    }

    private func open() throws(StorageError) -> OpaquePointer {
        let tuning = RocksTuning(RocksOptions(cacheBytes: 0), columns: [column])
        let environment = rocksdb_envoptions_create()
        defer { rocksdb_envoptions_destroy(environment) }
        guard let writer = rocksdb_sstfilewriter_create(environment, tuning.tables[0]) else {
            throw .failed(reason: "RocksDB can't write files")
        }
        self.writer = writer
        try RocksStore.checked(path) { rocksdb_sstfilewriter_open(writer, path, $0) }
        return writer
    }

    func finish() throws(StorageError) {
        guard let writer else { return }
        try RocksStore.checked(path) { rocksdb_sstfilewriter_finish(writer, $0) }
        try store.add(file: path, to: column)
    }
}
