import Chain
import EthCrypto
import KeyValue
public import Primitives
import Trie

/// What is in a state.
public struct StateCounts: Hashable, Sendable {
    /// The number of accounts.
    public internal(set) var accounts = 0
    /// The number of storage slots that aren't 0.
    public internal(set) var slots = 0
    /// The number of branches and extensions of all tries.
    public internal(set) var nodes = 0
}

/// How far all accounts and slots of a state were gone through.
public struct StateScan: Sendable {
    fileprivate var builder = StateTrieBuilder()
    /// What was found so far.
    public fileprivate(set) var counts = StateCounts()
    /// The hash of the next account, or one below it.
    public fileprivate(set) var next = Hash32.zero
    /// No account below this one has slots; nil if none has any from here on.
    fileprivate var nextOwner: Hash32? = .zero
    /// Where the table of slots has some of no account.
    fileprivate var orphans: [(from: [UInt8], to: [UInt8]?)] = []

    public init() {}
}

extension ChainStore {
    /// The most bytes of corrected accounts in memory before they are written.
    private static let maxBatchBytes = 4 << 20

    /// The root of the tries that are there; nil if the account trie has no branch.
    public func trieRoot() throws(StateError) -> Hash32? {
        try inStorage { () throws(StorageError) in
            try store.get(Schema.nodeKey(.zero, []), in: .trieNodes).map { Keccak256.hash($0) }
        }
    }

    /// Computes the tries of a state that was loaded without them, from the tables of accounts and slots, and writes them. The
    /// accounts get the roots of their storage. Slots without an account are removed.
    ///
    /// - Parameter progress: called with the accounts so far and the hash of the last one; returns whether to go on.
    /// - Returns: the root of the state; nil if `progress` has stopped it. The caller compares it with a header, and then calls
    ///   `WriteBatch.finishState(after:root:)`.
    public func buildTries(
        _ progress: (_ counts: StateCounts, _ hash: Hash32) -> Bool = { _, _ in true }
    ) throws(StateError) -> Hash32? {
        var scan = StateScan()
        return try buildTries(&scan, progress)
    }

    /// As `buildTries(_:)`, but where `progress` has stopped it, the next call with the same `scan` goes on.
    public func buildTries(
        _ scan: inout StateScan, _ progress: (_ counts: StateCounts, _ hash: Hash32) -> Bool
    ) throws(StateError) -> Hash32? {
        if scan.next.isZero { try inStorage { () throws(StorageError) in try removeTries() } }
        var batch = WriteBatch()
        // Each gets its nodes in ascending order of their keys. Together they don't.
        let loaders = try inStorage { () throws(StorageError) in
            (accounts: try store.loader(for: .trieNodes), slots: try store.loader(for: .trieNodes))
        }
        let root = try scan.run(in: store, progress) { nodes, corrected throws(StorageError) in
            for node in nodes {
                let loader = node.owner.isZero ? loaders.accounts : loaders.slots
                try loader.add(Schema.nodeKey(node.owner, node.path)[...], node.encoding[...])
            }
            if let (account, hash) = corrected { batch.put(account: account, at: hash) }
            guard batch.byteCount > Self.maxBatchBytes else { return }
            try store.write(batch, durable: false)
            batch = WriteBatch()
        }
        for range in scan.orphans { batch.delete(.slots, from: range.from, to: range.to) }
        scan.orphans = []
        try inStorage { () throws(StorageError) in
            try loaders.accounts.finish()
            try loaders.slots.finish()
            try store.write(batch, durable: false)
        }
        return root
    }

    private func removeTries() throws(StorageError) {
        var isEmpty = true
        try store.scan(.trieNodes, limit: 1) { _, _ in
            isEmpty = false
            return false
        }
        guard !isEmpty else { return }
        var batch = WriteBatch()
        batch.delete(.trieNodes, from: [], to: nil)
        // What is loaded afterwards survives a power failure.
        try store.write(batch, durable: true)
        try store.compact(.trieNodes)
    }

