/// Reads TOML 1.0 (https://toml.io/en/v1.0.0), except for values that no option takes: dates, infinity, and lists or
/// tables in lists.
package struct TOMLReader {
    /// The maximum number of parts in a key, which bounds the nesting of tables.
    private static let maxDepth = 16

    private let text: [UInt8]
    private var position = 0
    private var line = 1
    private var section = 0
    private var names = TOMLNames()
    private var entries: [TOMLEntry] = []

    private init(_ text: [UInt8]) { self.text = text }

    /// - Parameter text: UTF-8 with LF at the end of each line.
    package static func read(_ text: [UInt8]) throws(TOMLError) -> [TOMLEntry] {
        if let control = text.firstIndex(where: { $0 < 0x20 && $0 != 0x09 && $0 != 0x0a || $0 == 0x7f }) {
            let line = 1 + text[..<control].count { $0 == 0x0a }
            throw TOMLError(line: line, problem: "unexpected control character; save the file as plain text")
        }
        var reader = TOMLReader(text)
        try reader.readAll()
        return reader.entries
    }

    private mutating func readAll() throws(TOMLError) {
        var table: [String] = []
        skipBlank()
        while position < text.count {
            if take("[") {
                table = try header()
                section += 1
            } else {
                try pair(in: table)
            }
            skipSpaces()
            skipComment()
            guard position == text.count || text[position] == UInt8(ascii: "\n") else {
                throw wrong("unexpected '\(word())'; write one key per line")
            }
            skipBlank()
        }
    }

    // MARK: Keys

    private mutating func header() throws(TOMLError) -> [String] {
        guard !take("[") else { throw wrong("arrays of tables aren't supported; use [name]") }
        let key = try key()
        guard take("]") else { throw wrong("the table [\(key.joined(separator: ".")) is missing its closing ]") }
        try names.addTable(key, line: line)
        return key
    }

    /// `key = value`.
    private mutating func pair(in table: [String]) throws(TOMLError) {
        let key = table + (try key())
        guard key.count <= Self.maxDepth else { throw wrong("tables are nested too deeply") }
        guard take("=") else { throw wrong("= is missing; use key = value") }
        let start = line
        try names.addValue(key, depth: table.count, section: section, line: start)
        skipSpaces()
        if take("{") {
            try inlineTable(key)
        } else {
            entries.append(TOMLEntry(key: key, value: try value(), line: start))
        }
    }

    private mutating func inlineTable(_ key: [String]) throws(TOMLError) {
        // A unique section number keeps keys outside the braces from extending the table.
        let outer = section
        section = -position
        defer { section = outer }
        skipSpaces()
        guard !take("}") else { return }
        repeat { try pair(in: key) } while takeSeparator()
        guard take("}") else { throw wrong("} is missing; an inline table must be on one line") }
    }

    private mutating func takeSeparator() -> Bool {
        skipSpaces()
        return take(",")
    }

    /// Reads a dotted key, and returns its parts.
    private mutating func key() throws(TOMLError) -> [String] {
        var parts: [String] = []
        repeat {
            skipSpaces()
            parts.append(try keyPart())
            skipSpaces()
        } while take(".")
        return parts
    }

    private mutating func keyPart() throws(TOMLError) -> String {
        if let quote = next, quote == UInt8(ascii: "\"") || quote == UInt8(ascii: "'") {
            guard !isNext([quote, quote, quote]) else { throw wrong("a key can't be a multi-line string") }
            return try string()
        }
        let start = position
        while let byte = next, Self.isOfName(byte) { position += 1 }
        guard position > start else {
            let found = word()
            throw wrong(
                found.isEmpty || found.hasPrefix("=")
                    ? "a key is missing" : "'\(found)' is not a valid key; put it in quotes")
        }
        return String(decoding: text[start..<position], as: UTF8.self)
    }

    private static func isOfName(_ byte: UInt8) -> Bool {
        switch byte {
        case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "A")...UInt8(ascii: "Z"),
            UInt8(ascii: "0")...UInt8(ascii: "9"), UInt8(ascii: "-"), UInt8(ascii: "_"):
            true
        default: false
        }
    }

    // MARK: Values

    private mutating func value() throws(TOMLError) -> TOMLValue {
        guard take("[") else { return try single() }
        let start = line
        var values: [TOMLValue] = []
        skipBlank()
        while !take("]") {
            guard position < text.count else {
                throw TOMLError(line: start, problem: "the list is missing its closing ]")
            }
            guard next != UInt8(ascii: "["), next != UInt8(ascii: "{") else {
                throw wrong("a list can't contain lists or tables")
            }
            values.append(try single())
            skipBlank()
            guard !take(",") else {
                skipBlank()
                continue
            }
            guard next == UInt8(ascii: "]") else {
                throw position == text.count
                    ? TOMLError(line: start, problem: "the list is missing its closing ]")
                    : wrong("a comma is missing in the list")
            }
        }
        return .list(values)
    }

    private mutating func single() throws(TOMLError) -> TOMLValue {
        if next == UInt8(ascii: "\"") || next == UInt8(ascii: "'") { return .text(try string()) }
        let word = word()
        guard !word.isEmpty else { throw wrong("a value is missing") }
        guard let value = TOMLValue(word: word) else {
            throw wrong("'\(word)' is not a valid value; strings need quotes")
        }
        position += word.utf8.count
        return value
    }

    // MARK: Text

    /// Reads a string: `"…"`, `'…'`, or a multi-line one in triple quotes.
    private mutating func string() throws(TOMLError) -> String {
        let (quote, start) = (text[position], line)
        let isLong = isNext([quote, quote, quote])
        position += isLong ? 3 : 1
        if isLong, next == UInt8(ascii: "\n") { advance() }
        var content: [UInt8] = []
        while let byte = next {
            switch byte {
            case quote:
                // Up to two quotes of the content may directly precede the closing three.
                let count = isLong ? min(5, text[position...].prefix { $0 == quote }.count) : 1
                position += count
                guard isLong, count < 3 else {
                    content += Array(repeating: quote, count: isLong ? count - 3 : 0)
                    guard let string = String(validating: content, as: UTF8.self) else {
                        throw TOMLError(line: start, problem: "the string isn't valid UTF-8")
                    }
                    return string
                }
                content += Array(repeating: quote, count: count)
            case UInt8(ascii: "\n") where !isLong:
                throw TOMLError(line: start, problem: "the string is missing its closing quote")
            case UInt8(ascii: "\\") where quote == UInt8(ascii: "\""):
                position += 1
                content += try escape(isLong: isLong)
            default:
                content.append(byte)
                advance()
            }
        }
        throw TOMLError(line: start, problem: "the string is missing its closing quote")
    }

    /// Reads the escape sequence after a backslash, and returns its bytes.
    private mutating func escape(isLong: Bool) throws(TOMLError) -> [UInt8] {
        let simple: [UInt8: UInt8] = [
            UInt8(ascii: "b"): 0x08, UInt8(ascii: "t"): 0x09, UInt8(ascii: "n"): 0x0a, UInt8(ascii: "f"): 0x0c,
            UInt8(ascii: "r"): 0x0d, UInt8(ascii: "\""): 0x22, UInt8(ascii: "\\"): 0x5c,
        ]
        guard let byte = next else { return [] }
        if let meaning = simple[byte] {
            position += 1
            return [meaning]
        }
        if byte == UInt8(ascii: "u") || byte == UInt8(ascii: "U") {
            let digits = text[(position + 1)...].prefix(byte == UInt8(ascii: "u") ? 4 : 8)
            let hex = String(decoding: digits, as: UTF8.self)
            let isWhole = digits.count == (byte == UInt8(ascii: "u") ? 4 : 8) && hex.allSatisfy(\.isHexDigit)
            if isWhole, let scalar = UInt32(hex, radix: 16).flatMap(Unicode.Scalar.init) {
                position += 1 + digits.count
                return Array(String(Character(scalar)).utf8)
            }
        }
        // In a multi-line string, a backslash at the end of a line skips the whitespace that follows.
        let rest = text[position...].drop { $0 == 0x20 || $0 == 0x09 }
        guard isLong, rest.first == UInt8(ascii: "\n") else {
            throw wrong("invalid escape sequence; write \\\\, or put the string in single quotes")
        }
        while let byte = next, [0x20, 0x09, 0x0a].contains(byte) { advance() }
        return []
    }

    // MARK: Bytes

    private var next: UInt8? { position < text.count ? text[position] : nil }

    private func isNext(_ bytes: [UInt8]) -> Bool { text[position...].starts(with: bytes) }

    /// Advances by one byte, and counts lines.
    private mutating func advance() {
        if text[position] == UInt8(ascii: "\n") { line += 1 }
        position += 1
    }

    private mutating func take(_ character: Unicode.Scalar) -> Bool {
        guard next == UInt8(ascii: character) else { return false }
        position += 1
        return true
    }

    private mutating func skipSpaces() { while next == 0x20 || next == 0x09 { position += 1 } }

    private mutating func skipComment() {
        guard next == UInt8(ascii: "#") else { return }
        while let byte = next, byte != UInt8(ascii: "\n") { position += 1 }
    }

    /// Skips white space, comments and line ends.
    private mutating func skipBlank() {
        while let byte = next, [0x20, 0x09, 0x0a, UInt8(ascii: "#")].contains(byte) {
            skipComment()
            if position < text.count { advance() }
        }
    }

    /// Returns the text up to the next whitespace, comma, closing bracket or comment, without consuming it.
    private func word() -> String {
        let end: Set<UInt8> = [0x20, 0x09, 0x0a, 0x2c, 0x5d, 0x7d, 0x23]
        return String(decoding: text[position...].prefix { !end.contains($0) }, as: UTF8.self)
    }

    private func wrong(_ problem: String) -> TOMLError { TOMLError(line: line, problem: problem) }
}

extension TOMLValue {
    /// Parses a Boolean or a number; nil for any other word.
    package init?(word: String) {
        let digits = word.replacing("_", with: "")
        let decimal = /[+-]?(0|[1-9](_?[0-9])*)(\.[0-9](_?[0-9])*)?([eE][+-]?[0-9](_?[0-9])*)?/
        let other = /0(x[0-9a-fA-F](_?[0-9a-fA-F])*|o[0-7](_?[0-7])*|b[01](_?[01])*)/
        switch word {
        case "true", "false": self = .boolean(word == "true")
        case _ where word.wholeMatch(of: decimal) != nil:
            self = .number(digits.hasPrefix("+") ? String(digits.dropFirst()) : digits)
        case _ where word.wholeMatch(of: other) != nil:
            let radix = ["x": 16, "o": 8, "b": 2][digits.dropFirst().prefix(1)] ?? 10
            guard let number = UInt64(digits.dropFirst(2), radix: radix) else { return nil }
            self = .number("\(number)")
        default: return nil
        }
    }
}
