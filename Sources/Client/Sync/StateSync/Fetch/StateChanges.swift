import StarlingBlocks
import StarlingKeyValue
import StarlingPrimitives
import StarlingStorage

/// The accounts and slots of the pivot's state that differ from the local state.
struct StateChanges: Sendable {
    /// The maximum number of accounts and slots that are refetched after a reorg. They are written together.
    static let maxRefetched: Int = 262_144
    /// Above this number of changes from comparing tries, they are written before healing continues. In a large state, each
    /// takes several kilobytes of trie nodes while it is written.
    static let maxCompared: Int = 65_536

    /// Nil for an account that isn't in the pivot's state. A non-empty storage root is ignored, because the root is
    /// computed from the slots.
    var accounts: [Hash32: Account?] = [:]
    /// By account. Values are as in the storage trie, empty for 0.
    var slots: [Hash32: [Hash32: [UInt8]]] = [:]
    /// The number of accounts and slots.
    private(set) var count = 0

    mutating func set(_ account: Account?, at hash: Hash32) {
        if accounts.updateValue(account, forKey: hash) == nil { count += 1 }
    }

    mutating func set(slot: Hash32, of account: Hash32, to value: [UInt8]) {
        if slots[account, default: [:]].updateValue(value, forKey: slot) == nil { count += 1 }
    }

    mutating func add(_ other: StateChanges) {
        for (hash, account) in other.accounts { set(account, at: hash) }
        for (account, slots) in other.slots { for (slot, value) in slots { set(slot: slot, of: account, to: value) } }
    }

    /// Applies the changes to the tries of the state that `reader` reads.
    func apply(to tries: inout StateTries, _ reader: StateReader) throws(StateError) {
        for hash in Set(accounts.keys).union(slots.keys).sorted() {
            let old = try storing { () throws(StorageError) in try reader.account(hash) }
            var account = accounts[hash] ?? old
            if account?.storageRoot != .emptyTrieRoot { account?.storageRoot = old?.storageRoot ?? .emptyTrieRoot }
            var changes: [SlotChange] = []
            if account != nil {
                for (slot, value) in (slots[hash] ?? [:]).sorted(by: { $0.key < $1.key }) {
                    let before = try storing { () throws(StorageError) in try reader.slot(slot, of: hash) }
                    changes.append(SlotChange(slot, from: before ?? [], to: value))
                }
            }
            _ = try tries.update(account, replacing: old, at: hash, slots: changes)
        }
    }
}
