import StarlingConsensusAPI
package import StarlingJSONText

extension ConsensusValue {
    /// Converts a JSON value, rounding its numbers to `Double`.
    package init(_ json: JSON) {
        switch json {
        case .null: self = .null
        case .bool(let flag): self = .bool(flag)
        case .number(let text): self = .number(Double(text) ?? 0)
        case .string(let text): self = .string(text)
        case .array(let elements): self = .list(elements.map { ConsensusValue($0) })
        case .object(let members): self = .object(members.map { Member($0.name, ConsensusValue($0.value)) })
        }
    }

    /// Converts the value to JSON, using `format` for its numbers.
    package func json(formattingNumbersWith format: (Double) -> JSON) -> JSON {
        switch self {
        case .null: .null
        case .bool(let flag): .bool(flag)
        case .number(let number): format(number)
        case .string(let text): .string(text)
        case .list(let elements): .array(elements.map { $0.json(formattingNumbersWith: format) })
        case .object(let members):
            .object(members.map { JSON.Member($0.name, $0.value.json(formattingNumbersWith: format)) })
        }
    }
}
