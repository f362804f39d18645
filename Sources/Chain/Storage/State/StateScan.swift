import StarlingBlocks
import StarlingKeyValue
package import StarlingPrimitives
import StarlingRLP
import StarlingTrie

/// The numbers of accounts, slots and trie nodes in a state.
package struct StateCounts: Hashable, Sendable {
    /// The number of accounts.
    package internal(set) var accounts = 0
    /// The number of storage slots that aren't 0.
    package internal(set) var slots = 0
    /// The number of branches and extensions of all tries.
    package internal(set) var nodes = 0

    /// The number of accounts and slots.
    package var entries: Int { accounts + slots }
}

/// A position in a pass over all accounts and slots of a state, with the unfinished parts of their tries.
package struct StateScan: Sendable {
    /// Receives finished nodes, and the corrected version of an account whose storage root is wrong.
    typealias Receiver = (_ nodes: [StateNode], _ corrected: (Account, Hash32)?) throws(StorageError) -> Void
    typealias Progress = (StateCounts, Hash32) -> Bool

    /// The nodes of a storage trie are passed on after this many slots, so that memory doesn't grow with a contract.
    private static let slotsPerStep: Int = 1_024

    private var builder: StateTrieBuilder = StateTrieBuilder()
    /// The counts so far.
    package private(set) var counts: StateCounts = StateCounts()
    /// The account hash at which the scan resumes.
    package private(set) var next: Hash32 = .zero
    /// The next slot of that account, if the scan has stopped inside its storage.
    private var nextSlot: Hash32 = .zero
    /// The lowest hash at which an account may still have slots; nil if no slots remain.
    private var nextOwner: Hash32? = .zero
    /// The key ranges of slots that belong to no account.
    var orphans: [(from: [UInt8], to: [UInt8]?)] = []

    package init() {}

    package var isAtStart: Bool { counts == StateCounts() }

    /// Continues through the accounts and slots, and builds their tries.
    ///
    /// - Returns: the root of the state; nil if `progress` has stopped it.
    mutating func run(in store: any KeyValueReader, _ progress: Progress, _ receive: Receiver) throws(StateError)
        -> Hash32?
    {
        var failure: StateError?
        var isStopped: Bool = false
        try inStorage { () throws(StorageError) in
            try store.scan(.accounts, from: next.bytes) { key, value in
                guard let hash = Hash32(key) else {
                    failure = .storage(.malformedRecord(.accounts, key: key))
                    return false
                }
                do throws(StateError) {
                    isStopped = try !add(value, at: hash, in: store, progress, receive)
                } catch {
                    failure = error
                }
                guard failure == nil, !isStopped else { return false }
                if !progress(counts, hash), let rest = HashRange.all.after(hash) {
                    (next, isStopped) = (rest.first, true)
                }
                return !isStopped
            }
        }
        if let failure { throw failure }
        guard !isStopped else { return nil }
        if let nextOwner { orphans.append((nextOwner.bytes, nil)) }
        let root: Hash32 = builder.finish()
        try passNodes(to: receive)
        return root
    }

    private mutating func passNodes(to receive: Receiver, corrected: (Account, Hash32)? = nil) throws(StateError) {
        let nodes: [StateNode] = builder.takeNodes()
        guard !nodes.isEmpty || corrected != nil else { return }
        counts.nodes += nodes.count
        try inStorage { () throws(StorageError) in try receive(nodes, corrected) }
    }

    /// - Returns: false if `progress` has stopped it inside the account's storage.
    private mutating func add(
        _ value: [UInt8], at hash: Hash32, in store: any KeyValueReader, _ progress: Progress, _ receive: Receiver
    ) throws(StateError) -> Bool {
        // Most accounts have no slots, and a seek for each would dominate the scan.
        if let nextOwner, nextOwner <= hash {
            if nextOwner < hash { orphans.append((nextOwner.bytes, hash.bytes)) }
            guard try addSlots(of: hash, in: store, progress, receive) else { return false }
        } else if let plain = PlainAccount.rlp(slim: value[...]) {
            counts.accounts += 1
            try inTrie { () throws(TrieError) in try builder.add(plain: plain, at: hash) }
            try passNodes(to: receive)
            return true
        }
        counts.accounts += 1
        let found: Account = try inStorage { () throws(StorageError) in try StateReader.account(value, hash) }
        let account: Account = try inTrie { () throws(TrieError) in try builder.add(found, at: hash) }
        try passNodes(to: receive, corrected: account == found ? nil : (account, hash))
        return true
    }

    /// - Returns: false if `progress` has stopped it.
    private mutating func addSlots(
        of account: Hash32, in store: any KeyValueReader, _ progress: Progress, _ receive: Receiver
    ) throws(StateError) -> Bool {
        var failure: StateError?
        let (start, before): ([UInt8], Int) = (Schema.slotKey(account, nextSlot), counts.slots)
        (nextOwner, nextSlot) = (nil, .zero)
        try inStorage { () throws(StorageError) in
            try store.scanInPlace(.slots, from: start, limit: .max) { key, value in
                let owner: Hash32? = key.count < 32 ? nil : key.loadUnaligned(as: Hash32.self)
                guard owner == account, key.count == 64 else {
                    nextOwner = owner
                    return false
                }
                let slot: Hash32 = key.loadUnaligned(fromByteOffset: 32, as: Hash32.self)
                do throws(StateError) {
                    if counts.slots > before, (counts.slots - before).isMultiple(of: Self.slotsPerStep) {
                        try passNodes(to: receive)
                        guard progress(counts, account) else {
                            (next, nextOwner, nextSlot) = (account, account, slot)
                            return false
                        }
                    }
                    counts.slots += 1
                    try inTrie { () throws(TrieError) in try builder.add(slot: value, at: slot, of: account) }
                } catch {
                    failure = error
                }
                return failure == nil
            }
        }
        if let failure { throw failure }
        return nextSlot.isZero
    }

    // MARK: Checkpoints

    /// Passes on all finished nodes, and returns the encoding of a stopped scan, without `orphans`.
    mutating func checkpoint(_ receive: Receiver) throws(StateError) -> [UInt8] {
        var writer: RLPWriter = RLPWriter()
        builder.writeCheckpoint(to: &writer, owner: next)
        try passNodes(to: receive)
        for count in [counts.accounts, counts.slots, counts.nodes] { writer.write(UInt64(count)) }
        for hash in [next, nextSlot, nextOwner] { writer.write(hash?.bytes ?? []) }
        return writer.bytes
    }

    init(checkpoint: [UInt8]) throws(RLPError) {
        var reader: RLPReader = RLPReader(checkpoint)
        builder = try StateTrieBuilder(checkpoint: &reader)
        counts.accounts = Int(clamping: try reader.read(UInt64.self))
        counts.slots = Int(clamping: try reader.read(UInt64.self))
        counts.nodes = Int(clamping: try reader.read(UInt64.self))
        (next, nextSlot) = (try reader.read(), try reader.read())
        nextOwner = Hash32(try reader.readBytes())
    }
}
