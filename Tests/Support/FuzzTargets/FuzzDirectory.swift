import StarlingTestIO

/// A temporary directory for readers that take a path. It is in memory if possible, because writers wait for the disk.
final class FuzzDirectory {
    private let directory = TemporaryDirectory(inMemory: true)

    func path(_ name: String) -> String { directory.path(name) }

    /// Returns the file's path.
    func write(_ bytes: [UInt8], as name: String) throws(BrokenProperty) -> String {
        try require((try? directory.write(name, bytes)) != nil, "can't write \(path(name))")
        return path(name)
    }

    func read(_ name: String) -> [UInt8]? { try? directory.read(name) }
}
