import StarlingBlocks
public import StarlingKeyValue
public import StarlingPrimitives
import StarlingTrie

extension StateReader {
    /// A scan limit that no read reaches, and that is low enough for the store to cache the entries.
    private static let maxVersions = 1 << 16

    /// Calls `body` with the history entries that start with `prefix`, from `start` on, until it returns false.
    private func scanHistory(
        from start: [UInt8], within prefix: [UInt8], limit: Int,
        _ body: (_ key: UnsafeRawBufferPointer, _ block: BlockID, _ value: UnsafeRawBufferPointer) -> Bool
    ) throws(StorageError) {
        try store.visit(.stateHistory, from: start, within: prefix, limit: limit) {
            (entry, value) throws(StorageError) in
            let (key, block) = try Schema.historyEntry(entry)
            return body(key, block, value)
        }
    }

    /// Returns a record's value in this state; nil if it is absent.
    func value(_ key: StateKey) throws(StorageError) -> [UInt8]? {
        if !path.isEmpty, let version = try nearestVersion(key) { return version.isEmpty ? nil : version }
        return try store.get(key.key, in: key.table.column)
    }

    /// Returns the record's value in the diff nearest to the target; nil if no block on the path changed it.
    private func nearestVersion(_ key: StateKey) throws(StorageError) -> [UInt8]? {
        if let history = path.canonical { return try history.firstVersion(of: key, in: store) }
        var best: (rank: Int, value: [UInt8])?
        for window in path.windows {
            let prefix = Schema.historyPrefix(key.table, window: window) + key.key
            let start = prefix + Schema.numberKey(path.ancestor.number + 1)
            try scanHistory(from: start, within: prefix, limit: Self.maxVersions) { _, version, value in
                if let rank = path.ranks[version.hash], rank < best?.rank ?? .max { best = (rank, Array(value)) }
                // Above the target, the path has only blocks of the head's branch, and the first one found is the
                // nearest.
                return best == nil || version.number <= block.number
            }
            if best != nil, (window + 1) * Schema.historyWindow > block.number { break }
        }
        return best?.value
    }

    /// Returns this state's values of the records from `first` through `last` that blocks on the path changed. An empty
    /// value means absent.
    ///
    /// - Parameter last: nil for the end of the table.
    private func versions(
        _ table: StateTable, from first: [UInt8], through last: [UInt8]?, within prefix: [UInt8]
    ) throws(StorageError) -> [[UInt8]: [UInt8]] {
        var found: [[UInt8]: (rank: Int, value: [UInt8])] = [:]
        for window in path.windows {
            let windowPrefix = Schema.historyPrefix(table, window: window)
            let ranks = try path.ranks(in: window, of: store)
            try scanHistory(from: windowPrefix + first, within: windowPrefix + prefix, limit: .max) {
                key, version, value in
                let key: [UInt8] = Array(key)
                guard last.map({ !$0.lexicographicallyPrecedes(key) }) ?? true else { return false }
                // `first` may lie between a key and its versions.
                guard !key.lexicographicallyPrecedes(first) else { return true }
                if let rank = ranks[version.hash], rank < found[key]?.rank ?? .max { found[key] = (rank, Array(value)) }
                return true
            }
        }
        return found.mapValues(\.value)
    }

    /// Returns the history diff of each block's accounts and slots, by ascending key.
    func changes(of blocks: [BlockID]) throws(StorageError) -> [Hash32: [(key: StateKey, value: [UInt8])]] {
        var changes: [Hash32: [(key: StateKey, value: [UInt8])]] = [:]
        let wanted = Set(blocks.map(\.hash))
        let windows = Set(blocks.map { $0.number / Schema.historyWindow }).sorted()
        for table in [StateTable.accounts, .slots] {
            for window in windows {
                let prefix = Schema.historyPrefix(table, window: window)
                try scanHistory(from: prefix, within: prefix, limit: .max) { key, version, value in
                    guard wanted.contains(version.hash) else { return true }
                    changes[version.hash, default: []].append((StateKey(table: table, key: Array(key)), Array(value)))
                    return true
                }
            }
        }
        return changes
    }

