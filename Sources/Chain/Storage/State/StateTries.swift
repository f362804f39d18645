package import StarlingBlocks
import StarlingEthCrypto
import StarlingKeyValue
package import StarlingPrimitives
import StarlingRLP
package import StarlingTrie

/// The account trie and the storage tries of a state: proofs, nodes by their paths, and the root after changes.
///
/// Nodes are loaded on demand, along the paths that are read or changed, and then stay in memory.
package struct StateTries: Sendable {
    /// The state whose nodes are read.
    private let base: StateReader
    private var accounts: MerkleTrie
    /// The storage tries in use, by account hash.
    private var storages: [Hash32: MerkleTrie] = [:]
    /// The storage tries that were changed since the last `commit`.
    private var changed: Set<Hash32> = []
    /// The old and new values of the accounts and slots changed since the last `commit`.
    private var rows: [RowKey: (old: [UInt8]?, new: [UInt8]?)] = [:]
    /// Whether these are the tries of the state head. Only then can their changed nodes be written to the tables.
    private let isOfHead: Bool

    /// The tries of a state.
    ///
    /// Trie nodes aren't stored for side branches, so the branch's diffs are applied to the tries of the common
    /// ancestor.
    ///
    /// - Parameter rebuilding: whether to rebuild pruned tries by undoing diffs from the state head. That takes time in
    ///   proportion to all changes since the block, so don't do it for peers' requests.
    /// - Throws: `notKept`.
    package init(_ reader: StateReader, rebuilding: Bool = false) throws(StateError) {
        let isKept = reader.path.ancestor.number >= reader.head.triesFrom
        guard isKept || rebuilding, let reader = try inStorage(reader.listingBlocks) else {
            throw .notKept(reader.block.hash)
        }
        base = isKept ? reader.atAncestor : reader.atHead
        isOfHead = reader.path.isEmpty
        let base = base
        guard let root = try inStorage({ () throws(StorageError) in try base.root() }) else {
            throw .notKept(reader.block.hash)
        }
        accounts = MerkleTrie(root: root, paths: NodeSource(reader: base, owner: .zero))
        let blocks = isKept ? reader.path.redone : reader.path.blocks
        guard !blocks.isEmpty else { return }
        let changes = try inStorage { () throws(StorageError) in try reader.changes(of: blocks) }
        for block in blocks { try apply(changes[block.hash] ?? []) }
        (rows, changed) = ([:], [])
    }

    /// The number of nodes in memory.
    package var nodeCount: Int { storages.values.reduce(accounts.nodeCount) { $0 + $1.nodeCount } }

    // MARK: Reading

    /// Calls `body` with a trie, for proofs and nodes: `MerkleTrie.proof(of:)`, `MerkleTrie.node(at:)` and
    /// `RangeProof.nodes(from:through:in:)`. Keys are hashes. `body` must not change the trie.
    ///
    /// - Parameter account: the account whose storage trie is meant; nil for the account trie.
    package mutating func withTrie<Value>(
        of account: Hash32?, _ body: (inout MerkleTrie) throws(TrieError) -> Value
    ) throws(StateError) -> Value {
        guard let account else { return try inTrie { () throws(TrieError) in try body(&accounts) } }
        var trie = try inTrie { () throws(TrieError) in
            let root = try Self.account(try accounts.get(account.bytes))?.storageRoot ?? .emptyTrieRoot
            return takeStorage(of: account, root: root)
        }
        defer { storages[account] = trie }
        return try inTrie { () throws(TrieError) in try body(&trie) }
    }

    /// The root of the state with all changes.
    ///
    /// - Complexity: O(nodes changed since the last call).
    package mutating func rootHash() -> Hash32 { accounts.rootHash() }

    // MARK: Changing

    /// Replaces an account, and changes slots of its storage. The storage root of `account` must be either that of
    /// `old`, or the empty root, which deletes the old storage first.
    ///
    /// - Parameters:
    ///   - account: the new account, with its storage root from before `slots`; nil to remove it with its storage.
    ///   - old: the present account, which the caller has read; nil if there is none.
    ///   - hash: the Keccak-256 hash of its address.
    ///   - slots: the changed slots.
    /// - Returns: the new storage root.
    package mutating func update(
        _ account: Account?, replacing old: Account?, at hash: Hash32, slots: [SlotChange] = []
    ) throws(StateError) -> Hash32 {
        try inTrie { () throws(TrieError) in
            let oldRoot = old?.storageRoot ?? .emptyTrieRoot
            if (account?.storageRoot ?? .emptyTrieRoot) != oldRoot { try removeStorage(of: hash, root: oldRoot) }
            var account = account
            if !slots.isEmpty { account?.storageRoot = try set(slots, of: hash, root: oldRoot) }
            try set(account, at: hash, old: old)
            return account?.storageRoot ?? .emptyTrieRoot
        }
    }

    /// Returns the changes since the last `commit`, for `ChainStore.put(_:after:parent:isHead:into:)`. The result
    /// doesn't depend on the order of the changes.
    package mutating func commit() -> StateDiff {
        let root = accounts.rootHash()
        let changedRows: [RowKey: (old: [UInt8]?, new: [UInt8]?)] = self.rows
        // Another core sorts the rows while this one encodes the nodes.
        let rows: BackgroundMap<[StateDiff.Row]> = BackgroundMap(
            count: 1, chunkSize: 1, isLarge: changedRows.count >= 256
        ) { _ in
            changedRows.keys.sorted().compactMap { key in
                guard let (old, new) = changedRows[key], old != new else { return nil }
                return StateDiff.Row(key: key.stateKey, old: old, new: new)
            }
        }
        var nodes: [StateDiff.Row] = []
        func add(_ changes: [MerkleTrie.NodeChange], of owner: Hash32) {
            // The store inserts keys faster in ascending order.
            for index in changes.indices.sorted(by: { Schema.isBefore(changes[$0].path, changes[$1].path) }) {
                let key = StateKey(table: .nodes, key: Schema.nodeKey(owner, changes[index].path))
                nodes.append(StateDiff.Row(key: key, old: changes[index].old, new: changes[index].new))
            }
        }
        add(accounts.changes(), of: .zero)
        for account in changed.sorted() {
            guard let changes = storages[account]?.changes() else { continue }
            add(changes, of: account)
        }
        self.rows = [:]
        changed = []
        return StateDiff(root: root, rows: rows[0], nodes: isOfHead ? nodes : nil)
    }

    /// Applies a block's history diff, which either redoes or undoes the block.
    ///
    /// - Parameter changes: empty values remove records.
    mutating func apply(_ changes: [(key: StateKey, value: [UInt8])]) throws(StateError) {
        var slots: [Hash32: [(hash: Hash32, value: [UInt8])]] = [:]
        for case let (key, value) in changes where key.table == .slots {
            guard let account = Hash32(key.key[..<32]), let slot = Hash32(key.key[32...]) else { continue }
            slots[account, default: []].append((slot, value))
        }
        for (account, slots) in slots.sorted(by: { $0.key < $1.key }) {
            try inTrie { () throws(TrieError) in
                let root = try Self.account(try accounts.get(account.bytes))?.storageRoot ?? .emptyTrieRoot
                var trie = takeStorage(of: account, root: root)
                var changes: [SlotChange] = []
                for (slot, value) in slots {
                    changes.append(SlotChange(slot, from: try trie.get(slot.bytes) ?? [], to: value))
                }
                storages[account] = trie
                _ = try set(changes, of: account, root: root)
            }
        }
        for case let (key, value) in changes where key.table == .accounts {
            guard let hash = Hash32(key.key) else { continue }
            let account = try inStorage { () throws(StorageError) -> Account? in
                value.isEmpty ? nil : try StateReader.account(value, hash)
            }
            try inTrie { () throws(TrieError) in
                // The slots determine the storage root, so a mismatch means that the history is corrupt.
                if slots[hash] != nil, let found = storages[hash]?.rootHash(),
                    case let expected = account?.storageRoot ?? .emptyTrieRoot, found != expected
                {
                    throw .rootMismatch(expected: expected, found: found)
                }
                try set(account, at: hash, old: try Self.account(try accounts.get(hash.bytes)))
            }
        }
    }

    private mutating func set(_ account: Account?, at hash: Hash32, old: Account?) throws(TrieError) {
        let key: RowKey = RowKey(account: hash, slot: nil)
        let before = if let row = rows[key] { row.old } else { old?.slim }
        rows[key] = (before, account?.slim)
        try accounts.set(hash.bytes, to: account?.rlp ?? [], replacing: old?.rlp)
    }

    /// - Parameter root: the current storage root, used if the trie isn't in `storages` yet.
    private mutating func set(
        _ slots: [SlotChange], of account: Hash32, root: Hash32
    ) throws(TrieError) -> Hash32 {
        var trie = takeStorage(of: account, root: root)
        for slot in slots {
            let key: RowKey = RowKey(account: account, slot: slot.hash)
            let before = if let row = rows[key] { row.old } else { slot.old.isEmpty ? nil : slot.old }
            rows[key] = (before, slot.new.isEmpty ? nil : slot.new)
            try trie.set(slot.hash.bytes, to: slot.new, replacing: slot.old.isEmpty ? nil : slot.old)
        }
        let root = trie.rootHash()
        storages[account] = trie
        changed.insert(account)
        return root
    }

    private mutating func removeStorage(of account: Hash32, root: Hash32) throws(TrieError) {
        var trie = takeStorage(of: account, root: root)
        var slots: [SlotChange] = []
        try trie.forEach { key, value in
            if let slot = Hash32(key) { slots.append(SlotChange(slot, from: Array(value), to: [])) }
            return true
        }
        storages[account] = trie
        _ = try set(slots, of: account, root: root)
    }

    /// Takes a storage trie out of `storages`, so that it is changed without a copy.
    private mutating func takeStorage(of account: Hash32, root: Hash32) -> MerkleTrie {
        storages.removeValue(forKey: account)
            ?? MerkleTrie(root: root, paths: NodeSource(reader: base, owner: account))
    }

    private static func account(_ leaf: [UInt8]?) throws(TrieError) -> Account? {
        guard let leaf else { return nil }
        do throws(RLPError) { return try Account(rlp: leaf) } catch { throw .malformedNode(error) }
    }
}

