#if canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#else
    import Darwin
#endif

/// A large file that is written piece by piece, and gets its name when it is complete. Until then it has another one, which ends in
/// `.part`; if it isn't finished, it is removed with this object.
package final class OutputFile {
    private let path: String
    /// Where the bytes go; nil for a pipe or a device, which is written to directly.
    private let partialPath: String?
    private let descriptor: Int32
    private var isFinished = false

    /// Whether a path stands for the standard output.
    package static func isStandardOutput(_ path: String) -> Bool { ["-", "/dev/stdout"].contains(path) }

    /// - Parameter path: `-` for the standard output. A file must not exist.
    /// - Throws: `exists`, `diskFull` or `failed`.
    package init(_ path: String) throws(FileError) {
        try FileError.checkName(path)
        self.path = path
        if Self.isStandardOutput(path) {
            partialPath = nil
            descriptor = fcntl(STDOUT_FILENO, F_DUPFD_CLOEXEC, 0)
        } else if AtomicFile.isSpecial(path) {
            partialPath = nil
            descriptor = open(path, O_WRONLY | O_CLOEXEC)
        } else {
            guard access(path, F_OK) != 0 else { throw .exists(path: path) }
            let partialPath = "\(path).\(String(UInt32.random(in: 0 ... .max), radix: 36)).part"
            self.partialPath = partialPath
            descriptor = open(partialPath, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o644)
        }
        guard descriptor >= 0 else { throw FileError(errno, path) }
    }

    deinit {
        if descriptor >= 0 { close(descriptor) }
        if !isFinished, let partialPath { unlink(partialPath) }
    }

    /// Appends bytes.
    package func write(_ bytes: [UInt8]) throws(FileError) {
        let failure = OutputDescriptor(descriptor).write(bytes).error
        guard failure == 0 else { throw FileError(failure, path) }
    }

    /// Waits for the disk, and gives the file its name.
    ///
    /// - Parameter name: a name in the same folder that is known only now; nil for the one of the path.
    /// - Throws: `exists` if there is such a file by now; and as `write`.
    package func finish(as name: String? = nil) throws(FileError) {
        guard let partialPath else { return }
        guard fsync(descriptor) == 0 else { throw FileError(errno, path) }
        let folder = AtomicFile.split(path).folder
        try AtomicFile.moveToNew(partialPath, name.map { folder + $0 } ?? path)
        isFinished = true
        AtomicFile.syncFolder(folder)
    }
}
