/// Which files of a torrent to download, and how to treat existing ones.
public struct DownloadOptions: Sendable {
    /// The files to download; all if it is empty. Each entry is a file name, or the path of a file or a directory in the
    /// torrent, and may contain the wildcards `*`, `?` and `[a-z]`. An entry that matches nothing fails the download.
    public var files: [String]
    /// Whether to overwrite an existing file that differs from the torrent's, such as an edited or damaged one. Otherwise
    /// such a file fails the download. A file that is longer than the torrent's always does.
    public var overwrites: Bool

    /// Creates the options. The defaults download everything, and overwrite nothing.
    public init(files: [String] = [], overwrites: Bool = false) {
        self.files = files
        self.overwrites = overwrites
    }
}
