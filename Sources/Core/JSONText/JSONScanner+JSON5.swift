/// The tokens that JSON5 (spec.json5.org) adds. People write these files by hand, so errors quote the offending token.
extension JSONScanner {
    /// The next Unicode scalar as a character, or nil at the end of the text and before invalid UTF-8.
    private var nextCharacter: Character? {
        var bytes: ArraySlice<UInt8>.Iterator = text[offset...].makeIterator()
        var decoder: UTF8 = UTF8()
        guard case .scalarValue(let scalar) = decoder.decode(&bytes) else { return nil }
        return Character(scalar)
    }

    /// Consumes and returns the longest run of characters that match.
    private mutating func take(while matches: (Character) -> Bool) -> String {
        let start: Int = offset
        while let character = nextCharacter, matches(character) { offset += character.utf8.count }
        return String(decoding: text[start..<offset], as: UTF8.self)
    }

    /// Consumes and returns a run of letters, digits and the given punctuation.
    private mutating func word(allowing punctuation: String) -> String {
        take { $0.isLetter || $0.isNumber || punctuation.contains($0) }
    }

    mutating func skipJSON5Space() throws(JSONError) {
        while true {
            _ = take(while: \.isWhitespace)
            let start: Int = offset
            if take(word: "//") {
                _ = take { !$0.isNewline }
            } else if take(word: "/*") {
                while !take(word: "*/") {
                    guard next != nil else { throw JSONError(.malformed("unterminated comment; add */"), at: start) }
                    offset += 1
                }
            } else {
                return
            }
        }
    }

    /// Like `advance(until:openedAt:isFirst:)`, but allows a trailing comma.
    mutating func advanceInJSON5(until bracket: UInt8, openedAt start: Int, isFirst: Bool) throws(JSONError) -> Bool {
        guard isFirst || next == nil || take(UInt8(ascii: ",")) else {
            throw expected("a comma or \(Unicode.Scalar(bracket))")
        }
        try skipSpace()
        guard next != nil else { throw JSONError(.malformed("unclosed \(Unicode.Scalar(text[start]))"), at: start) }
        return !take(bracket)
    }

    /// Reads a quoted or unquoted key, and the colon after it.
    mutating func json5Key() throws(JSONError) -> String {
        let key: String
        switch nextCharacter {
        case "\"", "'": key = try json5String()
        case let first? where !first.isNumber && (first.isLetter || "_$".contains(first)): key = word(allowing: "_$")
        default: throw expected("a key")
        }
        try skipSpace()
        guard take(UInt8(ascii: ":")) else { throw expected("a colon after '\(key)'") }
        try skipSpace()
        return key
    }

    mutating func json5Scalar() throws(JSONError) -> JSON {
        let start: Int = offset
        switch nextCharacter {
        case "\"", "'": return .string(try json5String())
        case let first? where first.isNumber || "+-.".contains(first):
            let word: String = word(allowing: "+-.")
            guard let number = Self.json5Number(word) else {
                throw JSONError(.malformed("'\(word)' is not a number"), at: start)
            }
            return .number(number.description)
        case let first? where first.isLetter:
            switch word(allowing: "_-") {
            case "true": return .bool(true)
            case "false": return .bool(false)
            case "null": return .null
            case "Infinity": return .number(Double.infinity.description)
            case "NaN": return .number(Double.nan.description)
            case let word: throw JSONError(.malformed("'\(word)' is not a valid value; strings need quotes"), at: start)
            }
        default: throw expected("a value")
        }
    }

    private static func json5Number(_ word: String) -> Double? {
        let isNegative: Bool = word.hasPrefix("-")
        let magnitude: Double? =
            switch word.dropFirst(isNegative || word.hasPrefix("+") ? 1 : 0).lowercased() {
            case "infinity": .infinity
            case let hex where hex.hasPrefix("0x"): UInt64(hex.dropFirst(2), radix: 16).map { Double($0) }
            // `Double` accepts `.5` and `5.`, as JSON5 does. Its other spellings, such as `inf`, start with a letter.
            case let decimal where decimal.first?.isNumber == true || decimal.first == ".":
                Double(decimal.hasSuffix(".") ? decimal + "0" : decimal)
            default: nil
            }
        return magnitude.map { isNegative ? -$0 : $0 }
    }

    /// Reads the string whose opening quote, single or double, is next.
    private mutating func json5String() throws(JSONError) -> String {
        let start: Int = offset
        let quote: Character = Character(Unicode.Scalar(text[start]))
        offset += 1
        var string: String = ""
        while true {
            string += take { $0 != quote && $0 != "\\" && !$0.isNewline }
            if take(text[start]) { return string }
            guard take(UInt8(ascii: "\\")), let character = nextCharacter else {
                throw JSONError(.malformed("unterminated string; a \(quote) is missing"), at: start)
            }
            string += try json5Escape(startingWith: character)
        }
    }

    /// Decodes the escape sequence after a backslash.
    private mutating func json5Escape(startingWith character: Character) throws(JSONError) -> String {
        if "bfnrtu".contains(character) { return String(try escape()) }
        if character == "x" { return String(decoding: [try hexEscape("x", digits: 2)], as: UTF16.self) }
        if !take(word: "\r\n") { offset += character.utf8.count }
        switch character {
        case "v": return "\u{b}"
        case "0": return "\0"
        // An escaped line break continues the string on the next line.
        default: return character.isNewline ? "" : String(character)
        }
    }
}
