import StarlingBlocks
import StarlingKeyValue
import StarlingPrimitives
import StarlingStorage

/// Adds headers to the trusted chain, each the parent of the one before, until they link to a known block.
struct HeaderLinker {
    enum Step {
        case linked
        /// The headers have reached another segment, which isn't linked to the local chain. The download continues
        /// below it.
        case jumped
        /// The headers have reached the local chain.
        case joined
        /// The chain ends at another genesis block.
        case otherGenesis
        /// No valid chain has such a block.
        case impossible
    }

    private static let maxSegments = 8

    let store: ChainStore
    private(set) var chain: TrustedChain
    private(set) var batch = WriteBatch()
    /// The trusted block, until its header is added.
    private(set) var target: Hash32?
    /// The number of the lowest header that was added.
    private(set) var lowest: UInt64?

    init(_ chain: TrustedChain, target: Hash32?, store: ChainStore) {
        self.store = store
        self.chain = chain
        self.target = target
    }

    /// The hash of the next header; nil if none is needed.
    var next: Hash32? { target ?? chain.unfinished?.next }

    /// Adds the header that has the hash `next`.
    ///
    /// - Parameter encoded: the header's RLP; nil if the store has it.
    mutating func add(_ header: Header, hash: Hash32, encoded: ArraySlice<UInt8>?) throws(StorageError) -> Step {
        let number = header.number
        guard number < .max, target != nil || chain.unfinished?.low == number + 1 else { return .impossible }
        if target != nil {
            reached()
            if let step = try shorten(to: BlockID(number: number, hash: hash)) { return step }
            let top = BlockID(number: number, hash: hash)
            chain.segments.insert(TrustedChain.Segment(top: top, low: number, next: header.parentHash), at: 0)
            // Drop the second-oldest segment, because the oldest may be joined to the local chain.
            if chain.segments.count > Self.maxSegments { chain.segments.remove(at: Self.maxSegments - 1) }
        } else {
            chain.segments[0].low = number
            chain.segments[0].next = header.parentHash
        }
        lowest = number
        batch.put(trusted: hash, number: number, header: encoded)
        try trimOthers(above: number)
        guard number > 0 else { return .otherGenesis }
        return try join()
    }

    /// Truncates the segment that contains this block to end there, and drops higher segments. Returns nil if none
    /// contains it.
    mutating func shorten(to block: BlockID) throws(StorageError) -> Step? {
        guard let index = chain.segments.firstIndex(where: { $0.numbers.contains(block.number) }),
            try hash(block.number) == block.hash
        else { return nil }
        chain.segments.removeFirst(index)
        chain.segments[0].top = block
        return chain.segments[0].isJoined ? .joined : .jumped
    }

    /// Records that the trusted block is already canonical.
    mutating func found(_ block: BlockID) {
        target = nil
        chain.segments = [TrustedChain.Segment(top: block, low: block.number + 1, next: block.hash, isJoined: true)]
    }

    /// Records that the trusted block is the top of a segment.
    mutating func reached() { target = nil }

    /// Drops the unfinished segment, which can't be linked.
    mutating func abandon() {
        if chain.unfinished != nil { chain.segments.removeFirst() }
    }

    private func hash(_ number: UInt64) throws(StorageError) -> Hash32? {
        // A block leaves the table of the trusted chain when it joins the local one.
        if let hash = try store.trustedHash(number) { return hash }
        return try store.canonicalHash(number)
    }

    /// Trims older segments to end below the new header, which has replaced one of another branch.
    private mutating func trimOthers(above number: UInt64) throws(StorageError) {
        while chain.segments.count > 1, chain.segments[1].top.number >= number {
            guard chain.segments[1].low < number, let hash = try hash(number - 1) else {
                chain.segments.remove(at: 1)
                continue
            }
            chain.segments[1].top = BlockID(number: number - 1, hash: hash)
        }
    }

    private mutating func join() throws(StorageError) -> Step {
        let (below, next) = (chain.segments[0].low - 1, chain.segments[0].next)
        if try store.canonicalHash(below) == next {
            chain.segments[0].isJoined = true
            chain.segments.removeSubrange(1...)
            return .joined
        }
        guard below > 0 else { return .otherGenesis }
        guard
            let index = chain.segments.indices.dropFirst().first(where: { chain.segments[$0].numbers.contains(below) }),
            try store.trustedHash(below) == next
        else { return .linked }
        var merged = chain.segments[index]
        merged.top = chain.segments[0].top
        chain.segments.replaceSubrange(0...index, with: [merged])
        return merged.isJoined ? .joined : .jumped
    }
}
