import StarlingBlocks
package import StarlingKeyValue
import StarlingPrimitives
import StarlingRLP
import StarlingTrie

/// Migrates a database from format 1, which the first release writes.
///
/// Format 1 has no flat state: `state_nodes` holds the trie nodes of all states, keyed by hash. Its other records are
/// unchanged in the current format. The migration loads the state up to `StateHead.rowsKept` blocks before the head,
/// then advances it block by block. That gives the same state history and reorg depth as a database that this release
/// created.
package struct FirstFormat: Sendable {
    /// The table that only format 1 has.
    package static let column = Column("state_nodes")

    /// Receives the completed fraction, from 0 to 1, and a description. Returns whether to continue.
    package typealias Progress = (_ share: Double, _ words: String) -> Bool

    private let chain: ChainStore
    private let nodes: StateNodes

    /// The size at which a batch is written.
    private static let maxBatchBytes = 4 << 20
    /// The estimated fraction of the work that loading the first state takes.
    private static let loadingShare = 0.5

    /// - Parameter store: a store with the tables of both formats.
    package init(_ store: any KeyValueStore) { (chain, nodes) = (ChainStore(store), StateNodes(store: store)) }

    /// Performs the migration. The table `state_nodes` can be dropped afterwards.
    ///
    /// - Parameter progress: called often; returns whether to continue.
    /// - Returns: true once the migration is complete and durable; false if `progress` stopped it.
    /// - Throws: `storage(.damaged)` or `trie(.missingNode)` if the old database is incomplete.
    package func takeOver(_ progress: Progress) throws(StateError) -> Bool {
        let head = try inStorage { () throws(StorageError) in try chain.head() }
        if let head {
            guard try loadStates(through: head.number, progress) else { return false }
            let state = try inStorage { () throws(StorageError) in try chain.stateHead() }
            guard state?.block.hash == head.hash else { throw Self.damaged("the head isn't in the canonical chain") }
        }
        try inStorage { () throws(StorageError) in try chain.confirmFormat() }
        return true
    }

    private func loadStates(through last: UInt64, _ progress: Progress) throws(StateError) -> Bool {
        let first = last - min(last, StateHead.rowsKept)
        guard let header = try inStorage({ () throws(StorageError) in try chain.header(number: first) }) else {
            throw Self.damaged("block \(first) is missing")
        }
        try write { $0.deleteState() }
        let isLoaded = try load(header.stateRoot, after: BlockID(number: first, hash: header.hash)) { share, words in
            progress(first == last ? share : share * Self.loadingShare, words)
        }
        guard isLoaded else { return false }
        guard first < last else { return true }
        for number in first + 1...last {
            let done = Double(number - first) / Double(last - first)
            let share = Self.loadingShare + done * (1 - Self.loadingShare)
            guard progress(share, "state of block \(number) of \(last)") else { return false }
            try addBlocks(at: number)
        }
        return true
    }

    private func write(_ change: (inout WriteBatch) -> Void) throws(StateError) {
        var batch = WriteBatch()
        change(&batch)
        try inStorage { () throws(StorageError) in try chain.store.write(batch, durable: false) }
    }

    static func damaged(_ reason: String) -> StateError { .storage(.damaged(reason: reason)) }
}

// Loading the oldest state.
extension FirstFormat {
    private func load(_ root: Hash32, after block: BlockID, _ progress: Progress) throws(StateError) -> Bool {
        var builder = StateTrieBuilder()
        var batch = WriteBatch()
        var (failure, isStopped, count) = (nil as StateError?, false, 0)
        try inTrie { () throws(TrieError) in
            try HashedTrie(root: root, source: nodes).forEach { key, value in
                do throws(StateError) { try add(value, at: key, &builder, &batch) } catch { failure = error }
                count += 1
                // Hashes are uniformly distributed, so the current one gives the progress.
                let share = Hash32(key).map { Double($0.prefix64) / Double(UInt64.max) } ?? 0
                isStopped = !progress(share, "\(count) accounts")
                return failure == nil && !isStopped
            }
        }
        if let failure { throw failure }
        guard !isStopped else { return false }
        guard builder.finish() == root else { throw Self.damaged("the state of block \(block.number) is incomplete") }
        batch.put(builder.takeNodes())
        batch.finishState(after: block, root: root)
        try inStorage { () throws(StorageError) in try chain.store.write(batch, durable: false) }
        return true
    }

    private func add(
        _ leaf: ArraySlice<UInt8>, at key: [UInt8], _ builder: inout StateTrieBuilder, _ batch: inout WriteBatch
    ) throws(StateError) {
        guard let hash = Hash32(key) else { throw Self.damaged("an account has a key of \(key.count) bytes") }
        let account = try Self.account(leaf)
        var failure: StateError?
        try inTrie { () throws(TrieError) in
            try HashedTrie(root: account.storageRoot, source: nodes).forEach { slot, value in
                do throws(StateError) {
                    guard let slot = Hash32(slot) else {
                        throw Self.damaged("a storage slot of account \(hash) has an invalid key")
                    }
                    try inTrie { () throws(TrieError) in try builder.add(slot: Array(value), at: slot, of: hash) }
                    batch.put(slot: Array(value), at: slot, of: hash)
                    try flush(&batch, &builder)
                } catch {
                    failure = error
                }
                return failure == nil
            }
        }
        if let failure { throw failure }
        _ = try inTrie { () throws(TrieError) in try builder.add(account, at: hash) }
        batch.put(account: account, at: hash)
        try flush(&batch, &builder)
    }

