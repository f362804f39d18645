import Chain
import KeyValue
import Primitives
import RLP

/// The way from the state that the tables hold to the state after another block: the blocks whose changes lie between them.
struct StatePath: Sendable {
    /// The blocks that the other one doesn't build on, from the state's head downwards.
    private(set) var undone: [BlockID] = []
    /// The blocks on the other one's own branch, ascending.
    private(set) var redone: [BlockID] = []
    /// The last block that both have.
    let ancestor: BlockID
    /// How near the blocks are to the other one: 0 for the nearest.
    private(set) var ranks: [Hash32: Int] = [:]
    /// The number of the state's head if the other block is an ancestor of it so far below that the blocks between them aren't named here.
    /// There may be millions. Nil for a shorter way.
    private(set) var longFrom: UInt64?
    /// The blocks of a long path that aren't canonical.
    private var lead: StateLead?

    /// The longest way whose blocks are named. A chain that keeps more states than the rules need has longer ones.
    static let maxNamed = StateHead.rowsKept + Schema.historyWindow
    /// Up to this distance, a walk is too cheap to justify checking first that its target was executed.
    private static let shortDistance: UInt64 = 16

    /// The way to nowhere.
    init(at block: BlockID) { ancestor = block }

    /// Nil if the state isn't kept.
    ///
    /// - Complexity: a read for each block on the way, unless it is long.
    init?(
        from head: StateHead, to block: BlockID, in store: any KeyValueReader, naming maxNamed: UInt64
    ) throws(StorageError) {
        guard block.number >= head.rowsFrom else { return nil }
        let distance = head.block.number - min(head.block.number, block.number)
        // Otherwise each block of an unexecuted branch would cost a long walk from the head down to its height.
        if distance > min(maxNamed, Self.shortDistance),
            try store.get(Schema.blockKey(block.number, block.hash), in: .states) == nil
        {
            return nil
        }
        guard distance <= maxNamed else {
            lead = try StateLead(head, in: store)
            let top = lead?.base ?? head.block
            guard block.number <= top.number else { return nil }
            for end in [top, block] {
                guard try store.get(Schema.numberKey(end.number), in: .canonical) == end.hash.bytes else { return nil }
            }
            (ancestor, longFrom) = (block, head.block.number)
            return
        }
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

    /// The first part of the way.
    var toAncestor: StatePath {
        var path = StatePath(at: ancestor)
        path.undone = undone
        path.rank()
        return path
    }

    var isEmpty: Bool { undone.isEmpty && redone.isEmpty && !isLong }
    var isLong: Bool { longFrom != nil }

    /// In the order of the way.
    var blocks: [BlockID] { undone + redone }

    /// The windows of the history in which the changes of these blocks lie, ascending.
    var windows: ClosedRange<UInt64> {
        let last = longFrom ?? max(undone.first?.number ?? 0, redone.last?.number ?? 0)
        return (ancestor.number + 1) / Schema.historyWindow...max(ancestor.number + 1, last) / Schema.historyWindow
    }

    /// How near the blocks of a window are to the other one, as far as they are on the way.
    func ranks(in window: UInt64, of store: any KeyValueReader) throws(StorageError) -> [Hash32: Int] {
        guard let longFrom else { return ranks }
        let first = max(ancestor.number + 1, window * Schema.historyWindow)
        let last = min(lead?.base.number ?? longFrom, (window + 1) * Schema.historyWindow - 1)
        var ranks: [Hash32: Int] = [:]
        for block in lead?.blocks ?? [] where block.number / Schema.historyWindow == window {
            ranks[block.hash] = Int(block.number - ancestor.number)
        }
        try store.scan(.canonical, from: Schema.numberKey(first), limit: Int(Schema.historyWindow)) { key, value in
            guard let number = Schema.number(key), number <= last, let hash = Hash32(value) else { return false }
            ranks[hash] = Int(number - ancestor.number)
            return true
        }
        return ranks
    }

    private mutating func rank() {
        ranks.reserveCapacity(undone.count + redone.count)
        for (rank, block) in (redone.reversed() + undone.reversed()).enumerated() { ranks[block.hash] = rank }
    }

    static func parent(of block: BlockID, in store: any KeyValueReader) throws(StorageError) -> BlockID? {
        let key = Schema.blockKey(block.number, block.hash)
        guard let record = try store.get(key, in: .states) else { return nil }
        guard record.count == 64, let parent = Hash32(record[..<32]) else {
            throw .malformedRecord(.states, key: key, .invalidValue)
        }
        return parent.isZero || block.number == 0 ? nil : BlockID(number: block.number - 1, hash: parent)
    }
}