    /// Calls `body` with the records of a table from a key on, as they are after this block, in ascending order.
    ///
    /// - Parameter prefix: the common prefix of the keys to visit.
    func forEach(
        _ table: StateTable, from start: [UInt8], within prefix: [UInt8],
        _ body: (_ key: UnsafeRawBufferPointer, _ value: UnsafeRawBufferPointer) -> Bool
    ) throws(StorageError) {
        guard !path.isEmpty else {
            return try store.scanInPlace(table.column, from: start, within: prefix, limit: .max, body)
        }
        // Read the table in chunks, and overlay the history of each chunk's key range. Chunks start small and grow,
        // because many callers want a single record.
        var next = start
        var size = 8
        while true {
            var piece = PackedEntries()
            try store.scanInPlace(table.column, from: next, within: prefix, limit: size) { key, value in
                piece.append(key, value)
                return true
            }
            let last = piece.count == size ? Array(piece.key(at: size - 1)) : nil
            let changed = try versions(table, from: next, through: last, within: prefix)
            guard Self.merge(piece, changed, body), let last else { return }
            next = last + [0]
            size = min(2 * size, 1024)
        }
    }

    /// Calls `body` with the records of `piece`, overlaid with `changed`, in ascending order. An empty value removes a
    /// record.
    ///
    /// - Returns: false if `body` returned false.
    private static func merge(
        _ piece: PackedEntries, _ changed: [[UInt8]: [UInt8]],
        _ body: (_ key: UnsafeRawBufferPointer, _ value: UnsafeRawBufferPointer) -> Bool
    ) -> Bool {
        var index = 0
        for (key, value) in changed.sorted(by: { $0.key.lexicographicallyPrecedes($1.key) }) {
            while index < piece.count, piece.withEntry(at: index, { own, _ in !key.lexicographicallyPrecedes(own) }) {
                guard piece.withEntry(at: index, { key.elementsEqual($0) || body($0, $1) }) else { return false }
                index += 1
            }
            guard value.isEmpty || key.withUnsafeBytes({ key in value.withUnsafeBytes { body(key, $0) } }) else {
                return false
            }
        }
        return (index..<piece.count).allSatisfy { piece.withEntry(at: $0, body) }
    }
}

// MARK: Ranges
extension StateReader {
    /// Calls `body` with each account from `start` on, in ascending order of the hashes of their addresses, until it returns
    /// false.
    ///
    /// - Parameter body: gets the account in its slim encoding (`Account(slim:)`), as the `snap` protocol sends it.
    public func forEachAccount(
        from start: Hash32 = .zero, _ body: (_ hash: Hash32, _ slim: [UInt8]) -> Bool
    ) throws(StorageError) {
        try visitAccounts(from: start) { body($0, Array($1)) }
    }

    /// Like `forEachAccount`, without copying: the bytes are valid only during the call of `body`.
    package func visitAccounts(
        from start: Hash32, _ body: (_ hash: Hash32, _ slim: UnsafeRawBufferPointer) -> Bool
    ) throws(StorageError) {
        try visitEntries(.accounts, from: start, within: [], body)
    }

    /// Calls `body` with each slot of an account from `start` on, in ascending order of their hashes, until it returns false.
    ///
    /// - Parameter body: gets the value as `slot(_:of:)` returns it, and as the `snap` protocol sends it.
    public func forEachSlot(
        of account: Hash32, from start: Hash32 = .zero, _ body: (_ slot: Hash32, _ value: [UInt8]) -> Bool
    ) throws(StorageError) {
        try visitSlots(of: account, from: start) { body($0, Array($1)) }
    }

    /// Like `forEachSlot`, without copying: the bytes are valid only during the call of `body`.
    package func visitSlots(
        of account: Hash32, from start: Hash32, _ body: (_ slot: Hash32, _ value: UnsafeRawBufferPointer) -> Bool
    ) throws(StorageError) {
        try visitEntries(.slots, from: start, within: account.bytes, body)
    }

    /// Visits the records whose keys are `prefix` and a hash.
    private func visitEntries(
        _ table: StateTable, from start: Hash32, within prefix: [UInt8],
        _ body: (Hash32, UnsafeRawBufferPointer) -> Bool
    ) throws(StorageError) {
        var malformed: [UInt8]?
        try forEach(table, from: prefix + start.bytes, within: prefix) { key, value in
            guard key.count == prefix.count + Hash32.byteCount else {
                malformed = Array(key)
                return false
            }
            return body(key.loadUnaligned(fromByteOffset: prefix.count, as: Hash32.self), value)
        }
        if let malformed { throw .malformedRecord(table.column, key: malformed) }
    }
}
