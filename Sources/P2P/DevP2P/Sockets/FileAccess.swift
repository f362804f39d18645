package import StarlingKeyValue
import Synchronization

/// Random access to files, for the jobs of a `SocketProtocol`. The simulator keeps them in memory.
///
/// The methods that change files take a `path` relative to a `root`, which is empty or ends with a slash. They follow
/// symbolic links in `root`, but none in `path`.
package protocol FileAccess: Sendable {
    /// Returns the bytes in the range; fewer if the file ends earlier, and none if it doesn't exist.
    func read(_ path: String, at offset: UInt64, count: Int) throws(StorageError) -> [UInt8]

    /// Throws if something other than a regular file, or a link to one, is at the path.
    func status(of path: String, below root: String) throws(StorageError) -> FileStatus

    /// Returns the sorted names in a directory; none if it doesn't exist.
    func list(_ directory: String) throws(StorageError) -> [String]

    /// Writes bytes, and creates the file and its directories if needed. A gap before `offset` reads as zeros. The bytes
    /// survive a kill of the process, but a power failure only after `sync`.
    func write(_ bytes: ArraySlice<UInt8>, to path: String, below root: String, at offset: UInt64) throws(StorageError)

    func sync(_ path: String) throws(StorageError)

    /// Syncs files, if possible without a disk flush for each.
    func sync(all paths: [String]) throws(StorageError)

    /// Removes a file or an empty directory, if it exists.
    func remove(_ path: String, below root: String) throws(StorageError)
}

extension FileAccess {
    package func sync(all paths: [String]) throws(StorageError) { for path in paths { try sync(path) } }
}

/// The metadata of a file, which may be missing.
package struct FileStatus: Hashable, Sendable {
    package var length: UInt64
    /// A digest of the inode number, size and timestamps, which changes with the file; nil if the file doesn't exist.
    package var revision: UInt64?
    /// The first symbolic link on the path, relative to the root.
    package var link: String?

    package init(length: UInt64 = 0, revision: UInt64? = nil, link: String? = nil) {
        self.length = length
        self.revision = revision
        self.link = link
    }
}

/// Files in memory, for simulations.
package final class MemoryFiles: FileAccess {
    private let files: Mutex<[String: (bytes: [UInt8], revision: UInt64)]>
    private let writeCount: Atomic<UInt64> = Atomic(0)

    package init(_ files: [String: [UInt8]] = [:]) { self.files = Mutex(files.mapValues { ($0, 0) }) }

    package subscript(path: String) -> [UInt8]? { files.withLock { $0[path]?.bytes } }

    package func read(_ path: String, at offset: UInt64, count: Int) -> [UInt8] {
        files.withLock { Array(($0[path]?.bytes ?? []).dropFirst(Int(offset)).prefix(count)) }
    }

    package func status(of path: String, below root: String) -> FileStatus {
        let file = files.withLock { $0[root + path] }
        return FileStatus(length: UInt64(file?.bytes.count ?? 0), revision: file?.revision)
    }

    package func list(_ directory: String) -> [String] {
        let prefix = directory + "/"
        let paths = files.withLock { $0.keys.filter { $0.hasPrefix(prefix) } }
        return Set(paths.map { String($0.dropFirst(prefix.count).prefix { $0 != "/" }) }).sorted()
    }

    package func write(_ bytes: ArraySlice<UInt8>, to path: String, below root: String, at offset: UInt64) {
        let revision = writeCount.add(1, ordering: .relaxed).newValue
        files.withLock { files in
            var file = files.removeValue(forKey: root + path)?.bytes ?? []
            let range = Int(offset)..<Int(offset) + bytes.count
            file += [UInt8](repeating: 0, count: max(0, range.upperBound - file.count))
            file.replaceSubrange(range, with: bytes)
            files[root + path] = (file, revision)
        }
    }

    package func sync(_ path: String) {}

    package func remove(_ path: String, below root: String) { files.withLock { $0[root + path] = nil } }
}
