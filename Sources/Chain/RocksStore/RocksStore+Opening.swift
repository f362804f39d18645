import CRocksDB
import StarlingFiles
public import StarlingKeyValue
import StarlingLibC

// File system checks and cleanup around opening a database.
extension RocksStore {
    /// Creates the directory and its parents if they don't exist.
    static func makeFolders(_ path: String) throws(StorageError) {
        guard !path.isEmpty else { throw .failed(reason: "the path of the database is empty") }
        var ends = path.indices.dropFirst().filter { path[$0] == "/" }
        ends.append(path.endIndex)
        for end in ends where mkdir(String(path[..<end]), 0o755) != 0 && errno != EEXIST {
            if errno == ENOSPC || errno == EDQUOT {
                throw .diskFull(reason: "the directory \(path[..<end]) can't be created")
            }
            let reason = String(cString: strerror(errno))
            throw .failed(reason: "the directory \(path[..<end]) could not be created: \(reason)")
        }
    }

    /// Whether the directory contains a database, or remnants of one.
    package static func isPresent(at path: String) -> Bool {
        Folder.names(in: path).contains { $0 == "CURRENT" || $0.hasSuffix(".sst") || $0.hasSuffix(".log") }
    }

    /// Returns the table names of the database in a directory, without opening it; nil if there is no database.
    ///
    /// - Throws: `damaged` or `failed`.
    public static func tables(in path: String) throws(StorageError) -> [String]? {
        try checkFiles(in: path)
        guard Folder.names(in: path).contains("CURRENT") else { return nil }
        let options = rocksdb_options_create()
        defer { rocksdb_options_destroy(options) }
        var count = 0
        let names = try checked(path) { rocksdb_list_column_families(options, path, &count, $0) }
        guard let names else { return nil }
        defer { rocksdb_list_column_families_destroy(names, count) }
        // The column family `default` stores only the batch number.
        return (0..<count).compactMap { names[$0].map { String(cString: $0) } }.filter { $0 != "default" }
    }

    /// Throws if there are data files but no file CURRENT. RocksDB would create a new database among them.
    static func checkFiles(in path: String) throws(StorageError) {
        let names = Folder.names(in: path)
        guard !names.contains("CURRENT"), names.contains(where: { $0.hasSuffix(".sst") || $0.hasSuffix(".log") }) else {
            return
        }
        throw .damaged(reason: "\(path)/CURRENT is missing")
    }

    /// The extension of SST files that are being written for ingestion (`SortedFile`).
    static let loadingEnd = ".loading"

    /// Removes the `SortedFile`s that a killed process left behind, and RocksDB's temporary OPTIONS files. Older
    /// versions can't write their options (see `InfoLog`), but try on every open, and leave such a file each time.
    static func removeTemporaryFiles(in path: String) {
        for name in Folder.names(in: path)
        where name.hasPrefix("OPTIONS-") && name.hasSuffix(".dbtmp") || name.hasSuffix(loadingEnd) {
            unlink(path + "/" + name)
        }
    }
}
