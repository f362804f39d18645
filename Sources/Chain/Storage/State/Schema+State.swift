import Chain
import KeyValue
import Primitives

/// The tables of the state. They hold the state after one block, the *state's head*: on a chain that is executed, that is
/// the head of the chain, except during a batch of payloads (`StateLead`).
///
/// | table | key | value |
/// |---|---|---|
/// | `accounts` | account hash | the account in its short form (`Account.slim`), as `snap` sends it |
/// | `slots` | account hash ‖ slot hash | the slot's value as in the storage trie: the RLP of a number that isn't 0 |
/// | `trie_nodes` | owner ‖ path | the branch or extension at this place; the owner is 0 for the account trie, else the hash
/// of the account |
/// | `states` | number ‖ block hash | parent hash ‖ state root, of each block whose state is kept; the parent is 0 if its
/// state was never there |
/// | `state_history` | table ‖ window ‖ key ‖ number ‖ block hash | what the record has on the other side of the block; empty
/// if there is none |
/// | `missing_state` | kind ‖ hash ‖ first, or kind ‖ number ‖ block hash | a part of a state from peers that isn't here yet
/// (`MissingPart`) |
/// | `staged_state` | see `StagedState.swift` | what has come from peers and isn't in its table yet |
/// | `incoming_state` | see `IncomingStateStore` | a state that will replace the stored one |
/// | `metadata` | `state` | RLP `[number, block hash, triesFrom, rowsFrom]` (`StateHead`) |
/// | | `state_progress` | how far a state from outside is loaded; its loader defines the content |
///
/// Account and slot hashes are Keccak-256 of the address and of the slot's 32 bytes.
///
/// **Leaves** of the tries have no records, because they follow from `accounts` and `slots`: a leaf is at the place where no
/// node is and below which one entry is. That saves three quarters of all nodes.
///
/// **A path** is its nibbles, one a byte, and then 16. So no path begins with another one, and children come before their
/// parents: a trie that is built from sorted entries gives its nodes in the order of the table.
///
/// **The history** has, for each block and each record that it has changed, the value on the side of the block that the tables
/// aren't on: below the head the old values, on side branches the new ones. Whoever walks from the head to another block, and
/// takes the value of each block on the way, arrives at the state after that block. A window is 64 numbers; old ones are
/// removed as a range.
extension Schema {
    static let stateKey = Array("state".utf8)
    static let stateProgressKey = Array("state_progress".utf8)
    /// The checkpoint of a `StateScan`.
    static let stateScanKey: [UInt8] = Array("state_scan".utf8)
    /// Present while the tables hold an old state whose replacement is in `incoming_state`.
    static let outgoingStateKey: [UInt8] = Array("state_outgoing".utf8)
    /// The keys that exist only while a state is being loaded.
    static let stateLoadingKeys: [[UInt8]] = [stateProgressKey, stateScanKey, outgoingStateKey]

    /// The number of blocks whose changes lie together in the history. With more, there is more to search for the changes of
    /// one block; with fewer, there are more places to look for a key.
    static let historyWindow: UInt64 = 64

    /// What follows the nibbles of a path.
    static let pathEnd: UInt8 = 16

    /// - Parameter owner: zero for the account trie.
    /// - Parameter path: nibbles.
    static func nodeKey(_ owner: Hash32, _ path: [UInt8]) -> [UInt8] {
        [UInt8](unsafeUninitializedCapacity: 33 + path.count) { key, count in
            let key = UnsafeMutableRawBufferPointer(key)
            key.storeBytes(of: owner, as: Hash32.self)
            UnsafeMutableRawBufferPointer(rebasing: key[32...]).copyBytes(from: path)
            key[32 + path.count] = pathEnd
            count = 33 + path.count
        }
    }

    /// Whether the node at one path has a lower key than the node at another path of the same trie.
    static func isBefore(_ path: [UInt8], _ other: [UInt8]) -> Bool {
        for (own, others) in zip(path, other) where own != others { return own < others }
        return path.count > other.count
    }

    static func slotKey(_ account: Hash32, _ slot: Hash32) -> [UInt8] {
        withUnsafeBytes(of: (account, slot)) { Array($0) }
    }

    static func historyPrefix(_ table: StateTable, window: UInt64) -> [UInt8] {
        [table.rawValue] + numberKey(window)
    }

    static func historyKey(_ key: StateKey, _ block: BlockID) -> [UInt8] {
        [UInt8](unsafeUninitializedCapacity: 49 + key.key.count) { bytes, count in
            let bytes = UnsafeMutableRawBufferPointer(bytes)
            let end = 9 + key.key.count
            bytes[0] = key.table.rawValue
            bytes.storeBytes(of: (block.number / historyWindow).bigEndian, toByteOffset: 1, as: UInt64.self)
            UnsafeMutableRawBufferPointer(rebasing: bytes[9..<end]).copyBytes(from: key.key)
            bytes.storeBytes(of: block.number.bigEndian, toByteOffset: end, as: UInt64.self)
            bytes.storeBytes(of: block.hash, toByteOffset: end + 8, as: Hash32.self)
            count = end + 40
        }
    }

    /// The key and the block in a key of the history.
    static func historyEntry(_ bytes: UnsafeRawBufferPointer) -> (key: UnsafeRawBufferPointer, block: BlockID)? {
        guard bytes.count >= 49 else { return nil }
        let end: Int = bytes.count - 40
        let number: UInt64 = UInt64(bigEndian: bytes.loadUnaligned(fromByteOffset: end, as: UInt64.self))
        let hash: Hash32 = bytes.loadUnaligned(fromByteOffset: end + 8, as: Hash32.self)
        return (UnsafeRawBufferPointer(rebasing: bytes[9..<end]), BlockID(number: number, hash: hash))
    }
}

/// A table whose changes the history keeps. The raw value is part of keys on disk.
enum StateTable: UInt8, CaseIterable {
    case accounts = 0
    case slots = 1
    case nodes = 2

    var column: Column {
        switch self {
        case .accounts: .accounts
        case .slots: .slots
        case .nodes: .trieNodes
        }
    }
}

/// A record of the state.
struct StateKey: Hashable {
    let table: StateTable
    let key: [UInt8]

    /// `Array` would feed the hasher one byte at a time.
    func hash(into hasher: inout Hasher) { key.withUnsafeBytes { hasher.combine(bytes: $0) } }
}

extension StateKey: Comparable {
    static func < (left: StateKey, right: StateKey) -> Bool {
        left.table == right.table
            ? left.key.lexicographicallyPrecedes(right.key) : left.table.rawValue < right.table.rawValue
    }
}
