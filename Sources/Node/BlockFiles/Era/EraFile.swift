import Chain
import Consensus
package import Primitives
import RLP
import Trie

/// An era1 file: up to 8,192 blocks from before the merge, with receipts and total difficulties.
///
///     version | (header | body | receipts | total difficulty)* | accumulator | index
///
/// When it is opened, all headers are read: they must follow each other and have the accumulator's root. A body and its receipts
/// are compared with the header when they are read.
package struct EraFile: Sendable {
    private static let maxHeaderBytes = 1 << 20
    private static let maxBodyBytes = 64 << 20

    private let file: FileBytes
    /// The number of the first block.
    package let first: UInt64
    /// The number of blocks.
    package let count: Int
    /// The root of the accumulator, whose first four bytes are in the names of such files.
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
                let header = try reader.header(limit: Self.maxHeaderBytes)
                try reader.skip(.body)
                try reader.skip(.receipts)
                guard let total = UInt256(littleEndian: try reader.read(.totalDifficulty, limit: 32)) else {
                    throw reader.error("the total difficulty of block \(header.number) is malformed")
                }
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
        let header = try reader.header(limit: Self.maxHeaderBytes)
        let (bodyBytes, receiptBytes) = (
            try reader.content(.body, limit: Self.maxBodyBytes), try reader.content(.receipts, limit: Self.maxBodyBytes)
        )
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
        if let broken = BodyRules.brokenRule(of: body, header: header) {
            throw reader.error("block \(header.number) is damaged: broken rule: \(broken.rawValue)")
        }
        guard root == header.receiptsRoot else {
            throw reader.error("block \(header.number) is damaged: its receipts don't match the receipts root")
        }
        position = reader.position
        left -= 1
        return FiledBlock(block: Block(header: header, body: body), receipts: receipts, totalDifficulty: total)
    }

    /// Decodes receipts in the form of eth/68, and computes their root from the bytes as they are.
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

/// Reads the entries of an era1 file one after the other.
private struct EraReader {
    let file: FileBytes
    var position: Int

    func error(_ why: String) -> BlockFileError { BlockFileError("\(file.path) can't be used: \(why)") }

    private func head() throws(BlockFileError) -> EraEntryHead {
        guard let head = EraEntryHead(try file.read(EraEntry.headBytes, at: position)),
            head.count <= file.size - position - EraEntry.headBytes
        else { throw error("it is truncated or damaged at byte \(position)") }
        return head
    }

    /// Goes to the next entry of a known type.
    mutating func skipUnknown() throws(BlockFileError) -> EraEntry {
        while true {
            let head = try head()
            if let type = head.type { return type }
            position += EraEntry.headBytes + head.count
        }
    }

    private func expect(_ type: EraEntry) throws(BlockFileError) -> Int {
        let head = try head()
        guard head.type == type else { throw error("the entry at byte \(position) is out of place") }
        return head.count
    }

    mutating func skip(_ type: EraEntry) throws(BlockFileError) {
        position += EraEntry.headBytes + (try expect(type))
    }

    mutating func read(_ type: EraEntry, limit: Int) throws(BlockFileError) -> [UInt8] {
        let count = try expect(type)
        guard count <= limit else { throw error("the entry at byte \(position) is too large") }
        let bytes = try file.read(count, at: position + EraEntry.headBytes)
        guard bytes.count == count else { throw error("it was truncated while it was being read") }
        position += EraEntry.headBytes + count
        return bytes
    }

    /// Reads and decompresses an entry.
    mutating func content(_ type: EraEntry, limit: Int) throws(BlockFileError) -> [UInt8] {
        let start = position
        let bytes = try read(type, limit: limit)
        do throws(SnappyFrames.Failure) {
            return try SnappyFrames.decompress(bytes[...], limit: limit)
        } catch {
            switch error {
            case .malformed: throw self.error("the entry at byte \(start) isn't snappy-compressed, or is truncated")
            case .wrongChecksum: throw self.error("the entry at byte \(start) is damaged: checksum mismatch")
            case .tooLarge: throw self.error("the entry at byte \(start) is too large")
            }
        }
    }

    mutating func header(limit: Int) throws(BlockFileError) -> Header {
        let start = position
        let bytes = try content(.header, limit: limit)
        do throws(RLPError) {
            return try Header(rlp: bytes)
        } catch {
            throw self.error("the header at byte \(start) is malformed: \(error)")
        }
    }
}
