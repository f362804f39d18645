public import Chain
public import KeyValue
public import Primitives
import RLP
package import Trie

// Accounts, slots and trie nodes from peers wait in a table of their own, `staged_state`, as they have come. So a response is a few
// records in the log instead of thousands. Many of them together become sorted files of their tables. These are never rewritten,
// because responses don't overlap.
//
// | key | value |
// |---|---|
// | 0 ‖ first account hash | RLP items `[account hash, account in its short form]` |
// | 1 ‖ account hash ‖ first slot hash | RLP items `[slot hash, value]` |
// | 2 ‖ owner ‖ first hash below them | nodes: for each two RLP items, its path and its encoding |
// | 3 ‖ key in `trie_nodes` | a node that has entries of several responses below it |
// | 4 ‖ account hash | an account that was fetched again, in its short form; empty if it is gone |

private enum StagedKind: UInt8 {
    case accounts, slots, nodes, edgeNode, newerAccount
}

extension WriteBatch {
    /// Adds accounts that no other record has.
    ///
    /// - Parameter items: RLP items `[account hash, account in its short form]` by ascending hash, at least one.
    public mutating func stage(accounts items: ArraySlice<UInt8>, from first: Hash32) {
        put(.stagedState, [StagedKind.accounts.rawValue] + first.bytes, Array(items))
    }

    /// Adds slots that no other record has.
    ///
    /// - Parameter items: RLP items `[slot hash, value]` by ascending hash, at least one. A value is that of the storage trie.
    public mutating func stage(slots items: ArraySlice<UInt8>, of account: Hash32, from first: Hash32) {
        put(.stagedState, [StagedKind.slots.rawValue] + account.bytes + first.bytes, Array(items))
    }

    /// Adds the nodes above a range of entries, in the order of their table. Other ranges may have those at its ends too.
    ///
    /// - Parameter owner: zero for accounts, else the account whose slots they are.
    /// - Returns: the size of the nodes in bytes.
    public mutating func stage(_ nodes: [StateNode], of owner: Hash32, in range: HashRange) -> Int {
        stage(PackedEntries(nodes.lazy.map { ($0.path, $0.encoding) }), of: owner, in: range)
    }

    /// The same for the paths and encodings of nodes.
    package mutating func stage(_ nodes: PackedEntries, of owner: Hash32, in range: HashRange) -> Int {
        // Without the digits that any path may have below a node.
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

    /// Adds an account that takes the place of what another record has; nil if it is gone.
    public mutating func stage(newer account: Account?, at hash: Hash32) {
        put(.stagedState, [StagedKind.newerAccount.rawValue] + hash.bytes, account?.slim ?? [])
    }
}

extension ChainStore {
    /// Frees the tables of a state that was deleted. What is loaded then lies below everything, and isn't rewritten.
    public func compactState() throws(StorageError) {
        for column in Self.stateColumns { try store.compact(column) }
    }

    /// Moves the staged records into the tables. More may be staged meanwhile.
    public func loadStagedState() throws(StorageError) {
        // What is loaded survives a power failure. So what says that it was fetched must do so too.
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

    /// Moves the rest into the tables, when all accounts and slots of a state are here.
    ///
    /// - Parameter keepsNodes: whether the nodes are those of one state. Otherwise they are dropped.
    public func loadLastStagedState(keepsNodes: Bool) throws(StorageError) {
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
    /// A file of the tables has at least so many bytes, if there are as many, and not much more than the other number. A small state
    /// doesn't need a file for each sixteenth of all hashes.
    private static let fileBytes = (least: 256 << 10, most: 32 << 20)

    let store: any KeyValueStore

    /// Loads the records of one kind, several into one file. What comes from different sixteenths of all hashes is in different files:
    /// accounts are fetched in that many ranges beside each other, and so later files don't lie within these. RocksDB would merge them.
    ///
    /// - Parameter next: takes the next entry of the table from a record.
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

    /// The first digit of the first hash that isn't zero: nodes of accounts have a zero owner before it.
    private static func sixteenth(of key: [UInt8]) -> UInt8 {
        key.count > 33 && key[1..<33].allSatisfy { $0 == 0 } ? key[33] >> 4 : key[1] >> 4
    }
}
