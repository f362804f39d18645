import StarlingBlocks
package import StarlingPrimitives
import StarlingRLP
import StarlingTrie

/// An era1 file: up to 8,192 blocks from before the merge, with receipts and total difficulties.
///
///     version | (header | body | receipts | total difficulty)* | accumulator | index
///
/// Opening it verifies that the headers form a chain and match the accumulator's root. A body and its receipts are
/// verified against their header when they are read.
package struct EraFile: Sendable {
    private let file: FileBytes
    /// The number of the first block.
    package let first: UInt64
    /// The number of blocks.
    package let count: Int
    /// The accumulator's root. Its first four bytes are part of the file name.
    package let root: Hash32
    private var left: Int
    /// The number of bytes read so far.
    private(set) var position: Int

    var size: Int { file.size }

    /// - Parameter start: the first `EraEntry.headBytes` of a file.
    static func isEra(_ start: [UInt8]) -> Bool { start == EraEntry.version.head(0) }

    /// - Complexity: reads all headers.
    init(_ file: FileBytes) throws(BlockFileError) {
        self.file = file
        var reader = EraReader(file: file, position: EraEntry.headBytes)
        var accumulator = HeaderAccumulator()
        var last: (header: Header, total: UInt256)?
        var first: UInt64?
        var root: Hash32?
        while root == nil {
            let start = reader.position
            switch try reader.skipUnknown() {
            case .header:
                let header = try reader.header()
                try reader.skip(.body)
                try reader.skip(.receipts)
                let total: UInt256 = try reader.totalDifficulty(of: header.number)
                let follows = last.map {
                    header.parentHash == $0.header.hash && $0.total.adding(header.difficulty) == total
                }
                guard follows ?? true else {
                    throw reader.error("block \(header.number) doesn't follow the previous block")
                }
                guard accumulator.count < HeaderAccumulator.capacity else {
                    throw reader.error("it has more than \(HeaderAccumulator.capacity) blocks")
                }
                accumulator.append(header.hash, totalDifficulty: total)
                first = first ?? header.number
                last = (header, total)
            case .accumulator: root = Hash32(try reader.read(.accumulator, limit: 32))
            default: throw reader.error("the entry at byte \(start) is out of place")
            }
        }
        guard let first, let root, root == accumulator.root else {
            throw reader.error("its accumulator doesn't match its blocks")
        }
        (self.first, self.root) = (first, root)
        count = accumulator.count
        left = count
        position = EraEntry.headBytes
    }

    /// Reads the next block, and compares its body and receipts with the header; nil at the end.
    mutating func next() throws(BlockFileError) -> FiledBlock? {
        guard left > 0 else { return nil }
        var reader = EraReader(file: file, position: position)
        _ = try reader.skipUnknown()
        let header = try reader.header()
        let (bodyBytes, receiptBytes) = (try reader.content(.body), try reader.content(.receipts))
        let total = UInt256(littleEndian: try reader.read(.totalDifficulty, limit: 32))
        let body: BlockBody
        let receipts: [Receipt]
        let root: Hash32
        do throws(RLPError) {
            body = try BlockBody(rlp: bodyBytes)
            (receipts, root) = try Self.receipts(receiptBytes)
        } catch {
            throw reader.error("block \(header.number) is malformed: \(error)")
        }
        try reader.check(body, receiptsRoot: root, against: header)
        position = reader.position
        left -= 1
        return FiledBlock(block: Block(header: header, body: body), receipts: receipts, totalDifficulty: total)
    }

    /// Decodes receipts in the eth/68 encoding, and computes their root from the original bytes.
    private static func receipts(_ bytes: [UInt8]) throws(RLPError) -> ([Receipt], root: Hash32) {
        var reader = RLPReader(bytes)
        var list = try reader.readList()
        try reader.expectEnd()
        var encodings: [[UInt8]] = []
        var receipts: [Receipt] = []
        while !list.isAtEnd {
            var copy = list
            encodings.append(Array(list.nextIsList == false ? try copy.readBytes() : try copy.readRaw()))
            receipts.append(try Receipt(from: &list))
        }
        return (receipts, OrderedTrie.root(of: encodings))
    }
}
