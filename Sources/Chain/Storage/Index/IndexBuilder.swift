import StarlingBlocks
import StarlingKeyValue

/// The records from which an index is derived.
protocol IndexSource {
    static var column: Column { get }
    /// Blocks below this number are pruned.
    var floor: UInt64 { get }
    /// The canonical blocks to index.
    var wanted: Range<UInt64> { get }

    /// Returns the postings of the newest consecutive blocks in a range that have their records, in any order.
    ///
    /// - Parameter limit: about how many postings to read.
    func read(_ range: Range<UInt64>, limit: Int) throws(StorageError) -> (blocks: Range<UInt64>, postings: [Posting])
}

/// Brings an index up to date in bounded steps. New blocks form small segments, and neighbours of similar length are merged, so the
/// number of segments grows with the logarithm of the chain's length.
struct IndexBuilder<Source: IndexSource> {
    /// A merged segment is at least this many times as long as each input, which bounds how often a posting is rewritten.
    private static var minMergeRatio: Int { 4 }
    /// The maximum number of postings in a merged segment. It limits a merge's extra disk space to about 2 GB.
    private static var maxPostingsPerSegment: UInt64 { 1 << 28 }
    /// The maximum number of blocks by which one step truncates a segment.
    private static var maxUndoneBlocks: Int { 1_024 }

    private let source: Source
    private let chain: ChainStore
    private let snapshot: any KeyValueReader
    private let postingsPerStep: Int
    private var manifest: IndexManifest
    private var batch: WriteBatch = .init()

    /// Performs one step, in one atomic batch.
    ///
    /// - Parameter snapshot: the snapshot that `source` reads.
    static func step(
        _ source: Source, _ chain: ChainStore, _ snapshot: any KeyValueReader, limit: Int
    ) throws(StorageError) -> IndexProgress {
        var builder = try IndexBuilder(source, chain, snapshot, limit: limit)
        let hasChanged = try builder.advance()
        if hasChanged {
            builder.manifest.write(to: &builder.batch)
            try chain.store.write(builder.batch, durable: false)
        }
        let missing = builder.manifest.gaps(in: source.wanted).reduce(0) { $0 + $1.count }
        return IndexProgress(missingBlocks: missing, isIdle: !hasChanged)
    }

    private init(_ source: Source, _ chain: ChainStore, _ snapshot: any KeyValueReader, limit: Int) throws(StorageError)
    {
        self.source = source
        self.chain = chain
        self.snapshot = snapshot
        postingsPerStep = limit
        manifest = try IndexManifest(of: Source.column, in: snapshot)
    }

    /// Returns whether there was any work. The order of the cases keeps all segments on one branch, and the inputs of a
    /// merge unchanged.
    private mutating func advance() throws(StorageError) -> Bool {
        if let merge = manifest.merge {
            try resume(merge)
        } else if let newest = manifest.segments.last, try !snapshot.isCanonical(newest.last) {
            try truncate(manifest.segments.removeLast())
        } else if let oldest = manifest.segments.first, oldest.last.number < source.floor {
            manifest.segments.removeFirst().delete(in: &batch)
        } else if let (oldest, newest) = mergeableRun() {
            let output = manifest.makeSegment(from: max(oldest.first, source.floor), through: newest.last, &batch)
            try resume(IndexManifest.Merge(output: output))
        } else {
            return try addSegment()
        }
        return true
    }

    /// Moves a segment's end toward the common ancestor with the canonical chain.
    private mutating func truncate(_ segment: consuming IndexSegment) throws(StorageError) {
        for _ in 0..<Self.maxUndoneBlocks {
            let last = segment.last
            guard last.number > segment.first, let header = try chain.header(number: last.number, hash: last.hash)
            else {
                return segment.delete(in: &batch)
            }
            segment.last = BlockID(number: last.number - 1, hash: header.parentHash)
            if try snapshot.isCanonical(segment.last) { break }
        }
        manifest.insert(segment)
    }

    /// Indexes the newest blocks that are missing, since clients ask for those most.
    private mutating func addSegment() throws(StorageError) -> Bool {
        for gap in manifest.gaps(in: source.wanted).reversed() {
            let (blocks, postings) = try source.read(gap, limit: postingsPerStep)
            guard let number = blocks.last, let last = try snapshot.canonicalBlock(number) else { continue }
            var distinct: [Posting] = []
            distinct.reserveCapacity(postings.count)
            for posting in postings.sorted() where posting != distinct.last { distinct.append(posting) }
            var segment = manifest.makeSegment(from: blocks.lowerBound, through: last, &batch)
            segment.append(distinct, to: &batch)
            manifest.insert(segment)
            return true
        }
        return false
    }

    /// Returns the ends of the longest run of adjacent segments that is worth merging.
    private func mergeableRun() -> (oldest: IndexSegment, newest: IndexSegment)? {
        for (index, oldest) in manifest.segments.enumerated() {
            var end = oldest.first
            var longest = 0
            var count: UInt64 = 0
            var newest: IndexSegment?
            for segment in manifest.segments[index...] {
                count += segment.count
                guard segment.first == end, count <= Self.maxPostingsPerSegment else { break }
                end = segment.blocks.upperBound
                longest = max(longest, segment.blocks.count)
                if end - oldest.first >= Self.minMergeRatio * longest { newest = segment }
            }
            if let newest { return (oldest, newest) }
        }
        return nil
    }

    /// Copies the next postings of the inputs. After the last ones, the output replaces the inputs.
    private mutating func resume(_ merge: consuming IndexManifest.Merge) throws(StorageError) {
        let blocks = merge.output.blocks
        let inputs = manifest.segments.filter { $0.blocks.overlaps(blocks) }
        let postingsPerInput = max(1, postingsPerStep / max(1, inputs.count))
        // All postings up to this one have been read from every input.
        var bound = Posting.highest
        var postings: [Posting] = []
        for input in inputs {
            var read = try input.postings(in: merge.next...bound, limit: postingsPerInput, snapshot)
            if read.count == postingsPerInput { bound = read[postingsPerInput - 1] }
            let live = input.blocks.clamped(to: blocks)
            read.removeAll { !live.contains(Posting.block(at: $0.position)) }
            postings += read
        }
        postings.removeAll { $0 > bound }
        // The standard sort merges ascending runs without sorting them again.
        postings.sort()
        merge.output.append(postings, to: &batch)
        guard bound == .highest else {
            merge.next = Posting(term: bound.term, position: bound.position + 1)
            manifest.merge = merge
            return
        }
        for input in inputs { input.delete(in: &batch) }
        manifest.segments.removeAll { $0.blocks.overlaps(blocks) }
        manifest.insert(merge.output)
        manifest.merge = nil
    }
}
