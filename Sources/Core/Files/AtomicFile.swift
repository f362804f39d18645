import StarlingLibC

/// Writes small files atomically: completely or not at all, even after a full disk, a power failure or a crash.
package enum AtomicFile {
    /// Writes a temporary file in the same directory, syncs it to disk, and renames it. After an error nothing has
    /// changed.
    ///
    /// If `replacing` is true, a symbolic link is followed, and a pipe or device is written to directly.
    ///
    /// - Parameters:
    ///   - mode: the permissions of the file, before the process's umask.
    ///   - replacing: whether an existing file is replaced; if false, that case throws `exists`.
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
        let target = replacing ? resolved(path) : path
        let (folder, name) = split(target)
        let temporary = "\(folder).\(name).\(String(UInt64.random(in: 0 ... .max), radix: 36)).tmp"
        let file =
            replacing && isSpecial(target)
            ? try OutputFile(special: target) : try OutputFile(path, partialPath: temporary, mode: mode)
        try content(file.write)
        try file.finish(at: target, replacing: replacing)
    }

    /// Syncs a file's content and directory entry to disk, so that they survive a power failure.
    package static func sync(_ path: String) throws(FileError) {
        let descriptor = open(path, O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else { throw FileError(errno, path) }
        let failure = fsync(descriptor) == 0 ? 0 : errno
        close(descriptor)
        guard failure == 0 else { throw FileError(failure, path) }
        syncEntry(of: path)
    }

    /// Syncs the directory that contains a file.
    package static func syncEntry(of path: String) { syncFolder(split(resolved(path)).folder) }

    /// Syncs a directory, to make its entries durable. Errors are ignored, because not every file system supports it.
    static func syncFolder(_ folder: String) {
        let descriptor = open(folder.isEmpty ? "." : folder, O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else { return }
        fsync(descriptor)
        close(descriptor)
    }

    /// Returns a symbolic link's target; the path itself if it isn't a link, or if the link is dangling.
    private static func resolved(_ path: String) -> String {
        var status = stat()
        // Resolve only if the file itself is a link, because the real path of its directory may not be UTF-8.
        guard lstat(path, &status) == 0, status.st_mode & S_IFMT == S_IFLNK, let real = realpath(path, nil) else {
            return path
        }
        defer { free(real) }
        return String(validatingCString: real) ?? path
    }

    /// Whether the path exists and isn't a regular file, such as a pipe, a device or a directory.
    static func isSpecial(_ path: String) -> Bool {
        var status = stat()
        return stat(path, &status) == 0 && status.st_mode & S_IFMT != S_IFREG
    }

    /// Splits a path into its directory, with the trailing slash, and its file name. The directory is empty for a bare
    /// name.
    static func split(_ path: String) -> (folder: String, name: String) {
        guard let slash = path.lastIndex(of: "/") else { return ("", path) }
        return (String(path[...slash]), String(path[path.index(after: slash)...]))
    }
}
