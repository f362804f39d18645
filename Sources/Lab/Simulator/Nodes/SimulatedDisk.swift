public import StarlingFaults
public import StarlingKeyValue
import StarlingSansIO
import Synchronization

/// An in-memory store that fails like RocksDB on a real disk.
///
/// RocksDB appends each batch to one write-ahead log for all tables. After a power cut the disk therefore has a prefix
/// of the batches, which includes the last durable one. A partly written batch is dropped entirely.
public final class SimulatedDisk: KeyValueStore {
    fileprivate typealias Undo = (column: Column, key: [UInt8], value: [UInt8]?)

    /// A fault that crashes the node.
    enum Halt {
        case breakdown
        case powerCut
    }

    fileprivate struct State {
        /// The undo log: the previous values for each batch since the last durable one, oldest batch first.
        var unsynced: [[Undo]] = []
        /// Nil if unlimited.
        var freeBytes: Int?
        var faults: DiskFaults
        var random: NodeRandom
        var halt: Halt?
        var work = JobWork()
    }

    private let memory = MemoryStore()
    private let state: Mutex<State>
    private let shared: SharedBytes?
    private let mayLosePower: Bool

    /// - Parameters:
    ///   - shared: stores equal values of many disks only once.
    ///   - faults: see `faults`.
    ///   - seed: the seed of the disk's randomness. Use a different one for each disk of a simulation.
    public convenience init(sharing shared: SharedBytes? = nil, faults: DiskFaults = DiskFaults(), seed: UInt64 = 0) {
        self.init(sharing: shared, faults: faults, seed: seed, mayLosePower: true)
    }

    /// - Parameter mayLosePower: false saves the memory of the undo log; a power cut then loses nothing.
    package init(sharing shared: SharedBytes?, faults: DiskFaults = DiskFaults(), seed: UInt64, mayLosePower: Bool) {
        self.shared = shared
        self.mayLosePower = mayLosePower
        state = Mutex(State(faults: faults, random: NodeRandom(seed: seed, stream: 0x6469_736b)))
    }

    /// The random faults from now on.
    public var faults: DiskFaults {
        get { state.withLock { $0.faults } }
        set { state.withLock { $0.faults = newValue } }
    }

    /// The free space in bytes; nil if unlimited. The first write that exceeds it fills the disk, and all writes then throw
    /// `diskFull` until `room` is set again.
    public var room: Int? {
        get { state.withLock { $0.freeBytes } }
        set { state.withLock { $0.freeBytes = newValue } }
    }

    /// Whether the disk is full.
    public var refusesWrites: Bool {
        get { room == 0 }
        set { room = newValue ? 0 : nil }
    }

    public var failure: StorageError? { refusesWrites ? Self.full : nil }

    fileprivate static let full = StorageError.diskFull(reason: "simulated")

    // MARK: Power cuts

    /// Simulates a power cut: the disk keeps a random prefix of the batches since the last durable one.
    ///
    /// Call it between a crash and a restart of the node. `Simulation.cutPower` crashes the node and calls it.
    public func losePower() {
        lose { unsynced, random in Int.random(in: 0...unsynced, using: &random) }
    }

    /// Simulates a power cut that loses all batches since the last durable one.
    public func loseUnsynced() { lose { _, _ in 0 } }

    private func lose(_ keptCount: (_ unsynced: Int, _ random: inout NodeRandom) -> Int) {
        let lost = state.withLock { state in
            let kept = keptCount(state.unsynced.count, &state.random)
            defer { state.unsynced = [] }
            return state.unsynced[kept...].flatMap(\.self)
        }
        var batch = WriteBatch()
        for (column, key, value) in lost.reversed() {
            if let value { batch.put(column, key, value) } else { batch.delete(column, key) }
        }
        memory.write(batch, durable: true)
    }

    func erase(_ columns: [Column]) {
        var batch = WriteBatch()
        for column in columns { batch.delete(column, from: [], to: nil) }
        memory.write(batch, durable: true)
        state.withLock { $0.unsynced = [] }
    }

    /// The fault that must crash the node, if any.
    var halt: Halt? { state.withLock { $0.halt } }

    /// Returns the write counters and resets them.
    func takeWork() -> JobWork {
        state.withLock { state in
            defer { state.work = JobWork() }
            return state.work
        }
    }

    /// Clears `halt` for a restart.
    func repair() { state.withLock { $0.halt = nil } }

    // MARK: KeyValueStore

    public func get(_ key: [UInt8], in column: Column) -> [UInt8]? { memory.get(key, in: column) }

    public func write(_ batch: WriteBatch, durable: Bool) throws(StorageError) {
        let outcome = state.withLock { $0.outcome(of: batch) }
        if case .refused(let error) = outcome { throw error }
        let batch = shared?.intern(batch) ?? batch
        let isSynced = durable && outcome == .written || !mayLosePower
        let undo = isSynced ? [] : batch.changes.flatMap(undoEntries)
        memory.write(batch, durable: durable)
        state.withLock { state in
            if isSynced { state.unsynced = [] } else { state.unsynced.append(undo) }
            state.work.changes += batch.changes.count
            state.work.syncs += durable ? 1 : 0
            state.work.syncedBytes += durable ? batch.byteCount : 0
        }
        if outcome == .interrupted { throw .closed }
    }

