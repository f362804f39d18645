import StarlingLibC

/// Small files that are written completely or not at all, whatever happens meanwhile: a full disk, a power failure, the
/// end of the process.
package enum AtomicFile {
    /// Writes a temporary file in the same folder, syncs it to disk, and renames it. After an error nothing has
    /// changed.
    ///
    /// A symbolic link is followed. A path that is no regular file (a pipe, a device) is written to directly.
    ///
    /// - Parameters:
    ///   - mode: the permissions of the file, before the process's umask.
    ///   - replacing: whether an existing file is replaced; if false, it is the error `exists`.
    /// - Throws: `exists`, `diskFull` or `failed`.
    package static func write(
        _ bytes: some Collection<UInt8>, to path: String, mode: UInt32 = 0o644, replacing: Bool = true
    ) throws(FileError) {
        try write(to: path, mode: mode, replacing: replacing) { (append: Append) throws(FileError) in
            try append(Array(bytes))
        }
    }

    /// Appends bytes to the file that is being written.
    package typealias Append = ([UInt8]) throws(FileError) -> Void

    /// Like `write(_:to:mode:replacing:)`, for content that is produced in chunks.
    package static func write(
        to path: String, mode: UInt32 = 0o644, replacing: Bool = true, content: (Append) throws(FileError) -> Void
    ) throws(FileError) {
        try FileError.checkName(path)
        let target = replacing ? resolved(path) : path
        let (folder, name) = split(target)
        let temporary = "\(folder).\(name).\(String(UInt64.random(in: 0 ... .max), radix: 36)).tmp"
        let file =
            replacing && isSpecial(target)
            ? try OutputFile(special: target) : try OutputFile(path, partialPath: temporary, mode: mode)
        try content(file.write)
        try file.finish(at: target, replacing: replacing)
    }

    /// Waits until what was appended to a file, and its name, are on the disk: from then on a power cut doesn't lose it.
    package static func sync(_ path: String) throws(FileError) {
        let descriptor = open(path, O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else { throw FileError(errno, path) }
        let failure = fsync(descriptor) == 0 ? 0 : errno
        close(descriptor)
        guard failure == 0 else { throw FileError(failure, path) }
        syncFolder(split(resolved(path)).folder)
    }

    /// Syncing the folder makes the name durable. Not every file system can do it; the file is complete in any case.
    static func syncFolder(_ folder: String) {
        let descriptor = open(folder.isEmpty ? "." : folder, O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else { return }
        fsync(descriptor)
        close(descriptor)
    }

    /// The file that a symbolic link leads to; the path itself if it is none, or leads nowhere.
    private static func resolved(_ path: String) -> String {
        var status = stat()
        // The folder keeps the name by which it was given: its real one may not be UTF-8.
        guard lstat(path, &status) == 0, status.st_mode & S_IFMT == S_IFLNK, let real = realpath(path, nil) else {
            return path
        }
        defer { free(real) }
        return String(validatingCString: real) ?? path
    }

    /// Whether there is something else than a file at the path: a pipe, a device, a folder.
    static func isSpecial(_ path: String) -> Bool {
        var status = stat()
        return stat(path, &status) == 0 && status.st_mode & S_IFMT != S_IFREG
    }

    /// The folder with its slash (empty for the working folder), and the name in it.
    static func split(_ path: String) -> (folder: String, name: String) {
        guard let slash = path.lastIndex(of: "/") else { return ("", path) }
        return (String(path[...slash]), String(path[path.index(after: slash)...]))
    }
}
