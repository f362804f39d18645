import StarlingLibC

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
    package convenience init(_ path: String) throws(FileError) {
        try FileError.checkName(path)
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

    /// Waits for the disk, and gives the file its name.
    ///
    /// - Parameter name: a name in the same folder that is known only now; nil for the one of the path.
    /// - Throws: `exists` if there is such a file by now; and as `write`.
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
