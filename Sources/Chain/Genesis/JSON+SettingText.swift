import StarlingJSONText

extension JSON {
    /// The value on one line, in the format in which a chain configuration stores settings that it doesn't interpret.
    var settingText: String {
        switch self {
        case .object(let members):
            "{" + members.map { JSON.string($0.name).settingText + ": " + $0.value.settingText }.joined(separator: ", ")
                + "}"
        case .array(let elements): "[" + elements.map(\.settingText).joined(separator: ", ") + "]"
        case .string, .number, .bool, .null: String(decoding: encoded, as: UTF8.self)
        }
    }
}
