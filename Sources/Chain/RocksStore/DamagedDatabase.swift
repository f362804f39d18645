import CRocksDB
package import StarlingKeyValue

/// Removes the damaged parts of a database that `RocksStore.open` refuses.
package struct DamagedDatabase {
    private let path: String

    package init(path: String) { self.path = path }

    /// Deletes the log's first damaged batch, and all later ones.
    package func truncateLog() throws(StorageError) { try open(.pointInTime).close() }

    /// Deletes tables, even if their files are damaged. The log must be intact.
    package func drop(_ columns: [Column]) throws(StorageError) {
        let store = try open(.ignoringTableFiles)
        defer { store.close() }
        for column in store.columns.keys where columns.map(\.name).contains(column.name) { try store.drop(column) }
    }

    private func open(_ recovery: RocksTuning.Recovery) throws(StorageError) -> RocksStore {
        let file = try CommitFile(in: path)
        let columns = [nil] + (try RocksStore.tables(in: path) ?? []).map { Column($0) }
        let tuning = RocksTuning(RocksOptions(), columns: columns, creates: false, recovery: recovery)
        for table in tuning.tables { rocksdb_options_set_disable_auto_compactions(table, 1) }
        let store = try RocksStore.open(path, columns, tuning, isReadOnly: false) { _ in }
        try store.attach(file)
        return store
    }
}
