import CSnappy

/// Snappy's framing format (google/snappy, framing_format.txt): a stream of chunks, each with a checksum. devp2p
/// messages use the raw block format instead.
package enum SnappyFrames {
    enum Failure: Error, Hashable {
        /// The stream is truncated, or isn't in the framing format.
        case malformed
        case wrongChecksum
        case tooLarge(limit: Int)
    }

    private static let identifier: [UInt8] = [0xff, 6, 0, 0] + Array("sNaPpY".utf8)
    /// The maximum size of a chunk's content.
    private static let chunkBytes = 65_536

    /// Decompresses a stream.
    ///
    /// - Parameter limit: the maximum size of the content in bytes.
    static func decompress(_ stream: ArraySlice<UInt8>, limit: Int) throws(Failure) -> [UInt8] {
        guard stream.starts(with: identifier) else { throw .malformed }
        var content: [UInt8] = []
        var rest = stream.dropFirst(identifier.count)
        while !rest.isEmpty {
            guard rest.count >= 4 else { throw .malformed }
            let (type, start) = (rest[rest.startIndex], rest.startIndex + 1)
            let length = Int(rest[start]) | Int(rest[start + 1]) << 8 | Int(rest[start + 2]) << 16
            rest = rest.dropFirst(4)
            guard length <= rest.count else { throw .malformed }
            let chunk = rest.prefix(length)
            rest = rest.dropFirst(length)
            switch type {
            case 0, 1:
                let piece = try open(chunk, isCompressed: type == 0)
                guard content.count + piece.count <= limit else { throw .tooLarge(limit: limit) }
                content += piece
            // Padding, a repeated identifier, and chunks that a reader may skip.
            case 0x80...0xff: break
            default: throw .malformed
            }
        }
        return content
    }

    private static func open(_ chunk: ArraySlice<UInt8>, isCompressed: Bool) throws(Failure) -> [UInt8] {
        guard chunk.count >= 4 else { throw .malformed }
        let sum = chunk.prefix(4).reversed().reduce(UInt32(0)) { $0 << 8 | UInt32($1) }
        let data = chunk.dropFirst(4)
        let piece = isCompressed ? decompress(block: data) : Array(data)
        guard let piece, piece.count <= chunkBytes else { throw .malformed }
        guard piece.withUnsafeBytes(CRC32C.masked) == sum else { throw .wrongChecksum }
        return piece
    }

    private static func decompress(block: ArraySlice<UInt8>) -> [UInt8]? {
        block.withUnsafeBytes { bytes in
            bytes.withMemoryRebound(to: CChar.self) { block in
                var declared = 0
                guard snappy_uncompressed_length(block.baseAddress, block.count, &declared) == SNAPPY_OK,
                    declared <= chunkBytes
                else { return nil }
                var status = SNAPPY_OK
                let piece = [UInt8](unsafeUninitializedCapacity: declared) { output, count in
                    var written = declared
                    status = output.withMemoryRebound(to: CChar.self) {
                        snappy_uncompress(block.baseAddress, block.count, $0.baseAddress, &written)
                    }
                    count = status == SNAPPY_OK ? written : 0
                }
                return status == SNAPPY_OK ? piece : nil
            }
        }
    }

    /// Compresses bytes to a stream.
    package static func compress(_ content: [UInt8]) -> [UInt8] {
        var stream = identifier
        var start = 0
        while start < content.count {
            let piece = content[start..<min(start + chunkBytes, content.count)]
            start = piece.endIndex
            let block = compress(block: piece)
            // As in go-ethereum's snappy library, store the chunk uncompressed unless compression saves more than an
            // eighth.
            let isCompressed = block.count < piece.count - piece.count / 8
            let data = isCompressed ? block[...] : piece
            let sum = piece.withUnsafeBytes(CRC32C.masked)
            let length = data.count + 4
            stream += [isCompressed ? 0 : 1] + (0..<3).map { UInt8(truncatingIfNeeded: length >> (8 * $0)) }
            stream += (0..<4).map { UInt8(truncatingIfNeeded: sum >> (8 * UInt32($0))) }
            stream += data
        }
        return stream
    }

    private static func compress(block: ArraySlice<UInt8>) -> [UInt8] {
        block.withUnsafeBytes { bytes in
            let capacity = snappy_max_compressed_length(bytes.count)
            return [UInt8](unsafeUninitializedCapacity: capacity) { output, count in
                var written = capacity
                let status = bytes.withMemoryRebound(to: CChar.self) { input in
                    output.withMemoryRebound(to: CChar.self) {
                        snappy_compress(input.baseAddress, input.count, $0.baseAddress, &written)
                    }
                }
                precondition(status == SNAPPY_OK, "the buffer has the size that snappy asks for")
                count = written
            }
        }
    }
}
