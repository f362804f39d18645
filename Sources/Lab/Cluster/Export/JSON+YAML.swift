import StarlingJSONRPC

extension JSON {
    static func whole(_ value: Int) -> JSON { .number("\(value)") }
    static func texts(_ texts: [String]) -> JSON { .array(texts.map(JSON.string)) }

    /// The value as a YAML document.
    ///
    /// Member names are written unquoted, so they must be plain words. Every string is quoted, so none is parsed as a
    /// number, a Boolean or YAML syntax.
    var yaml: String { (block ?? [scalar]).joined(separator: "\n") + "\n" }

    /// The lines of a non-empty object or array in YAML block style; nil for any other value.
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

    /// The value's JSON text, which is also valid YAML, with DEL and non-ASCII characters escaped.
    ///
    /// YAML treats some of those characters as line breaks, and forbids others.
    private var scalar: String {
        String(decoding: encoded, as: UTF8.self).unicodeScalars.map { character in
            character.value < 0x7f
                ? String(character) : "\\U" + ("0000000" + String(character.value, radix: 16)).suffix(8)
        }.joined()
    }
}
