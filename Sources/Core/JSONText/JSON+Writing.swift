extension JSON {
    /// The value as UTF-8 text without white space.
    ///
    /// - Complexity: O(size).
    public var encoded: [UInt8] {
        var bytes: [UInt8] = []
        write(to: &bytes)
        return bytes
    }

    /// Appends the value's text.
    public func write(to bytes: inout [UInt8]) { write(to: &bytes, asciiOnly: false) }

    /// Appends the value's text. With `asciiOnly`, quotes, backslashes and everything but printable ASCII become `\uXXXX`.
    package func write(to bytes: inout [UInt8], asciiOnly: Bool) {
        switch self {
        case .null: bytes.append(contentsOf: "null".utf8)
        case .bool(let flag): bytes.append(contentsOf: (flag ? "true" : "false").utf8)
        case .number(let text): bytes.append(contentsOf: text.utf8)
        case .string(let text): Self.write(text, to: &bytes, asciiOnly: asciiOnly)
        case .array(let elements):
            bytes.append(UInt8(ascii: "["))
            for (index, element) in elements.enumerated() {
                if index > 0 { bytes.append(UInt8(ascii: ",")) }
                element.write(to: &bytes, asciiOnly: asciiOnly)
            }
            bytes.append(UInt8(ascii: "]"))
        case .object(let members):
            bytes.append(UInt8(ascii: "{"))
            for (index, member) in members.enumerated() {
                if index > 0 { bytes.append(UInt8(ascii: ",")) }
                Self.write(member.name, to: &bytes, asciiOnly: asciiOnly)
                bytes.append(UInt8(ascii: ":"))
                member.value.write(to: &bytes, asciiOnly: asciiOnly)
            }
            bytes.append(UInt8(ascii: "}"))
        }
    }

    private static func write(_ text: String, to bytes: inout [UInt8], asciiOnly: Bool) {
        bytes.append(UInt8(ascii: "\""))
        defer { bytes.append(UInt8(ascii: "\"")) }
        if asciiOnly { return writeASCII(text, to: &bytes) }
        var text: String = text
        let isPlain: Bool = text.withUTF8 {
            $0.allSatisfy { $0 >= 0x20 && $0 != UInt8(ascii: "\"") && $0 != UInt8(ascii: "\\") }
        }
        guard !isPlain else { return text.withUTF8 { bytes.append(contentsOf: $0) } }
        for unit in text.utf8 {
            switch unit {
            case UInt8(ascii: "\""), UInt8(ascii: "\\"): bytes.append(contentsOf: [UInt8(ascii: "\\"), unit])
            case 0x0a: bytes.append(contentsOf: "\\n".utf8)
            case 0x0d: bytes.append(contentsOf: "\\r".utf8)
            case 0x09: bytes.append(contentsOf: "\\t".utf8)
            case 0..<0x20: writeEscape(UInt16(unit), to: &bytes)
            default: bytes.append(unit)
            }
        }
    }

    private static func writeASCII(_ text: String, to bytes: inout [UInt8]) {
        func isPlain(_ unit: UInt16) -> Bool { unit >= 0x20 && unit < 0x7f && unit != 0x22 && unit != 0x5c }
        if text.utf8.allSatisfy({ isPlain(UInt16($0)) }) { return bytes.append(contentsOf: text.utf8) }
        for unit in text.utf16 {
            if isPlain(unit) { bytes.append(UInt8(unit)) } else { writeEscape(unit, to: &bytes) }
        }
    }

    private static func writeEscape(_ unit: UInt16, to bytes: inout [UInt8]) {
        // The leading 1, which is dropped, pads the number to four digits.
        bytes.append(contentsOf: ("\\u" + String(0x10000 + Int(unit), radix: 16).dropFirst()).utf8)
    }
}
