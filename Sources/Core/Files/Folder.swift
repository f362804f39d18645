import StarlingLibC

/// Folders that users name.
package enum Folder {
    /// Creates a folder and its parents where they are absent.
    ///
    /// - Throws: `failed` also for a name that isn't UTF-8: the folder would get another one.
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
