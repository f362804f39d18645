public import Primitives

/// What a block changes in the state. `StateTries.commit()` makes it, `ChainStore.put(_:after:parent:isHead:into:)` writes it.
public struct StateDiff: Sendable {
    /// A record before and after the block; nil stands for none.
    struct Row: Hashable {
        let key: StateKey
        let old: [UInt8]?
        let new: [UInt8]?
    }

    /// The root of the state after the block.
    public let root: Hash32
    /// The changed accounts and slots by ascending key.
    let rows: [Row]
    /// The changed nodes of the tries by ascending key; nil if they weren't computed from those in the tables.
    let nodes: [Row]?
    /// New codes of contracts by ascending hash.
    public var codes: [(hash: Hash32, code: [UInt8])] = []
    /// Whether the caller writes the replaced trie nodes itself (`WriteBatch.put(nodeHistoryOf:after:)`).
    package var omitsNodeHistory: Bool = false

    /// The number of changed accounts, slots and trie nodes.
    public var count: Int { rows.count + (nodes?.count ?? 0) }
}
