import StarlingLibC

/// An exclusive advisory lock on a file, held until this object is released or the process exits.
package final class FileLock: Sendable {
    private let file: OpenFile

    /// Locks a file. Returns nil if it is already locked.
    ///
    /// - Parameter isWritable: whether to create the file if necessary, and to allow `overwrite`.
    package init?(_ path: String, isWritable: Bool = true) throws(FileError) {
        let descriptor: Int32 = open(path, (isWritable ? O_RDWR | O_CREAT : O_RDONLY) | O_CLOEXEC, 0o644)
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
