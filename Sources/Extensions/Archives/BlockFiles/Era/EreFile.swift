import StarlingBlocks
import StarlingPrimitives
import StarlingRLP
import StarlingTrie

/// An ere file, the successor of era1: up to 8,192 blocks from before or after the merge.
///
///     version | header+ | body+ | slim receipts* | proof* | total difficulty* | accumulator? | index
///
/// Opening it verifies the header chain, the index, and the total difficulties and accumulator if it has them. A body and its
/// receipts are verified against their header when they are read. Proofs are skipped.
package struct EreFile: Sendable {
    private let file: FileBytes
    private let layout: EreLayout
    private var readCount: Int = 0

    /// The number of blocks.
    private var count: Int { layout[.header].count }

    var progress: Double { Double(readCount) / Double(count) }

    /// Whether an e2store file is ere rather than era1, which begins with a header, a body and full receipts.
    ///
    /// The index also identifies the format, but a truncated file has none.
    static func isEre(_ file: FileBytes) -> Bool {
        var reader: EraReader = EraReader(file: file, position: EraEntry.headBytes)
        var types: [EraEntry?] = []
        while types.count < 3, let head = try? reader.head() {
            types.append(head.type)
            reader.position += EraEntry.headBytes + head.count
        }
        guard types.starts(with: [.header, .body]), types.count == 3 else {
            return types.starts(with: [.header, .header])
        }
        return types[2]?.isEreOnly == true || types[2] == .totalDifficulty
    }

    /// - Complexity: Reads all headers.
    init(_ file: FileBytes) throws(BlockFileError) {
        self.file = file
        layout = try EreLayout(scanning: file)
        var reader: EraReader = EraReader(file: file, position: 0)
        var records: [HeaderRecord] = []
        var last: (header: Header, total: UInt256?)?
        for index in layout[.header].indices {
            let (header, total): (Header, UInt256?) = try Self.header(index, layout, &reader)
            if let last {
                guard header.parentHash == last.header.hash, header.number > 0,
                    header.number - 1 == last.header.number, last.total?.adding(header.difficulty) == total
                else { throw reader.error("block \(header.number) doesn't follow the previous block") }
            }
            if let total { records.append(HeaderRecord(header, totalDifficulty: total)) }
            last = (header, total)
        }
        guard let last = last?.header else { throw reader.error("it has no blocks") }
        if let position = layout[.accumulator].first, !records.isEmpty {
            reader.position = position
            guard Hash32(try reader.read(.accumulator, limit: 32)) == HeaderAccumulator(preMerge: records).root else {
                throw reader.error("its accumulator doesn't match its blocks")
            }
        }
        try layout.checkIndex(of: file, first: last.number - UInt64(count - 1))
    }

    /// Reads the next block, and verifies its body and receipts against the header; nil at the end.
    mutating func next() throws(BlockFileError) -> FiledBlock? {
        guard readCount < count else { return nil }
        var reader: EraReader = EraReader(file: file, position: 0)
        let (header, total): (Header, UInt256?) = try Self.header(readCount, layout, &reader)
        func content(_ type: EraEntry) throws(BlockFileError) -> [UInt8] {
            reader.position = layout[type][readCount]
            return try reader.content(type)
        }
        let bodyBytes: [UInt8] = try content(.body)
        let receiptBytes: [UInt8]? = layout[.slimReceipts].isEmpty ? nil : try content(.slimReceipts)
        let body: BlockBody
        var receipts: [Receipt]?
        do throws(RLPError) {
            body = try BlockBody(rlp: bodyBytes)
            if let receiptBytes { receipts = try Self.receipts(receiptBytes, atMost: body.transactions.count) }
        } catch {
            throw reader.error("block \(header.number) is malformed: \(error)")
        }
        let root: Hash32? = receipts.map { OrderedTrie.root(of: $0.map(\.consensusEncoding)) }
        try reader.check(body, receiptsRoot: root, against: header)
        readCount += 1
        return FiledBlock(block: Block(header: header, body: body), receipts: receipts, totalDifficulty: total)
    }

    private static func header(
        _ index: Int, _ layout: EreLayout, _ reader: inout EraReader
    ) throws(BlockFileError) -> (Header, totalDifficulty: UInt256?) {
        reader.position = layout[.header][index]
        let header: Header = try reader.header()
        guard !layout[.totalDifficulty].isEmpty else { return (header, nil) }
        reader.position = layout[.totalDifficulty][index]
        return (header, try reader.totalDifficulty(of: header.number))
    }

    /// - Parameter limit: The number of transactions. A slim receipt of 5 bytes grows by a Bloom filter of 256 when it is hashed.
    private static func receipts(_ bytes: [UInt8], atMost limit: Int) throws(RLPError) -> [Receipt] {
        var reader: RLPReader = RLPReader(bytes)
        var list: RLPReader = try reader.readList()
        try reader.expectEnd()
        var receipts: [Receipt] = []
        while !list.isAtEnd, receipts.count < limit { receipts.append(try Receipt(withoutBloomFrom: &list)) }
        try list.expectEnd()
        return receipts
    }
}
