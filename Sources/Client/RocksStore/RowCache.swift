package import KeyValue
import Synchronization

/// Caches small point reads between two writes. RocksDB's block cache saves the disk access, but not the search of the memtables and
/// of each level.
///
/// Every entry carries the version of the database that it was read from, so a write invalidates all entries by advancing the version.
/// The cache is direct-mapped: a collision evicts the older entry. It holds at most 2 MiB.
final class RowCache: Sendable {
    /// Identifies the database's contents between two writes.
    typealias Version = UInt64

    private struct Entry {
        let version: Version
        let table: UInt
        let key: [UInt8]
        /// Nil if the key is absent.
        let value: [UInt8]?
    }

    static let maxKeyBytes: Int = 96
    static let maxValueBytes: Int = 256
    private static let slotBits: Int = 12
    /// The lower bits of `state` count the writes in progress, and the upper bits count the finished ones.
    private static let finishedWrite: UInt64 = 1 << 16

    private let state: Atomic<UInt64> = Atomic(0)
    private let slots: Mutex<[Entry?]> = Mutex([Entry?](repeating: nil, count: 1 << slotBits))

    /// The current version; nil during a write.
    var version: Version? {
        let state: UInt64 = state.load(ordering: .sequentiallyConsistent)
        return state % Self.finishedWrite == 0 ? state : nil
    }

    /// Runs `write`, which changes the database. Reads bypass the cache until it returns.
    func invalidating(_ write: () -> Void) {
        state.wrappingAdd(1, ordering: .sequentiallyConsistent)
        defer { state.wrappingAdd(Self.finishedWrite - 1, ordering: .sequentiallyConsistent) }
        write()
    }

    /// Returns the cached value of a key, or else the result of `read`. It never waits for another reader.
    ///
    /// - Parameters:
    ///   - key: the key to look up.
    ///   - table: identifies the column family.
    ///   - version: the version that the caller sees; nil bypasses the cache.
    ///   - read: reads the key from the database.
    func value<Failure: Error>(
        of key: [UInt8], in table: UInt, at version: Version?, read: () throws(Failure) -> [UInt8]?
    ) throws(Failure) -> [UInt8]? {
        guard let version, key.count <= Self.maxKeyBytes else { return try read() }
        let slot: Int = Self.slot(of: key, in: table)
        if let entry = entry(slot, key, table, version) { return entry.value }
        let value: [UInt8]? = try read()
        // If a write has started since, the value may belong to a later version.
        if self.version == version, value?.count ?? 0 <= Self.maxValueBytes {
            slots.withLockIfAvailable { $0[slot] = Entry(version: version, table: table, key: key, value: value) }
        }
        return value
    }

    /// Returns the current value of a key; nil if it isn't cached, or absent.
    func currentValue(of key: [UInt8], in table: UInt) -> [UInt8]? {
        version.flatMap { entry(Self.slot(of: key, in: table), key, table, $0)?.value }
    }

    private func entry(_ slot: Int, _ key: [UInt8], _ table: UInt, _ version: Version) -> Entry? {
        guard let entry = slots.withLockIfAvailable({ $0[slot] }) ?? nil else { return nil }
        return entry.version == version && entry.table == table && entry.key == key ? entry : nil
    }

    /// A multiplicative hash. It needs no secret seed, because a collision only costs a cache miss.
    private static func slot(of key: [UInt8], in table: UInt) -> Int {
        var hash: UInt64 = UInt64(table)
        for byte in key { hash = (hash ^ UInt64(byte)) &* 0x9e37_79b9_7f4a_7c15 }
        return Int(hash >> (UInt64.bitWidth - slotBits))
    }
}

extension RocksStore: CachingStore {
    package func cachedValue(of key: [UInt8], in column: Column) -> [UInt8]? {
        columns[column].flatMap { rows.currentValue(of: key, in: UInt(bitPattern: $0)) }
    }
}