    /// The values that a change replaces.
    private func undoEntries(_ change: WriteBatch.Change) -> [Undo] {
        switch change {
        case .put(let column, let key, _), .delete(let column, let key): [(column, key, memory.get(key, in: column))]
        case .deleteRange(let column, let start, let end):
            memory.entries(of: column, from: start, to: end).map { (column, $0, $1) }
        }
    }

    public func loader(for column: Column) -> any SortedLoader { Loader(self, column) }

    private final class Loader: SortedLoader {
        private let disk: SimulatedDisk
        private let column: Column
        private var batch = WriteBatch()
        private var keys: Set<[UInt8]> = []

        init(_ disk: SimulatedDisk, _ column: Column) { (self.disk, self.column) = (disk, column) }

        func add(_ key: ArraySlice<UInt8>, _ value: ArraySlice<UInt8>) {
            batch.put(column, Array(key), Array(value))
            keys.insert(Array(key))
        }

        func finish() throws(StorageError) { try disk.load(batch, keys, into: column) }
    }

    /// RocksDB ingests the entries as a separate file, so they survive even if earlier batches are lost.
    private func load(_ batch: WriteBatch, _ keys: Set<[UInt8]>, into column: Column) throws(StorageError) {
        switch state.withLock({ $0.outcome(of: batch) }) {
        case .refused(let error): throw error
        // RocksDB ignores a file that isn't in its manifest.
        case .interrupted: throw .closed
        case .written: break
        }
        memory.write(shared?.intern(batch) ?? batch, durable: true)
        state.withLock { state in
            for index in state.unsynced.indices {
                state.unsynced[index].removeAll { $0.column == column && keys.contains($0.key) }
            }
        }
    }

    public func snapshot() -> any KeyValueReader { memory.snapshot() }

    public func scan(
        _ column: Column, from start: [UInt8]?, reverse: Bool, limit: Int,
        _ body: (_ key: [UInt8], _ value: [UInt8]) -> Bool
    ) {
        memory.scan(column, from: start, reverse: reverse, limit: limit, body)
    }

    fileprivate enum WriteOutcome: Equatable {
        case written
        /// Nothing changes.
        case refused(StorageError)
        /// The power fails when the batch is in the log and not synced.
        case interrupted
    }
}

extension SimulatedDisk.State {
    fileprivate mutating func outcome(of batch: WriteBatch) -> SimulatedDisk.WriteOutcome {
        guard halt == nil else { return .refused(.closed) }
        if let freeBytes, freeBytes == 0 || batch.byteCount > freeBytes {
            self.freeBytes = 0
            return .refused(SimulatedDisk.full)
        }
        if occurs(faults.failedWrite) { return .refused(SimulatedDisk.full) }
        if occurs(faults.breakdown) {
            halt = .breakdown
            return .refused(.failed(reason: "simulated"))
        }
        freeBytes = freeBytes.map { $0 - batch.byteCount }
        guard occurs(faults.powerCut) else { return .written }
        halt = .powerCut
        return .interrupted
    }

    private mutating func occurs(_ probability: Double) -> Bool {
        probability > 0 && Double.random(in: 0..<1, using: &random) < probability
    }
}

extension MemoryStore {
    /// - Parameter end: the first key that isn't included; nil for the end of the table.
    fileprivate func entries(
        of column: Column, from start: [UInt8], to end: [UInt8]?
    ) -> [(key: [UInt8], value: [UInt8])] {
        var entries: [(key: [UInt8], value: [UInt8])] = []
        scan(column, from: start, reverse: false, limit: .max) { key, value in
            if let end, !key.lexicographicallyPrecedes(end) { return false }
            entries.append((key, value))
            return true
        }
        return entries
    }
}

/// Stores equal byte strings only once: a thousand nodes have the same blocks.
public final class SharedBytes: Sendable {
    private struct Bytes: Hashable {
        let all: [UInt8]

        func hash(into hasher: inout Hasher) { all.withUnsafeBytes { hasher.combine(bytes: $0) } }
    }

    private let known = Mutex<Set<Bytes>>([])

    public init() {}

    /// Returns an equal batch whose inserted keys and values share storage with earlier equal ones.
    func intern(_ batch: WriteBatch) -> WriteBatch {
        known.withLock { known in
            func intern(_ bytes: [UInt8]) -> [UInt8] { known.insert(Bytes(all: bytes)).memberAfterInsert.all }
            var shared = WriteBatch()
            for change in batch.changes {
                switch change {
                case .put(let column, let key, let value): shared.put(column, intern(key), intern(value))
                case .delete(let column, let key): shared.delete(column, key)
                case .deleteRange(let column, let start, let end): shared.delete(column, from: start, to: end)
                }
            }
            return shared
        }
    }
}
