import Files
import Foundation

/// Appends to a file, and keeps it open between appends. If the file is deleted or replaced, the next append opens the path again.
struct AppendOnlyFile: ~Copyable {
    private let path: String
    private var descriptor: Int32?

    init(path: String) { self.path = path }

    deinit { if let descriptor { Foundation.close(descriptor) } }

    /// Appends all of `bytes`, or nothing, and returns the file's new size.
    mutating func append(_ bytes: [UInt8]) throws(FileError) -> Int {
        let (descriptor, size): (Int32, off_t) = try opened()
        guard DescriptorIO.writeFully(descriptor, bytes[...]) else {
            let error = FileError(errno, path)
            _ = ftruncate(descriptor, size)
            throw error
        }
        return Int(size) + bytes.count
    }

    /// Closes the file until the next append.
    mutating func close() {
        if let descriptor { Foundation.close(descriptor) }
        descriptor = nil
    }

    private mutating func opened() throws(FileError) -> (descriptor: Int32, size: off_t) {
        var status: stat = stat()
        if let descriptor, fstat(descriptor, &status) == 0, status.st_nlink > 0 { return (descriptor, status.st_size) }
        close()
        let new: Int32 = open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0o600)
        guard new >= 0 else { throw FileError(errno, path) }
        descriptor = new
        return (new, lseek(new, 0, SEEK_END))
    }
}
