import StarlingLibC

/// A large file that is written incrementally under a temporary name ending in `.part`, and renamed when it is
/// complete. An unfinished file is removed when this object is released.
package final class OutputFile {
    private let path: String
    /// The temporary path; nil for a pipe or a device, which is written to directly.
    private let partialPath: String?
    private let descriptor: Int32
    private var isFinished = false

    /// Whether a path stands for the standard output.
    package static func isStandardOutput(_ path: String) -> Bool { ["-", "/dev/stdout"].contains(path) }

    /// - Parameter path: `-` for the standard output. It must not be an existing regular file.
    /// - Throws: `exists`, `diskFull` or `failed`.
    package convenience init(_ path: String) throws(FileError) {
        if Self.isStandardOutput(path) {
            try self.init(path, partialPath: nil, descriptor: fcntl(STDOUT_FILENO, F_DUPFD_CLOEXEC, 0))
        } else if AtomicFile.isSpecial(path) {
            try self.init(special: path)
        } else {
            guard access(path, F_OK) != 0 else { throw .exists(path: path) }
            let partialPath = "\(path).\(String(UInt32.random(in: 0 ... .max), radix: 36)).part"
            try self.init(path, partialPath: partialPath, mode: 0o644)
        }
    }

    /// Opens a pipe or a device.
    convenience init(special path: String) throws(FileError) {
        try self.init(path, partialPath: nil, descriptor: open(path, O_WRONLY | O_CLOEXEC))
    }

    /// Creates the file at `partialPath`. Errors name `path`.
    convenience init(_ path: String, partialPath: String, mode: UInt32) throws(FileError) {
        let descriptor = open(partialPath, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode_t(mode))
        try self.init(path, partialPath: partialPath, descriptor: descriptor)
    }

    private init(_ path: String, partialPath: String?, descriptor: Int32) throws(FileError) {
        guard descriptor >= 0 else { throw FileError(errno, path) }
        self.path = path
        self.partialPath = partialPath
        self.descriptor = descriptor
    }

    deinit {
        close(descriptor)
        if !isFinished, let partialPath { unlink(partialPath) }
    }

    /// Appends bytes.
    package func write(_ bytes: [UInt8]) throws(FileError) {
        let failure = OutputDescriptor(descriptor).write(bytes).error
        guard failure == 0 else { throw FileError(failure, path) }
    }

    /// Syncs the file to disk, and gives it its final name.
    ///
    /// - Parameter name: a different final name in the same directory; nil to use the original path.
    /// - Throws: `exists` if a file with that name exists by now, and the errors of `write`.
    package func finish(as name: String? = nil) throws(FileError) {
        try finish(at: name.map { AtomicFile.split(path).folder + $0 } ?? path, replacing: false)
    }

    /// Syncs the file, and moves it to `target`.
    func finish(at target: String, replacing: Bool) throws(FileError) {
        guard let partialPath else { return }
        guard fsync(descriptor) == 0 else { throw FileError(errno, path) }
        // Unlike `rename`, `link` fails if the target exists. Without hard links, there is a race between check and rename.
        if !replacing, link(partialPath, target) == 0 {
            unlink(partialPath)
        } else if !replacing, errno == EEXIST || access(target, F_OK) == 0 {
            throw .exists(path: target)
        } else if rename(partialPath, target) != 0 {
            throw FileError(errno, target)
        }
        isFinished = true
        AtomicFile.syncFolder(AtomicFile.split(target).folder)
    }
}
