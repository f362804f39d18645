import StarlingKeyValue

/// A view of a store in which the state is a second, independent one. Blocks, codes and the download's queues are shared.
///
/// The second state's entries are in `incoming_state`, each prefixed with one byte: the position of its column in
/// `columns`.
final class IncomingStateStore: KeyValueStore {
    private static let columns: [Column] = [.metadata, .accounts, .slots, .trieNodes, .states, .stateHistory]
    /// The keys of `metadata` that belong to a state. Only lookups and writes are redirected, not scans.
    private static let metadataKeys: [[UInt8]] = [Schema.stateKey] + Schema.stateLoadingKeys

    private let base: any KeyValueStore
    /// `base`, or a snapshot of it.
    private let reader: any KeyValueReader

    init(_ base: any KeyValueStore, reader: (any KeyValueReader)? = nil) {
        (self.base, self.reader) = (base, reader ?? base)
    }

    /// Returns the prefix of an entry, or of all entries of a column; nil if they are shared.
    private static func prefix(_ column: Column, _ key: [UInt8]? = nil) -> UInt8? {
        guard column != .metadata || key.map(metadataKeys.contains) == true else { return nil }
        return columns.firstIndex(of: column).map { UInt8($0) }
    }

    private static func locate(_ key: [UInt8], in column: Column) -> (column: Column, key: [UInt8]) {
        prefix(column, key).map { (.incomingState, [$0] + key) } ?? (column, key)
    }

    func get(_ key: [UInt8], in column: Column) throws(StorageError) -> [UInt8]? {
        let entry: (column: Column, key: [UInt8]) = Self.locate(key, in: column)
        return try reader.get(entry.key, in: entry.column)
    }

    func scan(
        _ column: Column, from start: [UInt8]?, reverse: Bool, limit: Int, _ body: ([UInt8], [UInt8]) -> Bool
    ) throws(StorageError) {
        guard let prefix = Self.prefix(column) else {
            return try reader.scan(column, from: start, reverse: reverse, limit: limit, body)
        }
        // No state table has an empty key, so no entry is the bare prefix of the next column.
        let first: [UInt8] = start.map { [prefix] + $0 } ?? [reverse ? prefix + 1 : prefix]
        try reader.scan(.incomingState, from: first, reverse: reverse, limit: limit) { key, value in
            key.first == prefix && body(Array(key.dropFirst()), value)
        }
    }

    func scanInPlace(
        _ column: Column, from start: [UInt8], limit: Int,
        _ body: (UnsafeRawBufferPointer, UnsafeRawBufferPointer) -> Bool
    ) throws(StorageError) {
        try scanInPlace(column, from: start, within: [], limit: limit, body)
    }

    func scanInPlace(
        _ column: Column, from start: [UInt8], within range: [UInt8], limit: Int,
        _ body: (UnsafeRawBufferPointer, UnsafeRawBufferPointer) -> Bool
    ) throws(StorageError) {
        guard let prefix = Self.prefix(column) else {
            return try reader.scanInPlace(column, from: start, within: range, limit: limit, body)
        }
        try reader.scanInPlace(.incomingState, from: [prefix] + start, within: [prefix] + range, limit: limit) {
            body(UnsafeRawBufferPointer(rebasing: $0[1...]), $1)
        }
    }

    func write(_ batch: WriteBatch, durable: Bool) throws(StorageError) {
        var redirected: WriteBatch = WriteBatch()
        for change in batch.changes {
            switch change {
            case .put(let column, let key, let value):
                let entry: (column: Column, key: [UInt8]) = Self.locate(key, in: column)
                redirected.put(entry.column, entry.key, value)
            case .delete(let column, let key):
                let entry: (column: Column, key: [UInt8]) = Self.locate(key, in: column)
                redirected.delete(entry.column, entry.key)
            case .deleteRange(let column, let start, let end):
                guard let prefix = Self.prefix(column) else {
                    redirected.delete(column, from: start, to: end)
                    continue
                }
                redirected.delete(.incomingState, from: [prefix] + start, to: end.map { [prefix] + $0 } ?? [prefix + 1])
            }
        }
        try base.write(redirected, durable: durable)
    }

    func snapshot() throws(StorageError) -> any KeyValueReader { IncomingStateStore(base, reader: try base.snapshot()) }

    func loader(for column: Column) throws(StorageError) -> any SortedLoader {
        guard let prefix = Self.prefix(column) else { return try base.loader(for: column) }
        return PrefixLoader(try base.loader(for: .incomingState), prefix: prefix)
    }

    func compact(_ column: Column) throws(StorageError) {
        try base.compact(Self.prefix(column) == nil ? column : .incomingState)
    }
}

private final class PrefixLoader: SortedLoader {
    private let base: any SortedLoader
    /// The prefix, followed by the last key.
    private var buffer: [UInt8]

    init(_ base: any SortedLoader, prefix: UInt8) { (self.base, buffer) = (base, [prefix]) }

    func add(_ key: ArraySlice<UInt8>, _ value: ArraySlice<UInt8>) throws(StorageError) {
        buffer.replaceSubrange(1..., with: key)
        try base.add(buffer[...], value)
    }

    func finish() throws(StorageError) { try base.finish() }
}
