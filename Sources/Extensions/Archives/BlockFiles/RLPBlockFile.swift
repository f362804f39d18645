import StarlingBlocks
import StarlingFiles
import StarlingPrimitives
import StarlingRLP

/// A file of concatenated RLP-encoded blocks, as `geth export` writes it. It is read in chunks.
package struct RLPBlockFile: Sendable {
    private static let pieceBytes = 1 << 20
    /// The size limit for a block. It is well above the 10 MiB that an `eth` message can carry.
    private static let maxBlockBytes = 32 << 20
    /// The size of the longest header of an RLP item.
    private static let maxHeaderBytes = 9

    static let empty = RLPBlockFile("", nil, after: [])

    private let path: String
    private var reader: FileReader?
    private var buffer: ArraySlice<UInt8>
    /// The number of bytes decoded so far.
    private var position = 0

    /// - Parameter start: the bytes that were already read from `reader`.
    init(_ path: String, _ reader: FileReader?, after start: [UInt8]) {
        (self.path, self.reader, buffer) = (path, reader, start[...])
    }

    /// The fraction of the file that was read, from 0 to 1; nil if it is unknown.
    var progress: Double? { reader?.progress }

    /// Decodes the next block; nil at the end of the file.
    mutating func next() throws(BlockFileError) -> Block? {
        try fill(Self.maxHeaderBytes)
        guard !buffer.isEmpty else { return nil }
        guard let length = Self.listLength(buffer) else {
            throw BlockFileError(
                "\(path) has valid blocks up to byte \(position), followed by data that is not a block")
        }
        guard length <= Self.maxBlockBytes else {
            throw BlockFileError(
                "\(path) has no valid block at byte \(position): its length prefix claims \(length) bytes")
        }
        try fill(length)
        guard buffer.count >= length else {
            throw BlockFileError(
                "\(path) ends in the middle of the block at byte \(position): the file is truncated")
        }
        do throws(RLPError) {
            let block = try Block(rlp: buffer.prefix(length))
            buffer = buffer.dropFirst(length)
            position += length
            return block
        } catch {
            throw BlockFileError("\(path) has no valid block at byte \(position): \(error)")
        }
    }

    /// Reads until the buffer has `count` bytes, or the file ends.
    private mutating func fill(_ count: Int) throws(BlockFileError) {
        while buffer.count < count {
            let piece: [UInt8]
            do throws(InputError) {
                piece = try reader?.read(upTo: Self.pieceBytes) ?? []
            } catch {
                throw BlockFileError("\(error)")
            }
            guard !piece.isEmpty else { return }
            buffer += piece
        }
    }

    /// Returns the size of the RLP list at the start of `bytes`, including its header; nil if they don't start with a
    /// list.
    private static func listLength(_ bytes: ArraySlice<UInt8>) -> Int? {
        guard let first = bytes.first, first >= 0xc0 else { return nil }
        guard first > 0xf7 else { return 1 + Int(first - 0xc0) }
        let digits = bytes.dropFirst().prefix(Int(first - 0xf7))
        let count = UInt64(bigEndianBytes: digits)
        return 1 + digits.count + Int(min(count, 1 << 62))
    }
}
