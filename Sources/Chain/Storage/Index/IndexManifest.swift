import StarlingBlocks
import StarlingKeyValue
import StarlingRLP

/// The segments of an index. It is written in the same batch as their pages, so a crash leaves the index consistent.
///
/// The record is RLP `[nextID, [segment, …]]`, followed by `output, term, position` during a merge. A segment is
/// `[id, first, last, hash of last, count]`.
struct IndexManifest: Sendable {
    /// An unfinished merge of the segments that overlap `output`. Readers use those until it is complete.
    struct Merge: Sendable {
        var output: IndexSegment
        /// The lowest posting that remains to be copied.
        var next: Posting = .lowest
    }

    let column: Column
    /// Ascending, disjoint, and all on one branch.
    var segments: [IndexSegment] = []
    var merge: Merge?
    private var nextID: UInt64 = 0

    /// Reads the manifest. A malformed one counts as empty, because an index is derived data.
    init(of column: Column, in store: any KeyValueReader) throws(StorageError) {
        let record = try store.get(Schema.manifestKey(column), in: .metadata)
        self = record.flatMap { try? IndexManifest(column, decoding: $0) } ?? IndexManifest(column)
    }

    private init(_ column: Column) { self.column = column }

    private init(_ column: Column, decoding record: [UInt8]) throws(RLPError) {
        func segment(_ list: inout RLPReader) throws(RLPError) -> IndexSegment {
            var fields = try list.readList()
            let segment = IndexSegment(
                column: column, id: try fields.read(), first: try fields.read(),
                last: BlockID(number: try fields.read(), hash: try fields.read()), count: try fields.read())
            guard segment.first <= segment.last.number else { throw .invalidValue }
            return segment
        }
        self.column = column
        var reader = RLPReader(record)
        var fields = try reader.readList()
        nextID = try fields.read()
        segments = try fields.readList(limit: .max, segment)
        guard !fields.isAtEnd else { return }
        merge = Merge(
            output: try segment(&fields), next: Posting(term: try fields.read(), position: try fields.read()))
    }

    func write(to batch: inout WriteBatch) {
        func write(_ segment: IndexSegment, to list: inout RLPWriter) {
            list.list { fields in
                for number in [segment.id, segment.first, segment.last.number] { fields.write(number) }
                fields.write(segment.last.hash)
                fields.write(segment.count)
            }
        }
        var writer = RLPWriter()
        writer.list { fields in
            fields.write(nextID)
            fields.list { list in for segment in segments { write(segment, to: &list) } }
            guard let merge else { return }
            write(merge.output, to: &fields)
            fields.write(merge.next.term)
            fields.write(merge.next.position)
        }
        batch.put(.metadata, Schema.manifestKey(column), writer.bytes)
    }

    /// Returns an empty segment with an unused ID.
    mutating func makeSegment(from first: UInt64, through last: BlockID, _ batch: inout WriteBatch) -> IndexSegment {
        if nextID == 0 {
            // Delete the pages of any discarded manifest, and the bloom index of earlier releases.
            batch.delete(column, from: [], to: nil)
            batch.delete(.metadata, from: Schema.bloomIndexPrefix, to: Schema.bloomIndexPrefix + [.max])
        }
        nextID += 1
        return IndexSegment(column: column, id: nextID, first: first, last: last)
    }

    mutating func insert(_ segment: IndexSegment) {
        segments.insert(segment, at: segments.firstIndex { $0.first > segment.first } ?? segments.count)
    }

    /// Returns the segments that describe the canonical chain.
    func validSegments(in store: any KeyValueReader) throws(StorageError) -> ArraySlice<IndexSegment> {
        var valid = segments[...]
        while let newest = valid.last, try !store.isCanonical(newest.last) { valid.removeLast() }
        return valid
    }

    /// Returns the parts of a range that no segment covers, in ascending order.
    func gaps(in range: Range<UInt64>) -> [Range<UInt64>] {
        zip([0] + segments.map(\.blocks.upperBound), segments.map(\.first) + [.max])
            .map { ($0..<max($0, $1)).clamped(to: range) }.filter { !$0.isEmpty }
    }
}
