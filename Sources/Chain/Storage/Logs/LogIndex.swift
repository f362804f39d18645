package import Chain
package import KeyValue
import Primitives
import RLP

/// Finds the canonical blocks whose bloom filters match a query, without reading their headers.
///
/// The chain is cut into sections of 4,096 blocks. For each of the 2,048 bits of a filter, a section has a row: the blocks that have this
/// bit. A last row has the blocks with any bit. An address or a topic is three bits, so it takes three rows of each section.
///
/// A record is a *part* of 32 rows: the hash of the section's last block, then each row as an RLP string. The rows follow from that hash,
/// so a record is right if the block is canonical, whatever has happened to the chain and whichever program has done it. A section with
/// an absent, outdated or malformed part is made from the headers by the search that needs it.
package struct LogIndex: Sendable {
    private static let sectionSize = UInt64(SectionBlocks.capacity)
    private static let anyBit = 2048
    private static let rowsPerPart = 32
    /// For fewer blocks of a section, their headers are read: to make the section would take eight times as long, or more.
    private static let minBlocks = sectionSize / 8

    private let chain: ChainStore

    package init(_ chain: ChainStore) { self.chain = chain }

    /// Searches the first blocks of a range: those of one section at most.
    ///
    /// - Returns: the blocks that match in ascending order, and the number of the first block that is left to search.
    /// - Complexity: some look-ups for an indexed section, else O(headers of a section).
    package func search(
        _ range: ClosedRange<UInt64>, for query: BloomQuery
    ) throws(StorageError) -> (blocks: [BlockID], next: UInt64) {
        let section = range.lowerBound / Self.sectionSize
        let first = section * Self.sectionSize
        let wanted = range.clamped(to: first...first + (Self.sectionSize - 1))
        guard wanted.count >= Self.minBlocks, let found = try indexed(section, query) else {
            return try scan(wanted, query)
        }
        var blocks: [BlockID] = []
        for case let number in found.offsets.map({ first + UInt64($0) }) where wanted.contains(number) {
            if let hash = try chain.canonicalHash(number) { blocks.append(BlockID(number: number, hash: hash)) }
        }
        return (blocks, wanted.upperBound + 1)
    }

    /// Reads the headers themselves, up to the first one that is missing.
    private func scan(
        _ range: ClosedRange<UInt64>, _ query: BloomQuery
    ) throws(StorageError) -> (blocks: [BlockID], next: UInt64) {
        var blocks: [BlockID] = []
        let count = try forEachBloom(range) { block, _, bloom in if query.matches(bloom) { blocks.append(block) } }
        // A block without a header is passed over.
        return (blocks, range.lowerBound + max(1, count))
    }

    /// The blocks of a section that match; nil if the chain doesn't have the whole section.
    private func indexed(_ section: UInt64, _ query: BloomQuery) throws(StorageError) -> SectionBlocks? {
        guard let last = try chain.canonicalHash(section * Self.sectionSize + (Self.sectionSize - 1)) else {
            return nil
        }
        let needed = query.conditions.isEmpty ? [Self.anyBit] : query.conditions.joined().joined().map { Int($0) }
        var rows = try storedRows(needed, of: section, last)
        if rows == nil { rows = try makeRows(needed, of: section) }
        guard let rows else { return nil }
        var found = rows[Self.anyBit]
        for choices in query.conditions {
            var matching = SectionBlocks()
            for bits in choices {
                var blocks = bits.first.flatMap { rows[Int($0)] } ?? SectionBlocks()
                for bit in bits.dropFirst() { blocks.formIntersection(rows[Int(bit)] ?? SectionBlocks()) }
                matching.formUnion(blocks)
            }
            if let found { matching.formIntersection(found) }
            found = matching
        }
        return found
    }

    /// Nil unless the store has all of these rows for the section that ends with the block `last`.
    private func storedRows(
        _ needed: [Int], of section: UInt64, _ last: Hash32
    ) throws(StorageError) -> [Int: SectionBlocks]? {
        var rows: [Int: SectionBlocks] = [:]
        for (part, bits) in Dictionary(grouping: Set(needed), by: { $0 / Self.rowsPerPart }) {
            guard let record = try chain.store.get(Schema.logIndexKey(section: section, part: part), in: .metadata),
                Hash32(record.prefix(Hash32.byteCount)) == last
            else { return nil }
            var reader = RLPReader(record.dropFirst(Hash32.byteCount))
            for bit in part * Self.rowsPerPart...(bits.max() ?? 0) {
                guard let encoded = try? reader.readBytes() else { return nil }
                guard bits.contains(bit) else { continue }
                guard let row = SectionBlocks(encoded: encoded) else { return nil }
                rows[bit] = row
            }
        }
        return rows
    }

    /// Makes all rows of a section from its headers, and stores them. Nil if a header is missing, or isn't the child of the one before.
    private func makeRows(_ needed: [Int], of section: UInt64) throws(StorageError) -> [Int: SectionBlocks]? {
        let first = section * Self.sectionSize
        var rows = [SectionBlocks](repeating: SectionBlocks(), count: Self.anyBit + 1)
        var (last, isLinked) = (Hash32.zero, true)
        let count = try forEachBloom(first...first + (Self.sectionSize - 1)) { block, parent, bloom in
            let offset = Int(block.number - first)
            if offset > 0, parent != last { isLinked = false }
            last = block.hash
            bloom.forEachBit { rows[Int($0)].insert(offset) }
            if BloomQuery().matches(bloom) { rows[Self.anyBit].insert(offset) }
        }
        guard count == Self.sectionSize, isLinked else { return nil }
        var batch = WriteBatch()
        for start in stride(from: 0, to: rows.count, by: Self.rowsPerPart) {
            var writer = RLPWriter(prefix: last.bytes)
            for row in rows[start...].prefix(Self.rowsPerPart) { writer.write(row.encoded) }
            batch.put(.metadata, Schema.logIndexKey(section: section, part: start / Self.rowsPerPart), writer.bytes)
        }
        // If the store can't be written, the next search makes the rows again.
        if chain.store.failure == nil { try? chain.store.write(batch, durable: false) }
        return Dictionary(needed.map { ($0, rows[$0]) }) { row, _ in row }
    }

    /// Calls `body` with each canonical block of a range, up to the first one without a header.
    ///
    /// - Returns: the number of blocks.
    private func forEachBloom(
        _ range: ClosedRange<UInt64>, _ body: (BlockID, _ parent: Hash32, Bloom) -> Void
    ) throws(StorageError) -> UInt64 {
        var number = range.lowerBound
        var failure: StorageError?
        try chain.visitCanonicalHeaders(from: number, limit: range.count) { hash, encoded in
            guard let (parent, bloom) = Self.parentAndBloom(of: encoded) else {
                failure = .malformedRecord(.headers, key: Schema.blockKey(number, hash), .invalidValue)
                return false
            }
            body(BlockID(number: number, hash: hash), parent, bloom)
            number += 1
            return true
        }
        if let failure { throw failure }
        return number - range.lowerBound
    }

    /// The fields up to the bloom filter have fixed sizes: parent, ommers, beneficiary, and the roots of state, transactions and receipts.
    private static func parentAndBloom(of header: UnsafeRawBufferPointer) -> (Hash32, Bloom)? {
        guard let first = header.first, first > 0xf7 else { return nil }
        let parent = 1 + Int(first - 0xf7) + 1
        let bloom = parent + 5 * 33 + 21 + 2
        guard header.count >= bloom + Bloom.byteCount, header[parent - 1] == 0xa0,
            header[bloom - 3..<bloom].elementsEqual([0xb9, 1, 0])
        else { return nil }
        return (
            header.loadUnaligned(fromByteOffset: parent, as: Hash32.self),
            header.loadUnaligned(fromByteOffset: bloom, as: Bloom.self)
        )
    }
}
