/// The tokenizer behind ``JSONReader``. This file has the tokens of RFC 8259; `JSONScanner+JSON5.swift` adds those of JSON5.
struct JSONScanner {
    let text: [UInt8]
    let isJSON5: Bool
    /// The offset of the next byte.
    var offset: Int

    init(_ text: [UInt8], from offset: Int, isJSON5: Bool) {
        self.text = text
        self.offset = offset
        self.isJSON5 = isJSON5
    }

    func error(_ reason: JSONError.Reason) -> JSONError { JSONError(reason, at: offset) }

    func expected(_ what: String) -> JSONError { error(.expected(what)) }

    /// The next byte, or nil at the end of the text.
    var next: UInt8? { offset < text.count ? text[offset] : nil }

    /// Skips white space and, in JSON5, comments.
    @inline(__always)
    mutating func skipSpace() throws(JSONError) {
        while let byte = next, byte == 0x20 || byte == 0x0a || byte == 0x0d || byte == 0x09 { offset += 1 }
        if isJSON5 { try skipJSON5Space() }
    }

    /// Consumes `byte` if it is next, and returns whether it was.
    mutating func take(_ byte: UInt8) -> Bool {
        guard next == byte else { return false }
        offset += 1
        return true
    }

    /// Consumes `word` if it is next, and returns whether it was.
    mutating func take(word: String) -> Bool {
        guard text[offset...].starts(with: word.utf8) else { return false }
        offset += word.utf8.count
        return true
    }

    // MARK: Containers

    /// Advances to the next item of an array or object. Returns false after consuming the closing bracket.
    @inline(__always)
    mutating func advance(until bracket: UInt8, openedAt start: Int, isFirst: Bool) throws(JSONError) -> Bool {
        try skipSpace()
        if take(bracket) { return false }
        if isJSON5 { return try advanceInJSON5(until: bracket, openedAt: start, isFirst: isFirst) }
        guard isFirst || take(UInt8(ascii: ",")) else { throw expected("',' or '\(Unicode.Scalar(bracket))'") }
        return true
    }

    /// Reads an object's key and the colon after it.
    mutating func key() throws(JSONError) -> (key: String, offset: Int) {
        try skipSpace()
        let start: Int = offset
        if isJSON5 { return (try json5Key(), start) }
        guard next == UInt8(ascii: "\"") else { throw expected("a key in double quotes") }
        let key: String = try string()
        try skipSpace()
        guard take(UInt8(ascii: ":")) else { throw expected("':'") }
        return (key, start)
    }

    // MARK: Scalars

    /// Reads a string, a number, `true`, `false` or `null`.
    @inline(__always)
    mutating func scalar() throws(JSONError) -> JSON {
        if isJSON5 { return try json5Scalar() }
        switch next {
        case UInt8(ascii: "\""): return .string(try string())
        case UInt8(ascii: "t") where take(word: "true"): return .bool(true)
        case UInt8(ascii: "f") where take(word: "false"): return .bool(false)
        case UInt8(ascii: "n") where take(word: "null"): return .null
        default: return .number(try number())
        }
    }

    /// Reads the text of a number: `-? (0 | [1-9][0-9]*) (. [0-9]+)? ([eE] [+-]? [0-9]+)?`
    private mutating func number() throws(JSONError) -> String {
        let start: Int = offset
        let isNegative: Bool = take(UInt8(ascii: "-"))
        if !take(UInt8(ascii: "0")) { try digits(isNegative ? "a digit" : "a value") }
        if take(UInt8(ascii: ".")) { try digits("a digit") }
        if take(UInt8(ascii: "e")) || take(UInt8(ascii: "E")) {
            if !take(UInt8(ascii: "+")) { _ = take(UInt8(ascii: "-")) }
            try digits("a digit")
        }
        return String(decoding: text[start..<offset], as: UTF8.self)
    }

    private mutating func digits(_ what: String) throws(JSONError) {
        let start: Int = offset
        while let byte = next, (0x30...0x39).contains(byte) { offset += 1 }
        guard offset > start else { throw expected(what) }
    }

