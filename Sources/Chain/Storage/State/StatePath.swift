import StarlingBlocks
import StarlingKeyValue
import StarlingPrimitives

/// The path from the state head to a *target* block: the blocks whose history diffs lead to the target's state.
struct StatePath: Sendable {
    /// The blocks to undo, from the state head down to the common ancestor, which is excluded.
    private(set) var undone: [BlockID] = []
    /// The blocks to apply, from above the common ancestor up to the target.
    private(set) var redone: [BlockID] = []
    /// The common ancestor of the state head and the target.
    let ancestor: BlockID
    /// Each block's distance from the target along the path; 0 for the nearest.
    private(set) var ranks: [Hash32: Int] = [:]
    /// Replaces the lists of blocks if the target is a distant canonical ancestor. There may be millions between them.
    private(set) var canonical: CanonicalHistory?
    /// Whether the path is too long for its blocks ever to be listed.
    private(set) var isArchived: Bool = false

    /// The longest path whose blocks are listed. Only a node that keeps more than the default state history has longer
    /// ones.
    static let maxNamed = StateHead.rowsKept + Schema.historyWindow
    /// Up to this distance, a walk is too cheap to justify any lookup that might avoid it.
    private static let shortDistance: UInt64 = 16

    /// Creates an empty path.
    init(at block: BlockID) { ancestor = block }

    /// Returns nil if the target's state isn't kept.
    ///
    /// - Parameter isLazy: whether to list the blocks only if a read needs them. `store` must then be a snapshot.
    /// - Complexity: one read for each block on the path, unless the path uses `canonical`.
    init?(
        from head: StateHead, to block: BlockID, in store: any KeyValueReader, naming maxNamed: UInt64, isLazy: Bool
    ) throws(StorageError) {
        guard block.number >= head.rowsFrom else { return nil }
        let distance = head.block.number - min(head.block.number, block.number)
        // Otherwise each block of an unexecuted branch would cost a long walk from the head down to its height.
        if distance > min(maxNamed, Self.shortDistance),
            try StateRecord(of: block, in: store) == nil
        {
            return nil
        }
        isArchived = distance > maxNamed
        if isArchived || isLazy && distance > Self.shortDistance {
            canonical = try CanonicalHistory(from: head, to: block, in: store)
        }
        guard canonical == nil else {
            ancestor = block
            return
        }
        guard !isArchived else { return nil }
        var (upper, lower) = (head.block, block)
        while upper != lower {
            if upper.number >= lower.number {
                undone.append(upper)
                guard let parent = try Self.parent(of: upper, in: store) else { return nil }
                upper = parent
            } else {
                redone.append(lower)
                guard let parent = try Self.parent(of: lower, in: store) else { return nil }
                lower = parent
            }
        }
        guard upper.number >= head.rowsFrom else { return nil }
        ancestor = upper
        redone.reverse()
        rank()
    }

    /// The part of the path from the state head to the common ancestor.
    var toAncestor: StatePath {
        var path = StatePath(at: ancestor)
        path.undone = undone
        path.rank()
        return path
    }

    var isEmpty: Bool { undone.isEmpty && redone.isEmpty && !isLong }
    var isLong: Bool { canonical != nil }

    /// The blocks in order from the state head to the target.
    var blocks: [BlockID] { undone + redone }

    /// The history windows that contain the diffs of the path's blocks.
    var windows: ClosedRange<UInt64> {
        let last = canonical?.blocks.last ?? max(undone.first?.number ?? 0, redone.last?.number ?? 0)
        return (ancestor.number + 1) / Schema.historyWindow...max(ancestor.number + 1, last) / Schema.historyWindow
    }

    /// Returns `ranks` for at least those blocks of the path that are in a window.
    func ranks(in window: UInt64, of store: any KeyValueReader) throws(StorageError) -> [Hash32: Int] {
        try canonical?.ranks(in: window, of: store) ?? ranks
    }

    private mutating func rank() {
        ranks.reserveCapacity(undone.count + redone.count)
        for (rank, block) in (redone.reversed() + undone.reversed()).enumerated() { ranks[block.hash] = rank }
    }

    static func parent(of block: BlockID, in store: any KeyValueReader) throws(StorageError) -> BlockID? {
        guard let parent = try StateRecord(of: block, in: store)?.parent else { return nil }
        return parent.isZero || block.number == 0 ? nil : BlockID(number: block.number - 1, hash: parent)
    }
}
