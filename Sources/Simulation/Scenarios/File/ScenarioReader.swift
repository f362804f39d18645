import Foundation

/// Reads a JSON5 document (spec.json5.org). Its errors have line and column, unlike those of Foundation's decoder.
struct ScenarioReader {
    static let maxDepth = 32

    private let text: [Character]
    private let file: String
    private var offset = 0
    /// The line of each value by its path, such as `faults[2].at`.
    private var lines: [String: Int] = [:]
    /// The line at an earlier offset.
    private var counted = (offset: 0, line: 1)

    /// - Parameter file: the name of the document in errors.
    static func read(_ document: [UInt8], file: String) throws(ScenarioError) -> (
        value: ScenarioValue, lines: [String: Int]
    ) {
        guard let text = String(validating: document, as: UTF8.self) else {
            throw ScenarioError("\(file) isn't valid UTF-8; save the scenario file as UTF-8")
        }
        var reader = ScenarioReader(text: Array(text.drop { $0 == "\u{feff}" }), file: file)
        try reader.skipSpace()
        let value = try reader.value("", depth: 0)
        try reader.skipSpace()
        guard reader.offset == reader.text.count else {
            throw reader.error("unexpected text after the end of the document")
        }
        return (value, reader.lines)
    }

    private init(text: [Character], file: String) {
        self.text = text
        self.file = file
    }

    private func error(_ what: String, at place: Int? = nil) -> ScenarioError {
        let before = text[..<min(place ?? offset, text.count)]
        let line = before.count { $0.isNewline } + 1
        let column = before.count - (before.lastIndex { $0.isNewline } ?? -1)
        return ScenarioError("\(file), line \(line), column \(column): \(what)")
    }

    /// The text at the current offset, for error messages.
    private var found: String {
        guard let next else { return "found the end of the file" }
        return next.isNewline ? "found the end of the line" : "found '\(next)'"
    }

    private var next: Character? { offset < text.count ? text[offset] : nil }

    private func follows(_ word: String) -> Bool { text[offset...].starts(with: word) }

    /// Skips white space and comments.
    private mutating func skipSpace() throws(ScenarioError) {
        while let character = next {
            if character.isWhitespace {
                offset += 1
            } else if follows("//") {
                offset = text[offset...].firstIndex { $0.isNewline } ?? text.count
            } else if follows("/*") {
                let start = offset
                offset += 2
                while offset < text.count, !follows("*/") { offset += 1 }
                guard offset < text.count else { throw error("unterminated comment; add */", at: start) }
                offset += 2
            } else {
                return
            }
        }
    }

    private mutating func value(_ path: String, depth: Int) throws(ScenarioError) -> ScenarioValue {
        guard depth < Self.maxDepth else { throw error("brackets are nested too deeply") }
        counted = (offset, counted.line + text[counted.offset..<offset].count(where: \.isNewline))
        if depth <= 3 { lines[path] = counted.line }
        switch next {
        case "{": return try object(path, depth: depth)
        case "[": return try list(path, depth: depth)
        case "\"", "'": return .string(try string())
        case let character? where character.isNumber || "+-.".contains(character): return .number(try number())
        case let character? where character.isLetter: return try word()
        default: throw error("expected a value; \(found)")
        }
    }

    private mutating func object(_ path: String, depth: Int) throws(ScenarioError) -> ScenarioValue {
        let start = offset
        offset += 1
        var members: [String: ScenarioValue] = [:]
        while true {
            try skipSpace()
            if next == "}" {
                offset += 1
                return .object(members)
            }
            guard next != nil else { throw error("unclosed {", at: start) }
            let place = offset
            let name = try name()
            guard members[name] == nil else { throw error("duplicate key '\(name)'", at: place) }
            try skipSpace()
            guard next == ":" else { throw error("expected a colon after '\(name)'; \(found)") }
            offset += 1
            try skipSpace()
            members[name] = try value((path.isEmpty ? "" : path + ".") + name.prefix(32), depth: depth + 1)
            try expectCommaOr("}", opened: start)
        }
    }

    private mutating func list(_ path: String, depth: Int) throws(ScenarioError) -> ScenarioValue {
        let start = offset
        offset += 1
        var elements: [ScenarioValue] = []
        while true {
            try skipSpace()
            if next == "]" {
                offset += 1
                return .list(elements)
            }
            guard next != nil else { throw error("unclosed [", at: start) }
            elements.append(try value("\(path)[\(elements.count)]", depth: depth + 1))
            try expectCommaOr("]", opened: start)
        }
    }

