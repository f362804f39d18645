package import StarlingBlocks
import StarlingFiles
package import StarlingPrimitives

/// A block read from a file, with the extra data that the format provides.
package struct FiledBlock: Sendable {
    package let block: Block
    /// The receipts, verified against the header's receipts root; nil if the file has none.
    package let receipts: [Receipt]?
    /// The total difficulty including this block; nil if the file doesn't have it.
    package let totalDifficulty: UInt256?
}

/// A file of blocks in ascending order: RLP from `geth export`, or era1 or ere from `geth export-history`. It may be
/// compressed, or be a pipe.
package enum BlockFile: Sendable {
    case rlp(RLPBlockFile)
    case era(EraFile)
    case ere(EreFile)

    /// Opens a file, and detects its format from the content.
    ///
    /// - Parameter path: `-` for the standard input.
    /// - Throws: if the file is unreadable or empty, or is an inconsistent archive.
    package init(_ path: String) throws(BlockFileError) {
        let (reader, start): (FileReader, [UInt8])
        do throws(InputError) { (reader, start) = try Self.begin(path) } catch { throw BlockFileError("\(error)") }
        guard !start.isEmpty else { throw BlockFileError("\(path) is empty: there are no blocks to read") }
        if EraFile.isEra(start) {
            let file: FileBytes = try FileBytes(path, reader, after: start)
            self = EreFile.isEre(file) ? .ere(try EreFile(file)) : .era(try EraFile(file))
        } else if start[0] >= 0xc0 {
            // The first byte of an RLP list.
            self = .rlp(RLPBlockFile(path, reader, after: start))
        } else {
            throw BlockFileError(
                "\(path) is not a block file: expected RLP, as written by 'geth export', or an era1 or ere archive")
        }
    }

    /// Opens a file, and reads enough bytes to detect its format.
    private static func begin(_ path: String) throws(InputError) -> (FileReader, start: [UInt8]) {
        var reader = try FileReader(path, .blocks)
        var start: [UInt8] = []
        while start.count < EraEntry.headBytes {
            let piece = try reader.read(upTo: EraEntry.headBytes - start.count)
            guard !piece.isEmpty else { break }
            start += piece
        }
        return (reader, start)
    }

    /// Whether the bodies are compared with their headers when they are read.
    package var hasCheckedBodies: Bool { if case .rlp = self { false } else { true } }

    /// The fraction of the file that was read, from 0 to 1; nil if it is unknown.
    package var progress: Double? {
        switch self {
        case .rlp(let file): file.progress
        case .era(let file): Double(file.position) / Double(max(1, file.size))
        case .ere(let file): file.progress
        }
    }

    /// Reads the next block; nil at the end of the file.
    package mutating func next() throws(BlockFileError) -> FiledBlock? {
        switch self {
        case .rlp(var file):
            // Keep the buffer uniquely referenced, or copy-on-write would copy it for each block.
            self = .rlp(.empty)
            defer { self = .rlp(file) }
            return try file.next().map { FiledBlock(block: $0, receipts: nil, totalDifficulty: nil) }
        case .era(var file):
            defer { self = .era(file) }
            return try file.next()
        case .ere(var file):
            defer { self = .ere(file) }
            return try file.next()
        }
    }
}
