extension KeyValueStore {
    /// Makes tables again what they were in a snapshot of this store. Nobody else may write to them meanwhile.
    ///
    /// - Complexity: O(tables) in memory. On disk O(entries), but only those that differ are written.
    package func restore(_ columns: [Column], from snapshot: any KeyValueReader) throws(StorageError) {
        if let memory = self as? MemoryStore, memory.adopt(columns, of: snapshot) { return }
        var batch = WriteBatch()
        for column in columns {
            try Self.forEach(in: column, of: self) { (key, value) throws(StorageError) in
                let former = try snapshot.get(key, in: column)
                if former != value {
                    if let former { batch.put(column, key, former) } else { batch.delete(column, key) }
                }
            }
            try Self.forEach(in: column, of: snapshot) { (key, value) throws(StorageError) in
                if try get(key, in: column) == nil { batch.put(column, key, value) }
            }
        }
        try write(batch, durable: true)
    }

    private static func forEach(
        in column: Column, of reader: any KeyValueReader,
        _ body: (_ key: [UInt8], _ value: [UInt8]) throws(StorageError) -> Void
    ) throws(StorageError) {
        var failure: StorageError?
        try reader.scan(column) { key, value in
            do throws(StorageError) { try body(key, value) } catch { failure = error }
            return failure == nil
        }
        if let failure { throw failure }
    }
}
