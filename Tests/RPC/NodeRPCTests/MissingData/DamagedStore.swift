import StarlingKeyValue
import Synchronization

/// A store in memory that records its reads, and fails one of them or lacks one record. Its snapshots share the fault.
final class DamagedStore: KeyValueStore {
    /// A lookup, the start of a scan, or an entry of a scan.
    struct Read: Hashable {
        let column: Column
        /// Nil unless a record was found.
        let key: [UInt8]?
    }

    enum Fault: Hashable {
        /// The read with this index throws.
        case unreadable(index: Int)
        case missing(Read)
    }

    private struct State {
        var base = MemoryStore()
        var fault: Fault?
        var reads: [Read] = []
        var isHit = false
    }

    static let error = StorageError.failed(reason: "injected read error")

    private let state = Mutex(State())

    /// The records, without any fault. The getter and the setter both copy them.
    var content: MemoryStore {
        get { MemoryStore(copying: base) }
        set { state.withLock { $0.base = MemoryStore(copying: newValue) } }
    }

    private var base: MemoryStore { state.withLock { $0.base } }

    /// Runs `body` with a fault, and returns its reads and whether it has met the fault.
    func run<Value>(with fault: Fault?, _ body: () async throws -> Value) async rethrows -> (
        value: Value, reads: [Read], isHit: Bool
    ) {
        state.withLock { $0 = State(base: $0.base, fault: fault) }
        defer { state.withLock { $0 = State(base: $0.base) } }
        let value = try await body()
        return (value, state.withLock { $0.reads }, state.withLock { $0.isHit })
    }

    func get(_ key: [UInt8], in column: Column) throws(StorageError) -> [UInt8]? {
        try View(store: self, base: base).get(key, in: column)
    }

    func scan(
        _ column: Column, from start: [UInt8]?, reverse: Bool, limit: Int, _ body: ([UInt8], [UInt8]) -> Bool
    ) throws(StorageError) {
        try View(store: self, base: base).scan(column, from: start, reverse: reverse, limit: limit, body)
    }

    func write(_ batch: WriteBatch, durable: Bool) { base.write(batch, durable: durable) }

    func snapshot() -> any KeyValueReader { View(store: self, base: base.snapshot()) }

    /// Records a read, and returns whether its record is visible.
    private func admits(_ read: Read) throws(StorageError) -> Bool {
        try state.withLock { (state) throws(StorageError) in
            state.reads.append(read)
            guard state.fault == .missing(read) || state.fault == .unreadable(index: state.reads.count - 1) else {
                return true
            }
            state.isHit = true
            guard case .missing = state.fault else { throw Self.error }
            return false
        }
    }

    private struct View: KeyValueReader {
        let store: DamagedStore
        let base: any KeyValueReader

        func get(_ key: [UInt8], in column: Column) throws(StorageError) -> [UInt8]? {
            let value = try base.get(key, in: column)
            return try store.admits(Read(column: column, key: value == nil ? nil : key)) ? value : nil
        }

        func scan(
            _ column: Column, from start: [UInt8]?, reverse: Bool, limit: Int, _ body: ([UInt8], [UInt8]) -> Bool
        ) throws(StorageError) {
            _ = try store.admits(Read(column: column, key: nil))
            guard limit > 0 else { return }
            var remaining = limit
            var failure: StorageError?
            try base.scan(column, from: start, reverse: reverse, limit: .max) { key, value in
                do throws(StorageError) {
                    guard try store.admits(Read(column: column, key: key)) else { return true }
                } catch {
                    failure = error
                    return false
                }
                remaining -= 1
                return body(key, value) && remaining > 0
            }
            if let failure { throw failure }
        }
    }
}
