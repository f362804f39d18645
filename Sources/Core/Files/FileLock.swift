import StarlingLibC

/// An exclusive advisory lock on a file, held until this object is released or the process exits.
package final class FileLock: Sendable {
    private let file: OpenFile

    /// Creates the file if necessary, and locks it. Returns nil if it is already locked.
    package init?(_ path: String) throws(FileError) {
        let descriptor: Int32 = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0o644)
        guard descriptor >= 0 else { throw FileError(errno, path) }
        file = OpenFile(descriptor)
        guard flock(descriptor, LOCK_EX | LOCK_NB) != 0 else { return }
        guard errno == EWOULDBLOCK else { throw FileError(errno, path) }
        return nil
    }

    /// Replaces the beginning of the file, and returns once that is durable.
    package func overwrite(with bytes: [UInt8], path: String) throws(FileError) {
        guard pwrite(file.number, bytes, bytes.count, 0) == bytes.count, fsync(file.number) == 0 else {
            throw FileError(errno, path)
        }
    }
}
