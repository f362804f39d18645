import StarlingFiles

/// A file with random access.
struct FileBytes: Sendable {
    let path: String
    /// The size of the file in bytes.
    let size: Int
    private let reader: FileReader

    /// - Parameters:
    ///   - reader: the open file. Compressed or piped input is first copied to a temporary file.
    ///   - start: the bytes that were already read from `reader`.
    init(_ path: String, _ reader: FileReader, after start: [UInt8]) throws(BlockFileError) {
        self.path = path
        do throws(InputError) {
            var reader = reader
            if reader.plainSize == nil { reader = try reader.copied(after: start) }
            self.reader = reader
        } catch {
            throw BlockFileError("\(error)")
        }
        size = self.reader.plainSize ?? 0
    }

    /// Reads `count` bytes at a position, or fewer at the end of the file.
    func read(_ count: Int, at position: Int) throws(BlockFileError) -> [UInt8] {
        do throws(InputError) { return try reader.read(count, at: position) } catch { throw BlockFileError("\(error)") }
    }
}
