package import Chain
import Files
package import Primitives

/// A block as it is in a file.
package struct FiledBlock: Sendable {
    package let block: Block
    /// Nil if the file has none. Otherwise they have the root that the header names.
    package let receipts: [Receipt]?
    /// The total difficulty up to the block; nil if the file doesn't say.
    package let totalDifficulty: UInt256?
}

/// A file of blocks in ascending order: RLP as `geth export` writes it, or era1 or ere as `geth export-history` writes them. It may be
/// compressed, or come by a pipe.
package enum BlockFile: Sendable {
    case rlp(RLPBlockFile)
    case era(EraFile)
    case ere(EreFile)

    /// Opens a file, whose content tells its format.
    ///
    /// - Parameter path: `-` for the standard input.
    /// - Throws: if it can't be read or is empty, or if it is an archive that contradicts itself.
    package init(_ path: String) throws(BlockFileError) {
        let (reader, start): (FileReader, [UInt8])
        do throws(InputError) { (reader, start) = try Self.begin(path) } catch { throw BlockFileError("\(error)") }
        guard !start.isEmpty else { throw BlockFileError("\(path) is empty: there are no blocks to read") }
        if EraFile.isEra(start) {
            let file: FileBytes = try FileBytes(path, reader, after: start)
            self = EreFile.isEre(file) ? .ere(try EreFile(file)) : .era(try EraFile(file))
        } else if start[0] >= 0xc0 {
            // A list of RLP.
            self = .rlp(RLPBlockFile(path, reader, after: start))
        } else {
            throw BlockFileError(
                "\(path) is not a block file: expected RLP, as written by 'geth export', or an era1 or ere archive")
        }
    }

    /// Reads the bytes that tell the format.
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

    /// The share of the file that was read, from 0 to 1; nil if it isn't known.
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
            // Only one copy may change the buffer, or it would be copied for each block.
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
