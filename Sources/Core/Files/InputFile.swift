/// Reads small user-supplied files, which may be pipes. Text must be UTF-8, and may have a byte-order mark and any line
/// endings.
package enum InputFile {
    private static let byteOrderMark: [UInt8] = [0xef, 0xbb, 0xbf]
    private static let lineFeed: UInt8 = .init(ascii: "\n")
    private static let carriageReturn: UInt8 = .init(ascii: "\r")

    /// The content of a file.
    package static func bytes(_ path: String, _ kind: InputKind) throws(InputError) -> [UInt8] {
        var reader = try FileReader(path, kind)
        return try reader.readAll()
    }

    /// The content of a text file: valid UTF-8, without a byte-order mark, and with LF at the end of each line.
    package static func textBytes(_ path: String, _ kind: InputKind) throws(InputError) -> [UInt8] {
        let bytes = try plainLines(path, kind)
        guard String(validating: bytes, as: UTF8.self) == nil else { return bytes }
        let validLines = bytes.split(separator: lineFeed, omittingEmptySubsequences: false)
            .prefix { String(validating: $0, as: UTF8.self) != nil }
        throw InputError(kind, path, "is not UTF-8 in line \(validLines.count + 1); save it as UTF-8")
    }

    /// As `textBytes`, but returns a string.
    package static func text(_ path: String, _ kind: InputKind) throws(InputError) -> String {
        String(decoding: try textBytes(path, kind), as: UTF8.self)
    }

    /// The first line of a password file. It needn't be UTF-8, because keys are derived from its bytes.
    package static func password(_ path: String) throws(InputError) -> [UInt8] {
        Array(try plainLines(path, .password).prefix { $0 != lineFeed })
    }

    private static func plainLines(_ path: String, _ kind: InputKind) throws(InputError) -> [UInt8] {
        var reader = try FileReader(path, kind)
        var bytes = try reader.readAll { start throws(InputError) in
            // A zero byte is valid UTF-8, but only binary data and UTF-16 have one.
            guard !start.contains(0) else { throw .notText(kind, path) }
            // Stop early if it can't be a JSON object. The JSON parser then reports the error with its position.
            let first = start.first { $0 > UInt8(ascii: " ") && !byteOrderMark.contains($0) }
            return !kind.isJSON || first == nil || first == UInt8(ascii: "{")
        }
        if bytes.starts(with: byteOrderMark) { bytes.removeFirst(byteOrderMark.count) }
        guard bytes.contains(carriageReturn) else { return bytes }
        var previous: UInt8 = 0
        return bytes.compactMap { byte in
            defer { previous = byte }
            if byte == carriageReturn { return lineFeed }
            return byte == lineFeed && previous == carriageReturn ? nil : byte
        }
    }
}
