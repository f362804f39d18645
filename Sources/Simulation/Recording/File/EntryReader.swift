import Files

/// Reads the entries of a record one after the other, from a file that may be packed, or a pipe.
struct EntryReader {
    private let path: String
    private var file: FileReader
    private var waiting: ArraySlice<UInt8> = []
    private var position = 0
    /// Where the last entry begins.
    private var offset = 0
    private var isClosed = false

    init(path: String) throws(RecordError) {
        self.path = path
        do throws(InputError) { file = try FileReader(path, .record) } catch { throw .unreadable("\(error)") }
        guard try read(RecordFormat.magic.count) == RecordFormat.magic else { throw .noRecord(path: path) }
        guard try read(1).contains(where: RecordFormat.readableVersions.contains) else {
            throw .otherFormat(path: path)
        }
        isClosed = try read(1) != [0]
    }

    /// The share of the file that was read; nil for a pipe.
    var progress: Double? { file.progress }

    /// The error for a last entry that makes no sense.
    var damage: RecordError { .damaged(path: path, offset: offset) }

    /// The body of the next entry; nil where the process has died. Zeros follow there, so a file that just ends was cut off.
    mutating func next() throws(RecordError) -> FieldReader? {
        offset = position
        let prefix = try read(RecordFormat.prefixBytes)
        guard prefix.count == RecordFormat.prefixBytes else { throw damage }
        let word = UInt64(littleEndian: prefix.withUnsafeBytes { $0.loadUnaligned(as: UInt64.self) })
        let count = Int(word & 0xffff_ffff)
        if count == 0, !isClosed { return nil }
        guard count > 0, count <= RecordFormat.maxBodyBytes else { throw damage }
        let body = try read(count)
        guard body.count == count, body.withUnsafeBytes(RecordFormat.checksum) == word >> 32 else { throw damage }
        return FieldReader(body[...])
    }

    /// Fewer bytes only at the end of the file.
    private mutating func read(_ count: Int) throws(RecordError) -> [UInt8] {
        var bytes: [UInt8] = []
        while bytes.count < count {
            if waiting.isEmpty {
                do throws(InputError) { waiting = try file.read(upTo: 1 << 16)[...] } catch {
                    throw .unreadable("\(error)")
                }
                if waiting.isEmpty { break }
            }
            let piece = waiting.prefix(count - bytes.count)
            bytes += piece
            waiting = waiting.dropFirst(piece.count)
        }
        position += bytes.count
        return bytes
    }
}