    /// Reads the string whose opening quote is next. Throws for invalid UTF-8, control characters and unpaired surrogates.
    private mutating func string() throws(JSONError) -> String {
        offset += 1
        var units: [UInt8] = []
        var runStart: Int = offset
        while let byte = next {
            switch byte {
            case UInt8(ascii: "\""):
                let run: ArraySlice<UInt8> = text[runStart..<offset]
                guard let string = String(validating: units.isEmpty ? run : units + run, as: UTF8.self) else {
                    throw expected("valid UTF-8")
                }
                guard Self.isStreamSafe(string) else { throw expected("at most 30 consecutive combining marks") }
                offset += 1
                return string
            case UInt8(ascii: "\\"):
                units.append(contentsOf: text[runStart..<offset])
                offset += 1
                units.append(contentsOf: try escape().utf8)
                runStart = offset
            case 0..<0x20: throw expected("a closing '\"'")
            default: skipUnescapedBytes()
            }
        }
        throw expected("a closing '\"'")
    }

    /// Whether a string has at most 30 consecutive combining marks, as in Unicode's Stream-Safe Text Format (UAX #15, section 13).
    ///
    /// Swift normalizes a string to compare or hash it, which takes quadratic time in the length of such a run.
    private static func isStreamSafe(_ string: String) -> Bool {
        // Both counts are O(1) for ASCII.
        guard string.utf8.count > 60, string.utf16.count != string.utf8.count else { return true }
        var run: Int = 0
        for scalar in string.unicodeScalars {
            switch scalar.value {
            case ..<0x300: run = 0
            // These Tibetan vowels have class 0, but decompose into two marks.
            case 0xf73, 0xf75, 0xf81: run += 2
            default: run = scalar.properties.canonicalCombiningClass == .notReordered ? 0 : run + 1
            }
            if run > 30 { return false }
        }
        return true
    }

    /// Skips to the next quote, backslash or control character. Most of the bytes of a request pass through this loop.
    private mutating func skipUnescapedBytes() {
        var end: Int = offset
        while end < text.count, text[end] >= 0x20, text[end] != UInt8(ascii: "\""), text[end] != UInt8(ascii: "\\") {
            end += 1
        }
        offset = end
    }

    /// Decodes the escape sequence after a backslash.
    mutating func escape() throws(JSONError) -> Unicode.Scalar {
        let scalar: Unicode.Scalar
        switch next {
        case UInt8(ascii: "\""), UInt8(ascii: "\\"), UInt8(ascii: "/"): scalar = Unicode.Scalar(text[offset])
        case UInt8(ascii: "b"): scalar = "\u{8}"
        case UInt8(ascii: "f"): scalar = "\u{c}"
        case UInt8(ascii: "n"): scalar = "\n"
        case UInt8(ascii: "r"): scalar = "\r"
        case UInt8(ascii: "t"): scalar = "\t"
        default: return try unicodeEscape()
        }
        offset += 1
        return scalar
    }

    /// Decodes `uXXXX`, or the surrogate pair `uXXXX\uXXXX`.
    private mutating func unicodeEscape() throws(JSONError) -> Unicode.Scalar {
        var units: [UInt16] = [try hexEscape("u", digits: 4)]
        if UTF16.isLeadSurrogate(units[0]) {
            guard take(UInt8(ascii: "\\")) else { throw expected("the low half of a surrogate pair") }
            units.append(try hexEscape("u", digits: 4))
        }
        guard let scalar = String(validating: units, as: UTF16.self)?.unicodeScalars.first else {
            throw expected("a valid Unicode character")
        }
        return scalar
    }

    /// Reads `letter` followed by exactly `count` hexadecimal digits.
    mutating func hexEscape(_ letter: Unicode.Scalar, digits count: Int) throws(JSONError) -> UInt16 {
        let digits: ArraySlice<UInt8> = text[offset...].dropFirst().prefix(count)
        // The integer initializer alone would accept a sign.
        guard next == UInt8(ascii: letter), digits.count == count, digits.allSatisfy({ $0 >= UInt8(ascii: "0") }),
            let unit = UInt16(String(decoding: digits, as: UTF8.self), radix: 16)
        else {
            guard isJSON5, next == UInt8(ascii: letter) else { throw expected("a valid escape sequence") }
            throw JSONError(.malformed("expected \(count) hexadecimal digits of a Unicode character"), at: offset + 1)
        }
        offset += 1 + count
        return unit
    }
}
