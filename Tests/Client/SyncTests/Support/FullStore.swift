import StarlingKeyValue

/// A store on a full disk: it reads from another store, and fails all writes.
final class FullStore: KeyValueStore {
    private let store: any KeyValueStore

    init(_ store: any KeyValueStore) { self.store = store }

    func get(_ key: [UInt8], in column: Column) throws(StorageError) -> [UInt8]? { try store.get(key, in: column) }

    func scan(
        _ column: Column, from start: [UInt8]?, reverse: Bool, limit: Int,
        _ body: (_ key: [UInt8], _ value: [UInt8]) -> Bool
    ) throws(StorageError) {
        try store.scan(column, from: start, reverse: reverse, limit: limit, body)
    }

    func write(_ batch: WriteBatch, durable: Bool) throws(StorageError) { throw .diskFull(reason: "a test") }

    func snapshot() throws(StorageError) -> any KeyValueReader { try store.snapshot() }
}
