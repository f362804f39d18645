import StarlingLibC

/// Creates directories at user-supplied paths.
package enum Folder {
    /// Creates a directory and any missing parents.
    ///
    /// - Throws: also `failed` if the path isn't UTF-8, because the directory would get a different name.
    package static func make(_ path: String) throws(FileError) {
        try FileError.checkName(path)
        guard !isThere(path) else { return }
        var ends = path.indices.dropFirst().filter { path[$0] == "/" }
        ends.append(path.endIndex)
        for end in ends where mkdir(String(path[..<end]), 0o777) != 0 && errno != EEXIST {
            throw FileError(errno, path)
        }
        guard isThere(path) else { throw FileError(ENOTDIR, path) }
    }

    private static func isThere(_ path: String) -> Bool {
        var status = stat()
        return stat(path, &status) == 0 && status.st_mode & S_IFMT == S_IFDIR
    }
}