/// The `StateKey` of an account or slot in fixed-size form, which hashes and sorts without reading the heap.
private struct RowKey: Hashable, Comparable {
    let account: Hash32
    /// Nil for the account itself.
    let slot: Hash32?

    var stateKey: StateKey {
        slot.map { StateKey(table: .slots, key: Schema.slotKey(account, $0)) }
            ?? StateKey(table: .accounts, key: account.bytes)
    }

    /// The order of `StateKey`: accounts before slots.
    static func < (left: RowKey, right: RowKey) -> Bool {
        switch (left.slot, right.slot) {
        case (nil, nil): left.account < right.account
        case (let first?, let second?): left.account == right.account ? first < second : left.account < right.account
        default: left.slot == nil
        }
    }
}

/// A change of a storage slot. Values are as in the storage trie: the RLP of a number, empty for 0.
package struct SlotChange: Hashable, Sendable {
    /// The Keccak-256 hash of the slot's 32 bytes.
    package let hash: Hash32
    /// The present value.
    package let old: [UInt8]
    /// The new value.
    package let new: [UInt8]

    package init(_ hash: Hash32, from old: [UInt8], to new: [UInt8]) {
        (self.hash, self.old, self.new) = (hash, old, new)
    }
}

/// Reads the nodes of a trie by their paths. Leaves are derived from the flat accounts or slots.
private struct NodeSource: TrieNodeSource {
    let reader: StateReader
    /// Zero for the account trie, else the account of a storage trie.
    let owner: Hash32

