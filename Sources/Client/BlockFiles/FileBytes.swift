import Files

/// A file that is read at any position.
struct FileBytes: Sendable {
    let path: String
    /// The size of the file in bytes.
    let size: Int
    private let reader: FileReader

    /// - Parameters:
    ///   - reader: the file, or what is packed or comes by a pipe; then the rest of it is copied to a temporary file.
    ///   - start: what was read already.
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

    /// The bytes from a position on: `count` of them, or fewer at the end of the file.
    func read(_ count: Int, at position: Int) throws(BlockFileError) -> [UInt8] {
        do throws(InputError) { return try reader.read(count, at: position) } catch { throw BlockFileError("\(error)") }
    }
}
