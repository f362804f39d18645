import NodeRPC

extension JSON {
    static func whole(_ value: Int) -> JSON { .number("\(value)") }
    static func texts(_ texts: [String]) -> JSON { .array(texts.map(JSON.string)) }

    /// The value as a YAML document. Names of members must be plain words. Every text is quoted, so none is taken for a number,
    /// a boolean or structure.
    var yaml: String { (block ?? [scalar]).joined(separator: "\n") + "\n" }

    /// The lines of an object or array that isn't empty.
    private var block: [String]? {
        if case .object(let members) = self, !members.isEmpty {
            return members.flatMap { member -> [String] in
                guard let lines = member.value.block else { return ["\(member.name): \(member.value.scalar)"] }
                return ["\(member.name):"] + lines.map { "  " + $0 }
            }
        }
        guard let array, !array.isEmpty else { return nil }
        return array.flatMap { element in
            (element.block ?? [element.scalar]).enumerated().map { ($0 == 0 ? "- " : "  ") + $1 }
        }
    }

    /// JSON's form, in ASCII: YAML takes some other characters for line breaks, and forbids others.
    private var scalar: String {
        String(decoding: encoded, as: UTF8.self).unicodeScalars.map { character in
            character.value < 0x7f
                ? String(character) : "\\U" + ("0000000" + String(character.value, radix: 16)).suffix(8)
        }.joined()
    }
}