    /// Consumes a comma, or stops before the end of the object or list.
    private mutating func expectCommaOr(_ end: Character, opened: Int) throws(ScenarioError) {
        try skipSpace()
        if next == "," {
            offset += 1
        } else if next == nil {
            throw error("unclosed \(text[opened])", at: opened)
        } else if next != end {
            throw error("expected a comma or \(end); \(found)")
        }
    }

    private mutating func name() throws(ScenarioError) -> String {
        if next == "\"" || next == "'" { return try string() }
        let start = offset
        while let character = next, character.isLetter || character.isNumber || "_$".contains(character) { offset += 1 }
        guard offset > start, !text[start].isNumber else { throw error("expected a key; \(found)", at: start) }
        return String(text[start..<offset])
    }

    private mutating func word() throws(ScenarioError) -> ScenarioValue {
        let start = offset
        while let character = next, character.isLetter || character.isNumber || "_-".contains(character) { offset += 1 }
        let word = String(text[start..<offset])
        switch word {
        case "true": return .bool(true)
        case "false": return .bool(false)
        case "null": return .null
        case "Infinity": return .number(.infinity)
        case "NaN": return .number(.nan)
        default: throw error("'\(word)' is not a valid value; strings need quotes", at: start)
        }
    }

    private mutating func number() throws(ScenarioError) -> Double {
        let start = offset
        while let character = next, character.isLetter || character.isNumber || "+-.".contains(character) {
            offset += 1
        }
        let word = String(text[start..<offset])
        let isNegative = word.hasPrefix("-")
        let digits = word.hasPrefix("+") || isNegative ? String(word.dropFirst()) : word
        let value: Double?
        switch digits.lowercased() {
        case "infinity": value = .infinity
        case let hex where hex.hasPrefix("0x"): value = UInt64(hex.dropFirst(2), radix: 16).map { Double($0) }
        // `.5` and `5.` are numbers in JSON5. Everything else that Double accepts, such as `inf`, begins with a letter.
        case let plain where plain.first.map { $0.isNumber || $0 == "." } ?? false:
            value = Double(plain.hasSuffix(".") ? plain + "0" : plain)
        default: value = nil
        }
        guard let value else { throw error("'\(word)' is not a number", at: start) }
        return isNegative ? -value : value
    }

    private mutating func string() throws(ScenarioError) -> String {
        let start = offset
        let quote = text[offset]
        offset += 1
        var string = ""
        while let character = next, !character.isNewline {
            offset += 1
            if character == quote { return string }
            string += character == "\\" ? try escaped() : String(character)
        }
        throw error("unterminated string; a \(quote) is missing", at: start)
    }

    private mutating func escaped() throws(ScenarioError) -> String {
        guard let character = next else { return "" }
        offset += 1
        switch character {
        case "n": return "\n"
        case "t": return "\t"
        case "r": return "\r"
        case "b": return "\u{8}"
        case "f": return "\u{c}"
        case "v": return "\u{b}"
        case "0": return "\0"
        case "x": return try scalar(digits: 2)
        case "u": return try scalar(digits: 4)
        // An escaped line break continues the string on the next line.
        case let end where end.isNewline: return ""
        default: return String(character)
        }
    }

    /// Decodes a hexadecimal escape, or two `\u` escapes that form a surrogate pair.
    private mutating func scalar(digits: Int) throws(ScenarioError) -> String {
        var units: [UInt16] = [try codeUnit(digits: digits)]
        if UTF16.isLeadSurrogate(units[0]), follows("\\u") {
            offset += 2
            units.append(try codeUnit(digits: 4))
        }
        guard let string = String(validating: units, as: UTF16.self) else { throw error("unpaired surrogate") }
        return string
    }

    private mutating func codeUnit(digits: Int) throws(ScenarioError) -> UInt16 {
        let end: Int = offset + digits
        guard end <= text.count, let unit = UInt16(String(text[offset..<end]), radix: 16) else {
            throw error("expected \(digits) hexadecimal digits of a Unicode character")
        }
        offset = end
        return unit
    }
}
