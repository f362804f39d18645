import StarlingKeyValue
import StarlingPrimitives
import StarlingStorage

/// The hashes that BLOCKHASH returns on one `WorldState`.
///
/// A state can outlive its snapshot of the store by many blocks, on a side branch or in a simulation. So it remembers the blocks
/// that were executed on it, and reads only the ancestors of the first one from the store.
struct AncestorHashes: Sendable {
    private static let maxDepth: UInt64 = 256
    /// The number of consecutive hashes read at once. That costs about as much as seeking the first one.
    private static let pageSize: UInt64 = 32

    /// The parent of the first block. It is zero if that block has no parent.
    private var base: Hash32 = .zero
    /// The hashes of the blocks after `base`, up to the current block's parent. Only the last `maxDepth` are kept.
    private var executed: [Hash32] = []
    /// The number of the current block; nil before the first.
    private var number: UInt64?
    /// The hashes that were read from the store, by page number. Nil stands for a number above that of `base`.
    private var pages: [UInt64: [Hash32?]] = [:]

    /// Makes a block the current one. Unless it is the next block, it becomes the first.
    mutating func enter(_ context: BlockContext) {
        let hasSameParent = context.parentHash == executed.last ?? base
        if context.number == number, hasSameParent { return }
        if let number, context.number == number &+ 1, !hasSameParent {
            if executed.count == Self.maxDepth { executed.removeFirst() }
            executed.append(context.parentHash)
        } else {
            self = AncestorHashes()
            base = context.parentHash
        }
        number = context.number
    }

    /// Returns zero unless the block is one of the 256 before that of the context.
    mutating func hash(of wanted: UInt64, in context: BlockContext, _ reader: StateReader) throws(StorageError)
        -> Hash32
    {
        guard wanted < context.number, context.number - wanted <= Self.maxDepth else { return .zero }
        enter(context)
        let depth = Int(context.number - wanted)
        if depth <= executed.count { return executed[executed.count - depth] }
        guard !base.isZero else { return .zero }
        let (page, offset) = wanted.quotientAndRemainder(dividingBy: Self.pageSize)
        if pages[page] == nil {
            let first = page * Self.pageSize
            pages[page] = try reader.blockHashes(first...first + (Self.pageSize - 1), before: base)
        }
        guard let hashes = pages[page] else { throw .damaged(reason: "block \(base) is missing") }
        // A call may override its block number with one that the chain hasn't reached.
        return hashes[Int(offset)] ?? .zero
    }
}

extension WorldState {
    /// Records that a block is executed on this state, for BLOCKHASH in later blocks.
    package mutating func enter(_ context: BlockContext) { ancestors.enter(context) }
}