    /// Recomputes the state that the tables hold, and compares its root and all nodes with what is stored.
    ///
    /// - Parameter progress: as for `buildTries`.
    /// - Returns: what is in the state; nil if `progress` has stopped it.
    /// - Throws: `notKept` if there is no state; `storage(.damaged)` with the first difference.
    public func verifyState(
        _ progress: (_ counts: StateCounts, _ hash: Hash32) -> Bool = { _, _ in true }
    ) throws(StateError) -> StateCounts? {
        let store = try inStorage { () throws(StorageError) in try self.store.snapshot() }
        guard let head = try inStorage({ () throws(StorageError) in try StateHead(store) }) else {
            throw .notKept(.zero)
        }
        var scan = StateScan()
        let found = try scan.run(in: store, progress) { nodes, corrected throws(StorageError) in
            if let (_, hash) = corrected {
                throw .damaged(reason: "account \(hash) has another storage than its root says")
            }
            for node in nodes {
                guard try store.get(Schema.nodeKey(node.owner, node.path), in: .trieNodes) == node.encoding else {
                    let trie = node.owner.isZero ? "the account trie" : "the storage trie of account \(node.owner)"
                    throw .damaged(reason: "a node of \(trie) doesn't fit the records below it")
                }
            }
        }
        guard let root = found else { return nil }
        let counts = scan.counts
        let key = Schema.blockKey(head.block.number, head.block.hash)
        let record = try inStorage { () throws(StorageError) in try store.get(key, in: .states) }
        guard record?.suffix(32).elementsEqual(root.bytes) == true else {
            throw .storage(
                .damaged(reason: "the accounts have the root \(root), which isn't that of block \(head.block.number)"))
        }
        for (column, expected) in [(Column.slots, counts.slots), (Column.trieNodes, counts.nodes)] {
            var found = 0
            try inStorage { () throws(StorageError) in
                try store.scan(column) { _, _ in
                    found += 1
                    return true
                }
            }
            guard found == expected else {
                throw .storage(
                    .damaged(reason: "\(column.name) has \(found) records, but the state has \(expected)"))
            }
        }
        return counts
    }
}

extension StateScan {
    /// Goes on through the accounts and slots, and builds their tries.
    ///
    /// - Parameter receive: called with nodes, and with an account whose storage root is wrong, as it should be.
    /// - Returns: the root of the state; nil if `progress` has stopped it.
    fileprivate mutating func run(
        in store: any KeyValueReader, _ progress: (StateCounts, Hash32) -> Bool,
        _ receive: (_ nodes: [StateNode], _ corrected: (Account, Hash32)?) throws(StorageError) -> Void
    ) throws(StateError) -> Hash32? {
        var failure: StateError?
        var isStopped = false
        try inStorage { () throws(StorageError) in
            try store.scan(.accounts, from: next.bytes) { key, value in
                guard let hash = Hash32(key) else { return false }
                do throws(StateError) { try add(value, at: hash, in: store, receive) } catch { failure = error }
                guard failure == nil else { return false }
                isStopped = !progress(counts, hash)
                if isStopped { isStopped = HashRange.all.after(hash).map { next = $0.first } != nil }
                return !isStopped
            }
        }
        if let failure { throw failure }
        guard !isStopped else { return nil }
        if let nextOwner { orphans.append((nextOwner.bytes, nil)) }
        let root = builder.finish()
        let nodes = builder.takeNodes()
        counts.nodes += nodes.count
        try inStorage { () throws(StorageError) in try receive(nodes, nil) }
        return root
    }

    private mutating func add(
        _ value: [UInt8], at hash: Hash32, in store: any KeyValueReader,
        _ receive: (_ nodes: [StateNode], _ corrected: (Account, Hash32)?) throws(StorageError) -> Void
    ) throws(StateError) {
        // Most accounts have no slots. A search for each would take longer than all else.
        let mayHaveSlots = nextOwner.map { $0 <= hash } ?? false
        counts.accounts += 1
        if !mayHaveSlots, let plain = PlainAccount.rlp(slim: value[...]) {
            try inTrie { () throws(TrieError) in try builder.add(plain: plain, at: hash) }
            let nodes = builder.takeNodes()
            counts.nodes += nodes.count
            if !nodes.isEmpty { try inStorage { () throws(StorageError) in try receive(nodes, nil) } }
            return
        }
        if mayHaveSlots {
            if let nextOwner, nextOwner < hash { orphans.append((nextOwner.bytes, hash.bytes)) }
            try addSlots(of: hash, in: store, receive)
        }
        let found = try inStorage { () throws(StorageError) in try StateReader.account(value, hash) }
        let account = try inTrie { () throws(TrieError) in try builder.add(found, at: hash) }
        let nodes = builder.takeNodes()
        counts.nodes += nodes.count
        try inStorage { () throws(StorageError) in try receive(nodes, account == found ? nil : (account, hash)) }
    }

    /// Passes on the nodes of a storage trie as they are finished, so that memory doesn't grow with a contract.
    private mutating func addSlots(
        of account: Hash32, in store: any KeyValueReader,
        _ receive: (_ nodes: [StateNode], _ corrected: (Account, Hash32)?) throws(StorageError) -> Void
    ) throws(StateError) {
        var failure: StateError?
        nextOwner = nil
        try inStorage { () throws(StorageError) in
            try store.scan(.slots, from: account.bytes) { slot, value in
                guard slot.starts(with: account.bytes), let slot = Hash32(slot[32...]) else {
                    nextOwner = Hash32(slot.prefix(32))
                    return false
                }
                counts.slots += 1
                do throws(StateError) {
                    try inTrie { () throws(TrieError) in try builder.add(slot: value, at: slot, of: account) }
                    guard counts.slots.isMultiple(of: 1_024) else { return true }
                    let nodes: [StateNode] = builder.takeNodes()
                    counts.nodes += nodes.count
                    try inStorage { () throws(StorageError) in try receive(nodes, nil) }
                } catch {
                    failure = error
                }
                return failure == nil
            }
        }
        if let failure { throw failure }
    }
}