    func node(_ hash: Hash32, at path: TriePath) throws(TrieError) -> [UInt8]? {
        do throws(StorageError) {
            let key = StateKey(table: .nodes, key: Schema.nodeKey(owner, path.nibbles))
            var node = try reader.value(key)
            if node == nil { node = try leaf(at: path) }
            // Check the hash: a node of another state would give a wrong root, for which a peer would be penalized.
            return node.map { Keccak256.hash($0) } == hash ? node : nil
        } catch {
            throw .sourceFailed("\(error)")
        }
    }

    /// The leaf of the only entry below `path`.
    private func leaf(at path: TriePath) throws(StorageError) -> [UInt8]? {
        let table: StateTable = owner.isZero ? .accounts : .slots
        let prefix = owner.isZero ? [] : owner.bytes
        var entry: (key: [UInt8], value: [UInt8])?
        // Usually the leaf belongs to the key that is being looked up, which needs no scan.
        if path.key.count == 32, let value = try reader.value(StateKey(table: table, key: prefix + path.key)) {
            entry = (path.key, value)
        } else {
            let nibbles = path.nibbles
            try reader.forEach(table, from: prefix + TriePath(nibbles: nibbles).key, within: prefix) { key, value in
                let key = Array(key[prefix.count...])
                if TriePath(key, count: path.count).nibbles == nibbles { entry = (key, Array(value)) }
                return false
            }
        }
        guard let entry else { return nil }
        var value = entry.value
        if owner.isZero, let hash = Hash32(entry.key) { value = try StateReader.account(value, hash).rlp }
        return MerkleTrie.leaf(entry.key, value, depth: path.count)
    }
}
