import StarlingKeyValue

/// Converts RocksDB's error messages to `StorageError`.
enum RocksStatus {
    /// Classifies an error message, which is a status code followed by text from RocksDB or the operating system.
    static func error(_ text: String, _ path: String) -> StorageError {
        let unknown = "Column families not opened: "
        if let range = text.firstRange(of: unknown) { return .unknownColumn(String(text[range.upperBound...])) }
        if text.contains("lock file") || text.contains("lock hold by") { return .locked(path: path) }
        if text.contains("No space left on device") { return .diskFull(reason: sentence(text)) }
        // RocksDB recovers by itself after a full disk, but not after this.
        if text.contains("Disk quota exceeded") {
            return .failed(reason: "the disk quota is exceeded; free some space and restart (\(sentence(text)))")
        }
        for reason in ["Permission denied", "Read-only file system"] where text.contains(reason) {
            return .notWritable(path: path.isEmpty ? file(in: text) ?? "the datadir" : path, reason: reason)
        }
        if text.contains("No such file or directory"), let file = file(in: text) {
            return .damaged(reason: "\(file) is missing")
        }
        let isDamage =
            text.hasPrefix("Corruption") || text.contains("While pread") && text.contains("Input/output error")
        return isDamage ? .damaged(reason: sentence(text)) : .failed(reason: sentence(text))
    }

    /// Removes the status codes from a message such as `IO error: STATUS: While appending to file: PATH: STATUS`.
    private static func sentence(_ text: String) -> String {
        let codes = ["No space left on device", "Disk quota exceeded", "IO error", "Corruption", "Space limit reached"]
        let rest = text.split(separator: ": ").filter { !codes.contains(String($0)) }.joined(separator: " ").split(
            separator: "\n"
        ).joined(separator: "; ")
        return rest.isEmpty ? text : rest.prefix(1).lowercased() + rest.dropFirst()
    }

    /// Returns the first database file that an error message names. RocksDB reports a missing SST file with the legacy
    /// extension `.ldb`, which is corrected here.
    private static func file(in text: String) -> String? {
        let ends = [".sst", ".ldb", ".log"]
        return text.split(separator: ": ").lazy.map(String.init).first { part in
            part.contains("/") && (ends.contains(where: part.hasSuffix) || part.contains("/MANIFEST-"))
        }.map { $0.hasSuffix(".ldb") ? $0.dropLast(4) + ".sst" : $0 }
    }
}
