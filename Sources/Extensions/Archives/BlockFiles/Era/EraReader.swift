import StarlingBlockImport
import StarlingBlocks
import StarlingConsensusAPI
import StarlingPrimitives
import StarlingRLP

/// Reads the entries of an era1 or ere file one after the other.
struct EraReader {
    private static let maxHeaderBytes: Int = 1 << 20
    /// The limit for a body, and for a block's receipts.
    private static let maxBodyBytes: Int = 64 << 20

    let file: FileBytes
    var position: Int

    func error(_ why: String) -> BlockFileError { BlockFileError("\(file.path) can't be used: \(why)") }

    func head() throws(BlockFileError) -> EraEntryHead {
        guard let head = EraEntryHead(try file.read(EraEntry.headBytes, at: position)),
            head.count <= file.size - position - EraEntry.headBytes
        else { throw error("it is truncated or damaged at byte \(position)") }
        return head
    }

    /// Advances to the next entry of a type that era1 defines, and returns that type.
    mutating func skipUnknown() throws(BlockFileError) -> EraEntry {
        while true {
            let head = try head()
            if let type = head.type, !type.isEreOnly { return type }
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
    mutating func content(_ type: EraEntry, limit: Int = maxBodyBytes) throws(BlockFileError) -> [UInt8] {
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

    mutating func header() throws(BlockFileError) -> Header {
        let start = position
        let bytes = try content(.header, limit: Self.maxHeaderBytes)
        do throws(RLPError) {
            return try Header(rlp: bytes)
        } catch {
            throw self.error("the header at byte \(start) is malformed: \(error)")
        }
    }

    mutating func totalDifficulty(of number: UInt64) throws(BlockFileError) -> UInt256 {
        guard let total = UInt256(littleEndian: try read(.totalDifficulty, limit: 32)) else {
            throw error("the total difficulty of block \(number) is malformed")
        }
        return total
    }

    /// Verifies a body and its receipts against their header.
    ///
    /// - Parameter root: Nil if the file has no receipts.
    func check(_ body: BlockBody, receiptsRoot root: Hash32?, against header: Header) throws(BlockFileError) {
        if let broken = BodyRules.brokenRule(of: body, header: header) {
            throw error("block \(header.number) is damaged: broken rule: \(broken.rawValue)")
        }
        guard root == nil || root == header.receiptsRoot else {
            throw error("block \(header.number) is damaged: its receipts don't match the receipts root")
        }
    }
}
