/// Reads small user-supplied files. It accepts compressed files, pipes, UTF-8 and UTF-16 with or without a byte-order
/// mark, and any line endings.
package enum InputFile {
    /// The content of a file, decompressed.
    package static func bytes(_ path: String, _ kind: InputKind) throws(InputError) -> [UInt8] {
        var reader = try FileReader(path, kind)
        return try reader.readAll()
    }

    /// The content of a text file: its bytes in UTF-8, without a byte-order mark, and with LF at the end of each line.
    ///
    /// Invalid UTF-8 is kept unchanged, because it may occur only in a comment.
    package static func textBytes(_ path: String, _ kind: InputKind) throws(InputError) -> [UInt8] {
        var reader = try FileReader(path, kind)
        let bytes = try reader.readAll { start throws(InputError) in
            guard let encoding = TextEncoding(of: start) else { throw .notText(kind, path) }
            // Stop early if it can't be a JSON object. The JSON parser then reports the error with its position.
            return !kind.isJSON || encoding != .bytes || TextEncoding.mayBeObject(start)
        }
        guard let text = TextEncoding(of: bytes)?.decoded(bytes) else { throw .notText(kind, path) }
        return text
    }

    /// The content of a text file; bytes that aren't UTF-8 are replaced.
    package static func text(_ path: String, _ kind: InputKind) throws(InputError) -> String {
        String(decoding: try textBytes(path, kind), as: UTF8.self)
    }
}

/// The supported text encodings. Windows editors call UTF-16 "Unicode", and PowerShell 5 writes it by default.
enum TextEncoding: Hashable, Sendable {
    /// UTF-8, or a legacy encoding that is compatible with ASCII.
    case bytes
    case utf16(isBigEndian: Bool)

    /// The number of leading bytes that are examined to tell text from binary data.
    private static let sampleBytes = 4 << 10

    /// Detects the encoding from the byte-order mark, or from the zero bytes of UTF-16; nil for binary data.
    init?(of content: [UInt8]) {
        let (first, second) = (content.first ?? 1, content.dropFirst().first ?? 1)
        switch (first, second) {
        case (0xff, 0xfe), (1..., 0): self = .utf16(isBigEndian: false)
        case (0xfe, 0xff), (0, 1...): self = .utf16(isBigEndian: true)
        default:
            // Text may contain the control characters 9 to 13 (whitespace) and 26 to 31, which include DOS's
            // end-of-file mark Ctrl-Z.
            let isBinary = content.prefix(Self.sampleBytes).contains { $0 < 9 || (14..<26).contains($0) }
            guard !isBinary else { return nil }
            self = .bytes
        }
        // Binary data can begin like UTF-16, but soon has an unpaired surrogate.
        if case .utf16(let isBigEndian) = self {
            let units: [UInt16] = Self.units(content.prefix(Self.sampleBytes), isBigEndian: isBigEndian)
            let isPaired: Bool = zip(units, units.dropFirst()).allSatisfy {
                UTF16.isLeadSurrogate($0) == UTF16.isTrailSurrogate($1)
            }
            guard isPaired else { return nil }
        }
    }

    /// The UTF-16 code units of a file's prefix, without an odd last byte.
    private static func units(_ prefix: ArraySlice<UInt8>, isBigEndian: Bool) -> [UInt16] {
        stride(from: 0, to: prefix.count - 1, by: 2).map { index in
            let (first, second) = (UInt16(prefix[index]), UInt16(prefix[index + 1]))
            return isBigEndian ? first << 8 | second : second << 8 | first
        }
    }

    /// Whether the first character is a brace, after white space and a byte-order mark.
    static func mayBeObject(_ start: [UInt8]) -> Bool {
        start.first { ![0xef, 0xbb, 0xbf, 0x20, 0x09, 0x0a, 0x0d].contains($0) }.map { $0 == UInt8(ascii: "{") } ?? true
    }

    /// The text in UTF-8 with LF as its line ends, without a byte-order mark; nil if it isn't valid UTF-16.
    func decoded(_ content: [UInt8]) -> [UInt8]? {
        switch self {
        case .bytes:
            return Self.withPlainLines(
                content.starts(with: [0xef, 0xbb, 0xbf]) ? Array(content.dropFirst(3)) : content)
        case .utf16(let isBigEndian):
            guard content.count.isMultiple(of: 2) else { return nil }
            let units: [UInt16] = Self.units(content[...], isBigEndian: isBigEndian)
            let text = String(validating: units.first == 0xfeff ? units.dropFirst() : units[...], as: UTF16.self)
            return text.map { Self.withPlainLines(Array($0.utf8)) }
        }
    }

    /// Replaces CR LF, and a single CR, by LF.
    private static func withPlainLines(_ text: [UInt8]) -> [UInt8] {
        let (lineFeed, carriageReturn) = (UInt8(ascii: "\n"), UInt8(ascii: "\r"))
        guard text.contains(carriageReturn) else { return text }
        var plain: [UInt8] = []
        plain.reserveCapacity(text.count)
        var previous: UInt8 = 0
        for byte in text {
            if byte == carriageReturn {
                plain.append(lineFeed)
            } else if byte != lineFeed || previous != carriageReturn {
                plain.append(byte)
            }
            previous = byte
        }
        return plain
    }
}
