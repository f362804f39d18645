import StarlingBencode
import StarlingPrimitives

/// Parses and validates the files of an `info` dictionary.
enum FileList {
    private static let maxDepth: Int = 32
    /// The limit of common file systems.
    private static let maxComponentBytes: Int = 255
    /// It leaves room for the download directory within Linux's 4,096 bytes.
    private static let maxPathBytes: Int = 2048
    private static let maxLength: Int64 = Int64(Metainfo.maxPieces) * Int64(Metainfo.maxPieceLength)

    static func parse(_ info: Bencode, name: String, pieceLength: Int) throws(MetainfoError) -> [Metainfo.File] {
        guard let list = info["files"] else {
            return [Metainfo.File(path: name, length: try length(of: info, name), isPadding: false, offset: 0)]
        }
        guard info["length"] == nil, let entries = list.list else {
            throw MetainfoError("the torrent must have either a length or a list of files")
        }
        guard entries.count <= Metainfo.maxFiles else {
            throw MetainfoError("the torrent has \(entries.count) files; the limit is \(Metainfo.maxFiles)")
        }
        var (files, offset): ([Metainfo.File], UInt64) = ([], 0)
        for entry in entries {
            let isPadding: Bool = hasAttribute("p", entry)
            let parts: Bencode? = entry["path.utf-8"] ?? entry["path"] ?? (isPadding ? .list([Bencode(".pad")]) : nil)
            let path: String = try path(parts?.list ?? [], in: name)
            let length: UInt64 = try length(of: entry, path)
            // Otherwise a small torrent could make the client hash terabytes of zeros.
            guard !isPadding || length < pieceLength && files.last.map({ !$0.isPadding && $0.length > 0 }) == true
            else {
                throw MetainfoError("padding file \(quoted(path)) must follow content, and be shorter than a piece")
            }
            files.append(Metainfo.File(path: path, length: length, isPadding: isPadding, offset: offset))
            offset += length
        }
        try checkConflicts(files)
        return files
    }

    static func component(_ value: Bencode?) throws(MetainfoError) -> String {
        guard let text = value?.text else {
            throw MetainfoError("a file name in the torrent is missing or isn't UTF-8")
        }
        guard text.utf8.count <= maxComponentBytes else {
            throw MetainfoError(
                "file name \(quoted(text)) has \(text.utf8.count) bytes; the limit is \(maxComponentBytes)")
        }
        // Bytes are compared, because a combining mark after a slash would hide it from a search for characters.
        let hasSeparator: Bool = text.utf8.contains { $0 == 0 || $0 == UInt8(ascii: "/") || $0 == UInt8(ascii: "\\") }
        guard !hasSeparator, !["", ".", ".."].contains(text) else {
            throw MetainfoError("file name \(quoted(text)) is unsafe: it is empty, . or .., or has a slash or NUL")
        }
        return text
    }

    private static func path(_ parts: [Bencode], in name: String) throws(MetainfoError) -> String {
        guard (1...maxDepth).contains(parts.count) else {
            throw MetainfoError("a path in the torrent has \(parts.count) components; it must have 1 to \(maxDepth)")
        }
        var path: String = name
        for part in parts { path += "/" + (try component(part)) }
        guard path.utf8.count <= maxPathBytes else {
            throw MetainfoError("path \(quoted(path)) has \(path.utf8.count) bytes; the limit is \(maxPathBytes)")
        }
        return path
    }

    private static func hasAttribute(_ letter: Unicode.Scalar, _ entry: Bencode) -> Bool {
        entry["attr"]?.bytes?.contains(UInt8(ascii: letter)) ?? false
    }

    private static func length(of entry: Bencode, _ path: String) throws(MetainfoError) -> UInt64 {
        guard !hasAttribute("l", entry) else {
            throw MetainfoError("\(quoted(path)) is a symbolic link, which Starling doesn't create; use another client")
        }
        guard let length = entry["length"]?.integer, (0...maxLength).contains(length) else {
            throw MetainfoError("the length of \(quoted(path)) must be 0 to \(maxLength) bytes")
        }
        return UInt64(length)
    }

    /// With NUL as the separator, the files below a path are sorted directly after that path.
    private static func checkConflicts(_ files: [Metainfo.File]) throws(MetainfoError) {
        let keys: [(bytes: [UInt8], path: String)] = files.filter { !$0.isPadding }
            .map { ($0.path.utf8.map { $0 == UInt8(ascii: "/") ? 0 : $0 } + [0], $0.path) }
            .sorted { $0.bytes.lexicographicallyPrecedes($1.bytes) }
        for (first, second) in zip(keys, keys.dropFirst()) where second.bytes.starts(with: first.bytes) {
            let problem: String = first.bytes == second.bytes ? "occurs twice" : "is both a file and a directory"
            throw MetainfoError("path \(quoted(first.path)) \(problem) in the torrent")
        }
    }
}

/// Returns untrusted text for a message: shortened, escaped and in quotes.
func quoted(_ text: String) -> String {
    let start: String = String(String.UnicodeScalarView(text.unicodeScalars.prefix(100)))
    return "\"\(start.visible)\(start.utf8.count < text.utf8.count ? "..." : "")\""
}
