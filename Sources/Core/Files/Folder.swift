import StarlingLibC

/// Creates directories at user-supplied paths.
package enum Folder {
    /// Creates a directory and any missing parents.
    ///
    /// - Parameter mode: the permissions of the directory itself, before the process's umask.
    package static func make(_ path: String, mode: UInt32 = 0o777) throws(FileError) {
        guard !isThere(path) else { return }
        var ends = path.indices.dropFirst().filter { path[$0] == "/" }
        ends.append(path.endIndex)
        for end in ends {
            let permissions = mode_t(end == path.endIndex ? mode : 0o777)
            guard mkdir(String(path[..<end]), permissions) == 0 || errno == EEXIST else { throw FileError(errno, path) }
        }
        guard isThere(path) else { throw FileError(ENOTDIR, path) }
    }

    /// Creates a directory with mode 700 for a node's data, and syncs it to disk. An existing one keeps its mode.
    package static func makePrivate(_ path: String) throws(FileError) {
        guard !isThere(path) else { return }
        var own: Substring = path[...]
        while own.count > 1, own.hasSuffix("/") || own.hasSuffix("/.") { own.removeLast() }
        try make(String(own), mode: 0o700)
        AtomicFile.syncFolder(AtomicFile.split(String(own)).folder)
    }

    /// Returns the names of a directory's entries; empty if it can't be read.
    package static func names(in path: String) -> [String] {
        guard let folder = opendir(path) else { return [] }
        defer { closedir(folder) }
        var names: [String] = []
        while let name = readdir(folder)?.pointer(to: \.d_name) {
            names.append(String(cString: UnsafeRawPointer(name).assumingMemoryBound(to: CChar.self)))
        }
        return names.filter { $0 != "." && $0 != ".." }
    }

    private static func isThere(_ path: String) -> Bool {
        var status = stat()
        return stat(path, &status) == 0 && status.st_mode & S_IFMT == S_IFDIR
    }
}
