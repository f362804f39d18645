import JSONText

extension JSON {
    /// The value on one line, in the format in which a chain configuration stores settings that it doesn't interpret.
    var settingText: String {
        switch self {
        case .object(let members):
            "{" + members.map { GenesisFile.quoted($0.name) + ": " + $0.value.settingText }.joined(separator: ", ")
                + "}"
        case .array(let elements): "[" + elements.map(\.settingText).joined(separator: ", ") + "]"
        case .string(let text): GenesisFile.quoted(text)
        case .number(let digits): digits
        case .bool(let flag): flag ? "true" : "false"
        case .null: "null"
        }
    }
}
