import StarlingBlocks
import StarlingKeyValue
import StarlingPrimitives

/// The state tables. They hold the state after one block, the *state head* (`StateHead`). On a node that executes
/// blocks, that is the chain's head, except during a batch of payloads (`StateLead`).
///
/// | table | key | value |
/// |---|---|---|
/// | `accounts` | account hash | the slim account (`Account.slim`), as `snap` sends it |
/// | `slots` | account hash ‖ slot hash | the slot's value as in the storage trie: the RLP of a nonzero integer |
/// | `trie_nodes` | owner ‖ path | a branch or extension; the owner is the account hash, or 0 in the account trie |
/// | `states` | number ‖ block hash | parent hash ‖ state root; parent hash 0 if the parent's state was never stored |
/// | `state_history` | table ‖ window ‖ key ‖ number ‖ block hash | the value in the block's diff; empty if absent |
/// | `missing_state` | kind ‖ hash ‖ first, or kind ‖ number ‖ block hash | a part to download (`MissingPart`) |
/// | `staged_state` | see `StagedState.swift` | downloaded data that isn't in its table yet |
/// | `incoming_state` | see `IncomingStateStore` | a state that will replace the stored one |
/// | `metadata` | `state` | RLP `[number, block hash, triesFrom, rowsFrom]` (`StateHead`) |
/// | | `state_progress` | the progress of loading a state, in an encoding that the loader defines |
/// | | `state_scan`, `state_outgoing` | see `stateScanKey` and `outgoingStateKey` |
///
/// `states` has a record for each block whose state is kept.
/// Account and slot hashes are Keccak-256 of the address and of the slot's 32 bytes.
///
/// **Leaves** aren't stored, because they can be derived from `accounts` and `slots`: a path without a stored node, and
/// with exactly one entry below it, is a leaf. That saves three quarters of all nodes.
///
/// **A path** is encoded as one byte per nibble, followed by the terminator 16. No key is therefore a prefix of
/// another, and children sort before their parents, which is the order in which a trie built from sorted entries emits
/// its nodes.
///
/// **The state history** has a diff for each block: the old values of the records that it changed if the block is the
/// state head or one of its ancestors, and the new values otherwise. Applying the diffs on the path from the state head
/// to a block gives that block's state. Diffs are grouped into *windows* of 64 block numbers, and old windows are
/// pruned by range deletion.
extension Schema {
    static let stateKey = Array("state".utf8)
    static let stateProgressKey = Array("state_progress".utf8)
    /// The checkpoint of a `StateScan`.
    static let stateScanKey: [UInt8] = Array("state_scan".utf8)
    /// Present while the tables hold an old state whose replacement is in `incoming_state`.
    static let outgoingStateKey: [UInt8] = Array("state_outgoing".utf8)
    /// The keys that exist only while a state is being loaded.
    static let stateLoadingKeys: [[UInt8]] = [stateProgressKey, stateScanKey, outgoingStateKey]

    /// The number of blocks in a window of the history. Larger windows make reading one block's diff slower, and
    /// smaller ones need more seeks to find a key.
    static let historyWindow: UInt64 = 64

    /// The terminator of a path in a node's key.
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

    /// Splits a key of `state_history` into the record's key and the block.
    static func historyEntry(_ bytes: UnsafeRawBufferPointer) throws(StorageError) -> (
        key: UnsafeRawBufferPointer, block: BlockID
    ) {
        guard bytes.count >= 49 else { throw .malformedRecord(.stateHistory, key: bytes) }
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

/// The key of an account, slot or trie node, with its table.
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
