public import StarlingBlocks
public import StarlingKeyValue
public import StarlingPrimitives
import StarlingRLP
package import StarlingTrie

// Snap sync first writes downloaded accounts, slots and trie nodes to `staged_state`, as they arrive, so a response
// adds a few records to the write-ahead log instead of thousands. They are later bulk-loaded into their tables as
// sorted files. Compaction needn't rewrite those files, because responses don't overlap.
//
// | key | value |
// |---|---|
// | 0 ‖ first account hash | RLP items `[account hash, slim account]` |
// | 1 ‖ account hash ‖ first slot hash | RLP items `[slot hash, value]` |
// | 2 ‖ owner ‖ first hash of the range | trie nodes, each as two RLP items: path and encoding |
// | 3 ‖ key in `trie_nodes` | an edge node, whose subtree spans several responses |
// | 4 ‖ account hash | a refetched slim account; empty if it no longer exists |

private enum StagedKind: UInt8 {
    case accounts, slots, nodes, edgeNode, newerAccount
}

extension WriteBatch {
    /// Stages a range of accounts, which must not overlap any other staged range.
    ///
    /// - Parameter items: RLP items `[account hash, slim account]` by ascending hash, at least one.
    public mutating func stage(accounts items: ArraySlice<UInt8>, from first: Hash32) {
        put(.stagedState, [StagedKind.accounts.rawValue] + first.bytes, Array(items))
    }

    /// Stages a range of an account's slots, which must not overlap any other staged range.
    ///
    /// - Parameter items: RLP items `[slot hash, value]` by ascending hash, at least one. Values are encoded as in the
    ///   storage trie.
    public mutating func stage(slots items: ArraySlice<UInt8>, of account: Hash32, from first: Hash32) {
        put(.stagedState, [StagedKind.slots.rawValue] + account.bytes + first.bytes, Array(items))
    }

    /// Stages the trie nodes above a range of entries, given as paths and encodings in key order. Nodes on the range's
    /// edges are stored separately, because adjacent ranges may have them too.
    ///
    /// - Parameter owner: zero for accounts, else the account whose slots they are.
    /// - Returns: the size of the nodes in bytes, without those on the edges.
    package mutating func stage(_ nodes: PackedEntries, of owner: Hash32, in range: HashRange) -> Int {
        // Trim the trailing nibbles that don't constrain a subtree: zeros of the lower bound, and 15s of the upper one.
        var (first, last) = (
            TriePath(range.first.bytes, count: 64).nibbles, TriePath(range.last.bytes, count: 64).nibbles
        )
        while first.last == 0 { first.removeLast() }
        while last.last == 15 { last.removeLast() }
        var writer = RLPWriter()
        writer.reserveCapacity(nodes.byteCount + 5 * nodes.count)
        for index in 0..<nodes.count {
            let isWithin = nodes.withEntry(at: index) { path, encoding in
                guard path.count >= first.count || !first.starts(with: path),
                    path.starts(with: last) || path.lexicographicallyPrecedes(last) && !last.starts(with: path)
                else { return false }
                writer.write(path)
                writer.write(encoding)
                return true
            }
            guard !isWithin else { continue }
            let key = Schema.nodeKey(owner, Array(nodes.key(at: index)))
            put(.stagedState, [StagedKind.edgeNode.rawValue] + key, Array(nodes.value(at: index)))
        }
        if !writer.bytes.isEmpty {
            put(.stagedState, [StagedKind.nodes.rawValue] + owner.bytes + range.first.bytes, writer.bytes)
        }
        return writer.bytes.count
    }

    /// Stages a refetched account, which overrides the one in its range. Pass nil if the account no longer exists.
    public mutating func stage(newer account: Account?, at hash: Hash32) {
        put(.stagedState, [StagedKind.newerAccount.rawValue] + hash.bytes, account?.slim ?? [])
    }
}

extension ChainStore {
    /// Compacts the state tables after a deletion, so that files loaded next go straight to the bottom level.
    package func compactState() throws(StorageError) {
        for column in Self.stateColumns { try store.compact(column) }
    }