    private func flush(_ batch: inout WriteBatch, _ builder: inout StateTrieBuilder) throws(StateError) {
        batch.put(builder.takeNodes())
        guard batch.byteCount > Self.maxBatchBytes else { return }
        let full = batch
        batch = WriteBatch()
        try inStorage { () throws(StorageError) in try chain.store.write(full, durable: false) }
    }

    fileprivate static func account(_ leaf: some Collection<UInt8>) throws(StateError) -> Account {
        do throws(RLPError) { return try Account(rlp: Array(leaf)) } catch { throw .trie(.malformedNode(error)) }
    }
}

// Adding the states of the later blocks.
extension FirstFormat {
    /// Adds the states of all blocks at one height, and moves the state head to the canonical one.
    private func addBlocks(at number: UInt64) throws(StateError) {
        let canonical = try inStorage { () throws(StorageError) in try chain.canonicalHash(number) }
        for (header, hash) in try headers(at: number) {
            let parent = try root(after: BlockID(number: number - 1, hash: header.parentHash))
            // The block is on a branch that began before the first state.
            guard let parent else { continue }
            let block = BlockID(number: number, hash: hash)
            let changes = try self.changes(from: parent, to: header.stateRoot)
            var batch = WriteBatch()
            if hash == canonical {
                let reader = try inStorage { () throws(StorageError) in
                    try StateReader(after: header.parentHash, in: chain.store)
                }
                guard let reader else { throw .notKept(header.parentHash) }
                var tries = try StateTries(reader)
                try tries.apply(changes)
                let diff = tries.commit()
                guard diff.root == header.stateRoot else {
                    throw Self.damaged("the state of block \(number) is incomplete")
                }
                try chain.put(diff, after: block, parent: header.parentHash, isHead: true, into: &batch)
            } else {
                batch.put(state: header.stateRoot, after: block, parent: header.parentHash)
                for (key, value) in changes { batch.put(.stateHistory, Schema.historyKey(key, block), value) }
            }
            try inStorage { () throws(StorageError) in try chain.store.write(batch, durable: false) }
        }
    }

    private func headers(at number: UInt64) throws(StateError) -> [(header: Header, hash: Hash32)] {
        var headers: [(header: Header, hash: Hash32)] = []
        var failure: StorageError?
        try inStorage { () throws(StorageError) in
            let prefix = Schema.numberKey(number)
            try chain.store.scan(.headers, from: prefix) { key, value in
                guard key.starts(with: prefix), let hash = Hash32(key[8...]) else { return false }
                do throws(RLPError) { headers.append((try Header(rlp: value), hash)) } catch {
                    failure = .malformedRecord(.headers, key: key, error)
                }
                return failure == nil
            }
        }
        if let failure { throw .storage(failure) }
        return headers
    }

    /// The state root after a block; nil if that state wasn't migrated.
    private func root(after block: BlockID) throws(StateError) -> Hash32? {
        try inStorage { () throws(StorageError) in
            try chain.store.get(Schema.blockKey(block.number, block.hash), in: .states).flatMap {
                Hash32($0.suffix(32))
            }
        }
    }

    /// Returns the accounts and slots that differ, with their values in `new`. An empty value means deleted.
    private func changes(from old: Hash32, to new: Hash32) throws(StateError) -> [(key: StateKey, value: [UInt8])] {
        let changed = try inTrie { () throws(TrieError) in
            try HashedTrie(root: old, source: nodes).changes(to: HashedTrie(root: new, source: nodes))
        }
        var (accounts, slots) = ([(key: StateKey, value: [UInt8])](), [(key: StateKey, value: [UInt8])]())
        for account in changed {
            let before = try account.old.map { leaf throws(StateError) in try Self.account(leaf) }
            let after = try account.new.map { leaf throws(StateError) in try Self.account(leaf) }
            accounts.append((StateKey(table: .accounts, key: account.key), after?.slim ?? []))
            let (from, to) = (before?.storageRoot ?? .emptyTrieRoot, after?.storageRoot ?? .emptyTrieRoot)
            let changed = try inTrie { () throws(TrieError) in
                try HashedTrie(root: from, source: nodes).changes(to: HashedTrie(root: to, source: nodes))
            }
            slots += changed.map { (StateKey(table: .slots, key: account.key + $0.key), $0.new ?? []) }
        }
        return accounts + slots
    }
}

/// Reads the trie nodes of format 1, which are keyed by hash.
private struct StateNodes: TrieNodeSource {
    let store: any KeyValueStore

    func node(_ hash: Hash32, at path: TriePath) throws(TrieError) -> [UInt8]? {
        do throws(StorageError) {
            return try store.get(hash.bytes, in: FirstFormat.column)
        } catch {
            throw .sourceFailed("\(error)")
        }
    }
}
