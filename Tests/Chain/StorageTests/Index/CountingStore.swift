import StarlingKeyValue
import Synchronization

/// A store in memory that counts lookups, seeks and scanned entries. It is its own snapshot, so only one thread may use it.
final class CountingStore: KeyValueStore {
    let memory = MemoryStore()
    private let count = Atomic(0)

    func reads(of body: () throws -> Void) rethrows -> Int {
        count.store(0, ordering: .relaxed)
        try body()
        return count.load(ordering: .relaxed)
    }

    func get(_ key: [UInt8], in column: Column) -> [UInt8]? {
        count.add(1, ordering: .relaxed)
        return memory.get(key, in: column)
    }

    func scan(_ column: Column, from start: [UInt8]?, reverse: Bool, limit: Int, _ body: ([UInt8], [UInt8]) -> Bool) {
        count.add(1, ordering: .relaxed)
        memory.scan(column, from: start, reverse: reverse, limit: limit) { key, value in
            count.add(1, ordering: .relaxed)
            return body(key, value)
        }
    }

    func write(_ batch: WriteBatch, durable: Bool) throws(StorageError) { memory.write(batch, durable: durable) }

    func snapshot() -> any KeyValueReader { self }
}
