import StarlingFiles

/// Reads the entries of a recording sequentially, from a pipe or a possibly compressed file.
struct EntryReader {
    private let path: String
    private var file: FileReader
    private var buffer: ArraySlice<UInt8> = []
    private var position = 0
    /// The offset of the current entry.
    private var offset = 0
    private var isClosed = false

    init(path: String) throws(RecordingError) {
        self.path = path
        do throws(InputError) { file = try FileReader(path, .record) } catch { throw .unreadable("\(error)") }
        guard try read(RecordingFormat.magic.count) == RecordingFormat.magic else { throw .notARecording(path: path) }
        guard try read(1) == [RecordingFormat.version] else {
            throw .unsupportedFormat(path: path)
        }
        isClosed = try read(1) != [0]
    }

    /// The fraction of the file that has been read; nil for a pipe.
    var progress: Double? { file.progress }

    /// The error to throw if the current entry is malformed.
    var corruptionError: RecordingError { .damaged(path: path, offset: offset) }

    /// Returns the next entry's body; nil at the point of a crash. A crash leaves zeros, so a file that simply ends is truncated.
    mutating func next() throws(RecordingError) -> FieldReader? {
        offset = position
        let prefix = try read(RecordingFormat.prefixBytes)
        guard prefix.count == RecordingFormat.prefixBytes else { throw corruptionError }
        let word = UInt64(littleEndian: prefix.withUnsafeBytes { $0.loadUnaligned(as: UInt64.self) })
        let count = Int(word & 0xffff_ffff)
        if count == 0, !isClosed { return nil }
        guard count > 0, count <= RecordingFormat.maxBodyBytes else { throw corruptionError }
        let body = try read(count)
        guard body.count == count, body.withUnsafeBytes(RecordingFormat.checksum) == word >> 32 else {
            throw corruptionError
        }
        return FieldReader(body[...])
    }

    /// Returns fewer bytes only at the end of the file.
    private mutating func read(_ count: Int) throws(RecordingError) -> [UInt8] {
        var bytes: [UInt8] = []
        while bytes.count < count {
            if buffer.isEmpty {
                do throws(InputError) { buffer = try file.read(upTo: 1 << 16)[...] } catch {
                    throw .unreadable("\(error)")
                }
                if buffer.isEmpty { break }
            }
            let piece = buffer.prefix(count - bytes.count)
            bytes += piece
            buffer = buffer.dropFirst(piece.count)
        }
        position += bytes.count
        return bytes
    }
}
