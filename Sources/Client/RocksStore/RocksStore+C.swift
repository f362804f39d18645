import CRocksDB
import KeyValue
import StarlingLibC

extension RocksStore {
    typealias ErrorText = UnsafeMutablePointer<UnsafeMutablePointer<CChar>?>

    /// Calls a function of RocksDB and throws the error text that it returns, after freeing it.
    @discardableResult
    static func checked<R>(_ path: String = "", _ call: (ErrorText) -> R) throws(StorageError) -> R {
        var text: UnsafeMutablePointer<CChar>?
        let result = call(&text)
        guard let text else { return result }
        defer { rocksdb_free(text) }
        throw error(String(cString: text), path)
    }

    /// Translates RocksDB's error text: a status code, then a message of RocksDB or the system.
    static func error(_ text: String, _ path: String) -> StorageError {
        let unknown = "Column families not opened: "
        if let range = text.firstRange(of: unknown) { return .unknownColumn(String(text[range.upperBound...])) }
        if text.contains("lock file") || text.contains("lock hold by") { return .locked(path: path) }
        if text.contains("No space left on device") { return .diskFull(reason: sentence(text)) }
        // RocksDB goes on by itself after a full disk, but not after this.
        if text.contains("Disk quota exceeded") {
            return .failed(reason: "the disk quota is exceeded; free some space and restart (\(sentence(text)))")
        }
        for reason in ["Permission denied", "Read-only file system"] where text.contains(reason) {
            return .notWritable(path: path.isEmpty ? file(in: text) ?? "the datadir" : path, reason: reason)
        }
        if text.contains("No such file or directory"), let file = file(in: text) {
            return .damaged(reason: "\(file) is missing")
        }
        return text.hasPrefix("Corruption") ? .damaged(reason: sentence(text)) : .failed(reason: sentence(text))
    }

    /// Shortens `IO error: STATUS: While appending to file: PATH: STATUS`.
    private static func sentence(_ text: String) -> String {
        let codes = ["No space left on device", "Disk quota exceeded", "IO error", "Corruption", "Space limit reached"]
        let rest = text.split(separator: ": ").filter { !codes.contains(String($0)) }.joined(separator: " ")
        return rest.isEmpty ? text : rest.prefix(1).lowercased() + rest.dropFirst()
    }

    /// The first file of the database that an error text names. For a missing table, RocksDB gives the name of an old
    /// version, which ends in `.ldb`.
    private static func file(in text: String) -> String? {
        let ends = [".sst", ".ldb", ".log"]
        return text.split(separator: ": ").lazy.map(String.init).first { part in
            part.contains("/") && (ends.contains(where: part.hasSuffix) || part.contains("/MANIFEST-"))
        }.map { $0.hasSuffix(".ldb") ? $0.dropLast(4) + ".sst" : $0 }
    }

    /// Calls `body` with the texts as C strings, which are valid during the call only.
    static func withCStrings<R>(_ texts: [String], _ body: ([UnsafePointer<CChar>?]) -> R) -> R {
        let copies = texts.map { strdup($0) }
        defer { for copy in copies { free(copy) } }
        return body(copies.map { UnsafePointer($0) })
    }
}

extension [UInt8] {
    func withChars<R>(_ body: (UnsafePointer<CChar>?) -> R) -> R { self[...].withChars(body) }
}

extension ArraySlice<UInt8> {
    func withChars<R>(_ body: (UnsafePointer<CChar>?) -> R) -> R {
        withUnsafeBytes { body($0.assumingMemoryBound(to: CChar.self).baseAddress) }
    }
}
