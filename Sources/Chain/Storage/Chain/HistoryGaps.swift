package import StarlingKeyValue
import StarlingRLP

/// The ranges of canonical blocks that may lack a body, receipts or entries in the transaction index.
///
/// A gap is written in the batch that makes its blocks canonical, and history backfill closes it from the top.
package struct HistoryGaps: Hashable, Sendable {
    /// Beyond this number, the lowest two gaps are merged. That only makes backfill check some complete blocks.
    private static let maxCount: Int = 64

    /// Ascending, and neither empty nor adjacent.
    package private(set) var ranges: [Range<UInt64>] = []

    package init() {}

    /// Reads the stored gaps; nil if the database has never recorded any.
    init?(_ store: any KeyValueReader) throws(StorageError) {
        guard let bytes = try store.get(Schema.gapsKey, in: .metadata) else { return nil }
        do throws(RLPError) {
            var reader = RLPReader(bytes)
            var list = try reader.readList()
            while !list.isAtEnd {
                let start: UInt64 = try list.read()
                let end: UInt64 = try list.read()
                guard start < end else { throw .invalidValue }
                insert(start..<end)
            }
        } catch {
            throw .malformedRecord(.metadata, key: Schema.gapsKey, error)
        }
    }

    /// The first block above all gaps; 0 if there are none.
    package var end: UInt64 { ranges.last?.upperBound ?? 0 }

    package mutating func insert(_ range: Range<UInt64>) {
        guard !range.isEmpty else { return }
        let below: [Range<UInt64>] = ranges.filter { $0.upperBound < range.lowerBound }
        let above: [Range<UInt64>] = ranges.filter { $0.lowerBound > range.upperBound }
        let merged: Range<UInt64> = ranges.dropFirst(below.count).dropLast(above.count).reduce(range) {
            min($0.lowerBound, $1.lowerBound)..<max($0.upperBound, $1.upperBound)
        }
        ranges = below + [merged] + above
        if ranges.count > Self.maxCount {
            ranges.replaceSubrange(0...1, with: [ranges[0].lowerBound..<ranges[1].upperBound])
        }
    }

    package mutating func remove(_ range: Range<UInt64>) {
        guard !range.isEmpty else { return }
        ranges = ranges.flatMap { [$0.clamped(to: 0..<range.lowerBound), $0.clamped(to: range.upperBound ..< .max)] }
            .filter { !$0.isEmpty }
    }
}

extension WriteBatch {
    package mutating func put(_ gaps: HistoryGaps) {
        var writer: RLPWriter = RLPWriter()
        writer.list { list in
            for range in gaps.ranges {
                list.write(range.lowerBound)
                list.write(range.upperBound)
            }
        }
        put(.metadata, Schema.gapsKey, writer.bytes)
    }
}
