public import StarlingPrimitives

/// A block's changes to the state. `StateTries.commit()` creates it, and `ChainStore.put(_:after:parent:isHead:into:)`
/// writes it.
public struct StateDiff: Sendable {
    /// A record's value before and after the block; nil if absent.
    struct Row: Hashable {
        let key: StateKey
        let old: [UInt8]?
        let new: [UInt8]?
    }

    /// The root of the state after the block.
    public let root: Hash32
    /// The changed accounts and slots by ascending key.
    let rows: [Row]
    /// The changed trie nodes by ascending key; nil unless the diff was computed on the state head.
    let nodes: [Row]?
    /// New contract code by ascending hash.
    public var codes: [(hash: Hash32, code: [UInt8])] = []
    /// Whether the caller writes the replaced trie nodes itself (`WriteBatch.put(nodeHistoryOf:after:)`).
    package var omitsNodeHistory: Bool = false

    /// Whether the diff was computed on the state head, and so has the changed trie nodes.
    package var hasNodes: Bool { nodes != nil }

    /// The number of changed accounts, slots and trie nodes.
    public var count: Int { rows.count + (nodes?.count ?? 0) }
}
