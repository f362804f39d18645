import StarlingLibC

/// The descriptor of an open file, closed with this object.
final class OpenFile: Sendable {
    let number: Int32
    /// The size of a regular file; nil for anything else, and if the reported size is zero, as in `/proc`.
    let size: Int?

    /// Opens a file for reading.
    convenience init(_ path: String, _ kind: InputKind) throws(InputError) {
        // The standard input may be a socket, which has no path to open.
        let number =
            ["-", "/dev/stdin"].contains(path)
            ? fcntl(STDIN_FILENO, F_DUPFD_CLOEXEC, 0) : open(path, O_RDONLY | O_CLOEXEC)
        guard number >= 0 else { throw InputError(kind, path, number: errno) }
        self.init(number)
        var status = stat()
        guard fstat(number, &status) == 0, status.st_mode & S_IFMT != S_IFDIR else {
            throw InputError(kind, path, number: EISDIR)
        }
    }

    /// - Parameter number: an open descriptor, which belongs to this object from now on.
    init(_ number: Int32) {
        self.number = number
        var status = stat()
        let isRegular = fstat(number, &status) == 0 && status.st_mode & S_IFMT == S_IFREG && status.st_size > 0
        size = isRegular ? Int(status.st_size) : nil
    }

    deinit { close(number) }

    /// The position at which the next bytes are read.
    var position: Int { max(0, Int(lseek(number, 0, SEEK_CUR))) }
}
