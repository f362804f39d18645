import StarlingBlocks
import StarlingKeyValue

/// The sorted postings of consecutive blocks. Its pages never change, and it is valid while its last block is canonical.
///
/// A page's key is the segment's ID and the page's last posting, so one seek finds any posting.
struct IndexSegment: Sendable {
    /// A scan limit that no read reaches, and that is low enough for the store to cache the pages.
    private static let maxPagesPerRead: Int = 1 << 16

    let column: Column
    let id: UInt64
    let first: UInt64
    /// A reorganization lowers it. Postings above it are ignored, and the next merge drops them.
    var last: BlockID
    /// The number of postings in its pages.
    var count: UInt64 = 0

    var blocks: Range<UInt64> { first..<last.number + 1 }

    /// Adds ascending postings above all earlier ones.
    mutating func append(_ postings: [Posting], to batch: inout WriteBatch) {
        for start in stride(from: 0, to: postings.count, by: PostingPage.capacity) {
            let page = postings[start...].prefix(PostingPage.capacity)
            batch.put(column, Schema.pageKey(id, page[page.endIndex - 1]), PostingPage.encode(page))
        }
        count += UInt64(postings.count)
    }

    func delete(in batch: inout WriteBatch) {
        if count > 0 { batch.delete(column, from: Schema.numberKey(id), to: Schema.numberKey(id + 1)) }
    }

    /// Returns the first `limit` stored postings of a range.
    func postings(
        in range: ClosedRange<Posting>, limit: Int, _ store: any KeyValueReader
    ) throws(StorageError) -> [Posting] {
        guard count > 0 else { return [] }
        var found: [Posting] = []
        let start = Schema.pageKey(id, range.lowerBound)
        try store.visit(column, from: start, within: Schema.numberKey(id), limit: Self.maxPagesPerRead) {
            (_, page) throws(StorageError) in
            var wantsMore = true
            let isIntact = PostingPage.decode(page) { posting in
                if range.contains(posting) { found.append(posting) }
                wantsMore = posting < range.upperBound && found.count < limit
                return wantsMore
            }
            guard isIntact else {
                throw .malformedRecord(column, key: start, reason: "a page of the index is truncated")
            }
            return wantsMore
        }
        return found
    }
}

/// Reads the positions of one term in a segment, in ascending order.
struct PostingCursor {
    private let term: UInt64
    private var buffer: ArraySlice<Posting> = []
    private var isExhausted: Bool = false

    init(_ term: UInt64) { self.term = term }

    /// Returns the term's first position in a range. Later calls may only raise the range's lower bound.
    mutating func first(
        in range: Range<UInt64>, of segment: IndexSegment, _ store: any KeyValueReader
    ) throws(StorageError) -> UInt64? {
        while let next = buffer.first, next.position < range.lowerBound { buffer.removeFirst() }
        if buffer.isEmpty, !isExhausted, let last = range.last {
            let wanted = Posting(term: term, position: range.lowerBound)...Posting(term: term, position: last)
            buffer = try segment.postings(in: wanted, limit: PostingPage.capacity, store)[...]
            isExhausted = buffer.count < PostingPage.capacity
        }
        return buffer.first?.position
    }
}
