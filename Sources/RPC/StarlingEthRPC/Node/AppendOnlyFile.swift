import Files
import Foundation
import Synchronization

/// A file that is open for appending. It is closed when its last sync has released it.
final class AppendOnlyFile: Sendable {
    let descriptor: Int32
    private let path: String
    private let identity: (dev_t, ino_t)
    private let isEntrySynced: Atomic<Bool> = .init(false)

    /// Opens or creates the file.
    init(path: String) throws(FileError) {
        let descriptor: Int32 = open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0o600)
        guard descriptor >= 0 else { throw FileError(errno, path) }
        var status: stat = stat()
        fstat(descriptor, &status)
        self.descriptor = descriptor
        self.path = path
        identity = (status.st_dev, status.st_ino)
    }

    deinit { close(descriptor) }

    /// Whether the file still has its path: it wasn't deleted, renamed or replaced.
    var isAtPath: Bool {
        var status: stat = stat()
        return stat(path, &status) == 0 && (status.st_dev, status.st_ino) == identity
    }

    /// Appends all of `bytes`, or nothing, and returns the file's new size.
    func append(_ bytes: [UInt8]) throws(FileError) -> Int {
        let size: off_t = lseek(descriptor, 0, SEEK_END)
        guard DescriptorIO.writeFully(descriptor, bytes[...]) else {
            let error = FileError(errno, path)
            _ = ftruncate(descriptor, size)
            throw error
        }
        return Int(size) + bytes.count
    }

    /// Blocks until the content is on the disk, and the directory entry too.
    func sync() throws(FileError) {
        guard fsync(descriptor) == 0 else { throw FileError(errno, path) }
        if !isEntrySynced.exchange(true, ordering: .relaxed) { AtomicFile.syncEntry(of: path) }
    }
}
