import ConsensusPort
import JSONText

/// The JSON of the lines between a node and its consensus program: what every language reads alike.
///
/// Numbers are at most `maxInteger` in size, so that none loses digits in JavaScript. What is written is ASCII without line
/// breaks, whatever a peer has put into it.
struct ProgramJSON {
    static let maxInteger: UInt64 = 1 << 53 - 1
    /// The maximum depth of what a program saves or sends.
    static let maxDepth = 16

    private var scanner: JSONScanner
    /// The number of values that may still follow.
    private var room = 65_536

    static func read(_ text: [UInt8], depth: Int = maxDepth) throws(ProgramFault) -> ConsensusValue {
        var reader = ProgramJSON(scanner: JSONScanner(text))
        do throws(JSONSyntaxError) {
            let value = try reader.value(depth: depth)
            reader.scanner.skipSpace()
            guard reader.scanner.next == nil else { throw reader.scanner.expected("the end of the line") }
            return value
        } catch {
            throw ProgramFault("invalid JSON at byte \(error.offset): expected \(error.expected)")
        }
    }

    private mutating func value(depth: Int) throws(JSONSyntaxError) -> ConsensusValue {
        guard depth >= 0, room > 0 else { throw scanner.expected("fewer values, or less nesting") }
        room -= 1
        scanner.skipSpace()
        if scanner.take(UInt8(ascii: "{")) {
            var members: [ConsensusValue.Member] = []
            while let (name, _) = try scanner.memberName(isFirst: members.isEmpty) {
                members.append(ConsensusValue.Member(name, try value(depth: depth - 1)))
            }
            return .object(members)
        }
        if scanner.take(UInt8(ascii: "[")) {
            var elements: [ConsensusValue] = []
            while try scanner.advanceToElement(isFirst: elements.isEmpty) {
                elements.append(try value(depth: depth - 1))
            }
            return .list(elements)
        }
        switch scanner.next {
        case UInt8(ascii: "\""): return .string(try scanner.string())
        case UInt8(ascii: "t"): return try word("true", .bool(true))
        case UInt8(ascii: "f"): return try word("false", .bool(false))
        case UInt8(ascii: "n"): return try word("null", .null)
        default:
            guard let number = Double(try scanner.number()), abs(number) <= Double(Self.maxInteger) else {
                throw scanner.expected("a number with a magnitude below 2^53")
            }
            return .number(number)
        }
    }

    private mutating func word(_ word: String, _ value: ConsensusValue) throws(JSONSyntaxError) -> ConsensusValue {
        try scanner.word(word)
        return value
    }

    static func text(_ value: ConsensusValue) -> [UInt8] {
        var text: [UInt8] = []
        write(value, to: &text)
        return text
    }

    private static func write(_ value: ConsensusValue, to text: inout [UInt8]) {
        switch value {
        case .null: text += "null".utf8
        case .bool(let flag): text += String(flag).utf8
        case .number(let number): text += (Int64(exactly: number).map { String($0) } ?? String(number)).utf8
        case .string(let string): write(string, to: &text)
        case .list(let elements):
            text.append(UInt8(ascii: "["))
            for (index, element) in elements.enumerated() {
                if index > 0 { text.append(UInt8(ascii: ",")) }
                write(element, to: &text)
            }
            text.append(UInt8(ascii: "]"))
        case .object(let members):
            text.append(UInt8(ascii: "{"))
            for (index, member) in members.enumerated() {
                if index > 0 { text.append(UInt8(ascii: ",")) }
                write(member.name, to: &text)
                text.append(UInt8(ascii: ":"))
                write(member.value, to: &text)
            }
            text.append(UInt8(ascii: "}"))
        }
    }

    private static func write(_ string: String, to text: inout [UInt8]) {
        func isPlain(_ unit: UInt16) -> Bool { unit >= 0x20 && unit < 0x7f && unit != 0x22 && unit != 0x5c }
        text.append(UInt8(ascii: "\""))
        if string.utf8.allSatisfy({ isPlain(UInt16($0)) }) {
            text += string.utf8
        } else {
            for unit in string.utf16 {
                if isPlain(unit) {
                    text.append(UInt8(unit))
                } else {
                    text += ("\\u" + String(0x10000 + Int(unit), radix: 16).dropFirst()).utf8
                }
            }
        }
        text.append(UInt8(ascii: "\""))
    }
}
