import CRocksDB
package import KeyValue
import StarlingLibC

// Large changes of a whole database that are made completely or not at all, whatever ends the process meanwhile.
//
// They are made in a copy beside it, `PATH.migration-new`, which shares its files with the database. When the copy is complete and synced,
// the two directories are exchanged atomically. On file systems that can't do that, the database is `PATH.migration-old` for a moment.
// `finishReplacing` puts in order what a killed process has left.
extension RocksStore {
    /// Changes a copy of a database, and puts it in the place of the database.
    ///
    /// A folder that is a file system of its own can't be replaced. There the database itself is changed.
    ///
    /// - Parameters:
    ///   - columns: the tables that `change` uses. The copy gets those that the database lacks.
    ///   - dropped: tables that the result doesn't have.
    ///   - change: returns whether all is done. If not, or if it throws, the next call begins anew; so what it has done by then must do no
    ///     harm.
    /// - Returns: what `change` has returned.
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

    /// Completes a replacement that a process has begun and not finished, or removes what it has left. Call it before a database is
    /// opened.
    ///
    /// - Throws: `locked` if the process is still at it.
    package static func finishReplacing(path: String) throws(StorageError) {
        let path = resolved(path)
        // Earlier releases used these names, which users also give to backups. So they are never deleted.
        if !exists(path), exists(path + ".old"), exists(path + ".new") { try rename(path + ".new", to: path) }
        let (new, old) = (path + newEnd, path + oldEnd)
        guard exists(new) || exists(old) else { return }
        let lock = try FolderLock(parent(of: path), for: path)
        defer { lock.release() }
        // The database only leaves its place when the copy is complete.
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

    /// The folder that a path with symbolic links stands for. It needn't exist.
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

    /// Removes a folder with all that is in it, if there is one.
    private static func remove(_ folder: String) {
        for name in files(in: folder) where unlink("\(folder)/\(name)") != 0 { remove("\(folder)/\(name)") }
        rmdir(folder)
    }
}

/// Keeps other processes from replacing a database meanwhile. The system releases it at the end of the process.
private struct FolderLock {
    private let descriptor: Int32

    /// - Parameters:
    ///   - folder: the folder in which the database is.
    ///   - path: the database.
    /// - Throws: `locked` if another process has it.
    init(_ folder: String, for path: String) throws(StorageError) {
        descriptor = open(folder, O_RDONLY | O_CLOEXEC)
        // Some file systems can't lock folders. There RocksDB's own lock has to do.
        guard descriptor >= 0, flock(descriptor, LOCK_EX | LOCK_NB) != 0, errno == EWOULDBLOCK else { return }
        close(descriptor)
        throw .locked(path: path)
    }

    func release() { if descriptor >= 0 { close(descriptor) } }

    /// Makes the names in a folder durable, where the file system can do it.
    static func sync(_ folder: String) {
        let descriptor = open(folder, O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else { return }
        fsync(descriptor)
        close(descriptor)
    }
}
