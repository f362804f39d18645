import CRocksDB
import StarlingFiles
package import StarlingKeyValue
import StarlingLibC

// Crash-safe migrations of a whole database: they are applied completely or not at all.
//
// A migration runs in a hard-linked copy, `PATH.migration-new`. When the copy is complete and synced, the two
// directories are exchanged atomically. If the file system can't do that, the original is briefly renamed to
// `PATH.migration-old`. `finishReplacing` cleans up after a killed process.
extension RocksStore {
    /// Migrates a copy of a database, and then replaces the database with it.
    ///
    /// A directory that is a mount point can't be replaced, so its database is migrated in place.
    ///
    /// - Parameters:
    ///   - columns: the tables that `change` uses. Missing ones are created in the copy.
    ///   - dropped: the tables to delete afterwards.
    ///   - change: returns whether it has finished. If it hasn't, or if it throws, the next call starts over, so its
    ///     partial work must be harmless.
    /// - Returns: the result of `change`.
    package static func replace(
        path: String, columns: [Column], dropping dropped: [Column] = [], options: RocksOptions = RocksOptions(),
        _ change: (RocksStore) throws(StorageError) -> Bool
    ) throws(StorageError) -> Bool {
        let path = resolved(path)
        let lock = try FolderLock(parent(of: path), for: path)
        defer { lock.release() }
        let copy = path + newEnd
        remove(copy)
        func changeAll(at path: String) throws(StorageError) -> Bool {
            let store = try open(path: path, columns: columns, options: options)
            defer { store.close() }
            guard try change(store) else { return false }
            for column in dropped { try store.drop(column) }
            return true
        }
        guard device(of: path) == device(of: parent(of: path)) else { return try changeAll(at: path) }
        defer { remove(copy) }
        try copyDatabase(path, to: copy, options)
        guard try changeAll(at: copy) else { return false }
        try exchange(copy, path)
        return true
    }

    /// Completes or rolls back an interrupted `replace`. Call it before opening a database.
    ///
    /// - Throws: `locked` if another process is still migrating the database.
    package static func finishReplacing(path: String) throws(StorageError) {
        let path = resolved(path)
        // Earlier releases used these names, which users also give to backups. So they are never deleted.
        if !exists(path), exists(path + ".old"), exists(path + ".new") { try rename(path + ".new", to: path) }
        let (new, old) = (path + newEnd, path + oldEnd)
        guard exists(new) || exists(old) else { return }
        let lock = try FolderLock(parent(of: path), for: path)
        defer { lock.release() }
        // The original is renamed only after the copy is complete.
        if !exists(path), exists(old) { try rename(exists(new) ? new : old, to: path) }
        guard exists(path) else { return }
        FolderLock.sync(parent(of: path))
        remove(new)
        remove(old)
    }

    private static let newEnd: String = ".migration-new"
    private static let oldEnd: String = ".migration-old"

    private static func copyDatabase(_ path: String, to copy: String, _ options: RocksOptions) throws(StorageError) {
        guard let tables = try tables(in: path) else { throw .damaged(reason: "\(path) has no database") }
        let store = try open(path: path, columns: tables.map { Column($0) }, options: options)
        defer { store.close() }
        try store.checkpoint(path: copy)
    }

    func drop(_ column: Column) throws(StorageError) {
        try enter()
        defer { gate.leave() }
        try Self.checked(path) { rocksdb_drop_column_family(database, handle(column), $0) }
    }

    private static func exchange(_ copy: String, _ path: String) throws(StorageError) {
        if exchange_paths(copy, path) != 0 {
            try rename(path, to: path + oldEnd)
            do throws(StorageError) { try rename(copy, to: path) } catch {
                try rename(path + oldEnd, to: path)
                throw error
            }
        }
        FolderLock.sync(parent(of: path))
        remove(path + oldEnd)
    }

    private static func rename(_ path: String, to other: String) throws(StorageError) {
        #if canImport(Glibc)
            let status = Glibc.rename(path, other)
        #else
            let status = Darwin.rename(path, other)
        #endif
        guard status == 0 else {
            throw .failed(reason: "\(path) can't be renamed to \(other): \(String(cString: strerror(errno)))")
        }
    }

    private static func exists(_ path: String) -> Bool { access(path, F_OK) == 0 }

    private static func device(of path: String) -> dev_t? {
        var status = stat()
        return stat(path, &status) == 0 ? status.st_dev : nil
    }

    /// Follows the symbolic links at the end of a path. The target needn't exist.
    private static func resolved(_ path: String, links: Int = 16) -> String {
        var path = path
        while path.count > 1, path.hasSuffix("/") { path.removeLast() }
        var target = [CChar](repeating: 0, count: Int(PATH_MAX))
        let count = readlink(path, &target, target.count)
        guard count > 0, links > 0 else { return path }
        let next = String(decoding: target.prefix(count).map { UInt8(bitPattern: $0) }, as: UTF8.self)
        return resolved(next.hasPrefix("/") ? next : "\(parent(of: path))/\(next)", links: links - 1)
    }

    private static func parent(of path: String) -> String {
        guard let slash = path.lastIndex(of: "/") else { return "." }
        return slash == path.startIndex ? "/" : String(path[..<slash])
    }

    /// Removes a directory recursively, if it exists.
    private static func remove(_ folder: String) {
        for name in Folder.names(in: folder) where unlink("\(folder)/\(name)") != 0 { remove("\(folder)/\(name)") }
        rmdir(folder)
    }
}

/// A lock that keeps other processes from replacing a database. The operating system releases it on exit.
private struct FolderLock {
    private let descriptor: Int32

    /// - Parameters:
    ///   - folder: the database's parent directory.
    ///   - path: the database's path, for the error.
    /// - Throws: `locked` if another process holds the lock.
    init(_ folder: String, for path: String) throws(StorageError) {
        descriptor = open(folder, O_RDONLY | O_CLOEXEC)
        // Some file systems can't lock directories. Then only RocksDB's own lock protects the database.
        guard descriptor >= 0, flock(descriptor, LOCK_EX | LOCK_NB) != 0, errno == EWOULDBLOCK else { return }
        close(descriptor)
        throw .locked(path: path)
    }

    func release() { if descriptor >= 0 { close(descriptor) } }

    /// Makes a directory's entries durable, if the file system supports that.
    static func sync(_ folder: String) {
        let descriptor = open(folder, O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else { return }
        fsync(descriptor)
        close(descriptor)
    }
}
