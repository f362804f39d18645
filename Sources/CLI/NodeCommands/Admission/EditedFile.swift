import Foundation
import StarlingFiles

/// Rewrites a text file that belongs to the operator.
enum EditedFile {
    private static let lock = NSLock()

    /// Runs one edit at a time, because the allowlists of nodes and accounts may share a file.
    static func exclusively<Value>(_ edit: () throws -> Value) rethrows -> Value { try lock.withLock(edit) }

    /// Replaces the file atomically if possible. A file that is a mount point, as in a container, or whose directory isn't
    /// writable, is overwritten in place.
    static func write(_ text: String, to path: String, mode: UInt32) throws {
        do throws(FileError) {
            try AtomicFile.write(text.utf8, to: path, mode: mode)
        } catch {
            guard case .failed = error else { throw error }
            try overwrite(path, with: Data(text.utf8))
        }
    }

    private static func overwrite(_ path: String, with content: Data) throws {
        let descriptor = open(path, O_WRONLY | O_CLOEXEC)
        guard descriptor >= 0 else { throw FileError(errno, path) }
        let file = FileHandle(fileDescriptor: descriptor, closeOnDealloc: true)
        let size = Int(try file.seekToEnd())
        func blankLines(_ count: Int) -> Data { Data(repeating: 0x0a, count: max(0, count)) }
        // Padding with blank lines keeps the file valid after each step. On a full disk, the first write fails before
        // any content has changed.
        try file.write(contentsOf: blankLines(content.count - size))
        try file.seek(toOffset: 0)
        try file.write(contentsOf: content + blankLines(size - content.count))
        try file.truncate(atOffset: UInt64(content.count))
        try file.synchronize()
    }
}