    /// Moves the staged records into the tables. More may be staged meanwhile.
    package func loadStagedState() throws(StorageError) {
        // Loaded files are durable, so the download's progress must be too. This no-op write syncs the log.
        var mark = WriteBatch()
        mark.delete(.stagedState, [])
        try store.write(mark, durable: true)
        try StagedLoader(store: store).load(.accounts, into: .accounts) { items, _ throws(RLPError) in
            var item = try items.readList()
            return (try item.readBytes(), item.remaining)
        }
        var slot = [UInt8](repeating: 0, count: 64)
        try StagedLoader(store: store).load(.slots, into: .slots) { items, key throws(RLPError) in
            var item = try items.readList()
            slot.replaceSubrange(..<32, with: key[1..<33])
            slot.replaceSubrange(32..., with: try item.readBytes())
            return (slot[...], try item.readBytes())
        }
        var node: [UInt8] = []
        try StagedLoader(store: store).load(.nodes, into: .trieNodes) { items, key throws(RLPError) in
            node.removeAll(keepingCapacity: true)
            node += key[1..<33]
            node += try items.readBytes()
            node.append(Schema.pathEnd)
            return (node[...], try items.readBytes())
        }
    }

    /// Moves all remaining staged records into the tables, once all accounts and slots are downloaded.
    ///
    /// - Parameter keepsNodes: whether the staged trie nodes all belong to one state. Otherwise they are dropped.
    package func loadLastStagedState(keepsNodes: Bool) throws(StorageError) {
        if !keepsNodes {
            var batch = WriteBatch()
            batch.delete(.stagedState, from: [StagedKind.nodes.rawValue], to: [StagedKind.newerAccount.rawValue])
            try store.write(batch, durable: false)
        }
        try loadStagedState()
        try StagedLoader(store: store).load(.edgeNode, into: .trieNodes) { items, key throws(RLPError) in
            defer { items = RLPReader([]) }
            return (key.dropFirst(), items.remaining)
        }
        var batch = WriteBatch()
        try store.scan(.stagedState, from: [StagedKind.newerAccount.rawValue]) { key, account in
            let hash = Array(key.dropFirst())
            if account.isEmpty { batch.delete(.accounts, hash) } else { batch.put(.accounts, hash, account) }
            batch.delete(.stagedState, key)
            return true
        }
        try store.write(batch, durable: false)
        try store.compact(.stagedState)
    }
}

/// Turns staged records into sorted files of their tables.
private struct StagedLoader {
    /// The size limits of a sorted file. It ends soon after `most` bytes, or at the next sixteenth of the hash space
    /// once it has `least` bytes, so that a small state doesn't get sixteen tiny files.
    private static let fileBytes = (least: 256 << 10, most: 32 << 20)

    let store: any KeyValueStore

    /// Loads the staged records of one kind, several into each file.
    ///
    /// Accounts are downloaded in sixteen parallel ranges, so files are split at those boundaries. Otherwise later
    /// files would overlap earlier ones, and RocksDB would merge them.
    ///
    /// - Parameter next: reads the next key and value from a staged record.
    func load(
        _ kind: StagedKind, into column: Column,
        _ next: (_ items: inout RLPReader, _ key: [UInt8]) throws(RLPError) -> (
            key: ArraySlice<UInt8>, value: ArraySlice<UInt8>
        )
    ) throws(StorageError) {
        var start: [UInt8]? = [kind.rawValue]
        while let from = start {
            start = nil
            let loader = try store.loader(for: column)
            var loaded = WriteBatch()
            var (size, part) = (0, UInt8(0))
            var failure: StorageError?
            try store.scan(.stagedState, from: from) { key, value in
                guard key.count > 32, key[0] == kind.rawValue else { return false }
                let newPart = Self.sixteenth(of: key)
                if size > Self.fileBytes.most || size > Self.fileBytes.least && newPart != part {
                    start = key
                    return false
                }
                do throws(StorageError) { try Self.add(value, key, to: loader, next) } catch { failure = error }
                (size, part) = (size + value.count, newPart)
                loaded.delete(.stagedState, key)
                return failure == nil
            }
            if let failure { throw failure }
            try loader.finish()
            try store.write(loaded, durable: false)
        }
    }

    private static func add(
        _ record: [UInt8], _ key: [UInt8], to loader: any SortedLoader,
        _ next: (inout RLPReader, [UInt8]) throws(RLPError) -> (key: ArraySlice<UInt8>, value: ArraySlice<UInt8>)
    ) throws(StorageError) {
        var items = RLPReader(record)
        while !items.isAtEnd {
            let entry: (key: ArraySlice<UInt8>, value: ArraySlice<UInt8>)
            do throws(RLPError) {
                entry = try next(&items, key)
            } catch {
                throw .malformedRecord(.stagedState, key: key, error)
            }
            try loader.add(entry.key, entry.value)
        }
    }

    /// Returns the first nibble of the key's hash. It skips the zero owner of account trie nodes.
    private static func sixteenth(of key: [UInt8]) -> UInt8 {
        key.count > 33 && key[1..<33].allSatisfy { $0 == 0 } ? key[33] >> 4 : key[1] >> 4
    }
}
