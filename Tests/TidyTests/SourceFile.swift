import Foundation

/// A Swift file as bytes, cut into lines. Tests run in debug builds, where a scan of bytes is a hundred times as fast as one of
/// `Character`s.
struct SourceFile: Sendable, CustomStringConvertible {
    struct Line: Sendable {
        let start: Int
        /// Where the text begins, after the indentation.
        let text: Int
        let end: Int
        /// Whether it is neither empty, nor a comment, nor inside a string of several lines.
        let isCode: Bool

        var indent: Int { text - start }
    }

    let path: String
    /// The module that the file belongs to: the folder below a layer of Sources, or below Tests or Examples.
    let module: String
    let lines: [Line]
    /// The types and their members, and what is declared beside them.
    private(set) var declarations: [Declaration] = []
    /// The contents, and a zero for C's functions.
    private let bytes: [UInt8]

    var description: String { path }

    init(path: String, bytes: [UInt8]) {
        self.path = path
        let folders = path.split(separator: "/")
        module = String(folders.count > 3 && folders[0] == "Sources" ? folders[2] : folders[1])
        self.bytes = bytes + [0]
        lines = Self.lines(of: self.bytes)
        declarations = Declaration.all(in: self)
    }

    init(_ text: String) { self.init(path: "Sources/Layer/Module/Text.swift", bytes: Array(text.utf8)) }

    private static func lines(of bytes: [UInt8]) -> [Line] {
        bytes.withUnsafeBufferPointer { buffer in
            guard let base = buffer.baseAddress else { return [] }
            var lines: [Line] = []
            var (start, isInString) = (0, false)
            while start < buffer.count - 1 {
                let next = memchr(base + start, 10, buffer.count - 1 - start)
                let end = next.map { UnsafeRawPointer($0) - UnsafeRawPointer(base) } ?? buffer.count - 1
                var text = start
                while text < end, base[text] == 32 { text += 1 }
                let isComment = base[text] == 47 && base[text + 1] == 47
                lines.append(Line(start: start, text: text, end: end, isCode: text < end && !isComment && !isInString))
                // A string of several lines begins at the end of a line, and ends at the beginning of one.
                if isInString {
                    isInString = !(base[text] == 34 && base[text + 1] == 34 && base[text + 2] == 34)
                } else if !isComment, end - text >= 3, base[end - 1] == 34, base[end - 2] == 34, base[end - 3] == 34 {
                    isInString = true
                }
                start = end + 1
            }
            return lines
        }
    }

    subscript(line: Int) -> String { text(lines[line].text, lines[line].end) }

    func text(_ start: Int, _ end: Int) -> String {
        bytes.withUnsafeBufferPointer {
            String(decoding: UnsafeBufferPointer(rebasing: $0[start..<end]), as: UTF8.self)
        }
    }

    /// Whether the text of a line begins with `word`.
    func begins(_ line: Int, with word: StaticString) -> Bool {
        withBytes { memcmp($0 + lines[line].text, word.utf8Start, min(word.utf8CodeUnitCount, bytes.count)) == 0 }
    }

    func first(_ line: Int) -> UInt8 { bytes[lines[line].text] }
    func last(_ line: Int) -> UInt8 { lines[line].end > 0 ? bytes[lines[line].end - 1] : 0 }

    func withBytes<Result>(_ body: (UnsafePointer<UInt8>) -> Result) -> Result {
        bytes.withUnsafeBufferPointer {
            guard let base = $0.baseAddress else { preconditionFailure("each file has a byte at its end") }
            return body(base)
        }
    }

    /// Whether a byte is part of a name.
    static func isWord(_ byte: UInt8) -> Bool {
        byte >= 97 && byte <= 122 || byte >= 65 && byte <= 90 || byte >= 48 && byte <= 57 || byte == 95 || byte >= 128
    }

    /// The lines of code that contain `word`, by index.
    func lines(with word: String) -> [Int] {
        withBytes { base in
            let start = UnsafeRawPointer(base).assumingMemoryBound(to: CChar.self)
            var found: [Int] = []
            var next = strstr(start, word)
            while let match = next {
                let line = self.line(at: UnsafePointer(match) - start)
                if lines[line].isCode { found.append(line) }
                next = lines[line].end < bytes.count - 1 ? strstr(start + lines[line].end, word) : nil
            }
            return found
        }
    }

    /// The line that has the byte at `offset`.
    private func line(at offset: Int) -> Int {
        var (low, high) = (0, lines.count)
        while high - low > 1 {
            let middle = (low + high) / 2
            if lines[middle].start <= offset { low = middle } else { high = middle }
        }
        return low
    }

    /// The modules that the file imports.
    var imports: [String] {
        lines(with: "import ").compactMap { line in
            let words = self[line].split(separator: " ")
            guard let at = words.firstIndex(of: "import"), at + 1 < words.count,
                words[..<at].allSatisfy({
                    ["public", "internal", "package", "private", "@testable"].contains($0) || $0.hasPrefix("@_")
                })
            else { return nil }
            // `import struct NIOCore.ByteBuffer` names a kind and a declaration.
            let kinds = ["struct", "class", "enum", "protocol", "func", "typealias", "var", "let", "actor"]
            let module = kinds.contains(String(words[at + 1])) ? words[at + 2] : words[at + 1]
            return String(module.split(separator: ".")[0])
        }
    }
}
