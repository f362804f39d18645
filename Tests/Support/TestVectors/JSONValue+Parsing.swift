import StarlingJSONText

extension JSONValue {
    /// Parses one JSON document (RFC 8259). If a key occurs twice, the last value wins.
    ///
    /// - Throws: `TestVectorsError.notJSON` with the offset of the first invalid byte.
    public init(parsing text: [UInt8]) throws(TestVectorsError) {
        do throws(JSONError) {
            self.init(try JSONReader.read(text, options: JSONReader.Options(maxDepth: 200, maxValues: .max)))
        } catch {
            throw .notJSON(at: error.offset)
        }
    }

    private init(_ json: JSON) {
        switch json {
        case .object(let members):
            self = .object(Dictionary(members.map { ($0.name, JSONValue($0.value)) }) { _, last in last })
        case .array(let elements): self = .array(elements.map { JSONValue($0) })
        case .string(let text): self = .string(text)
        case .number(let text): self = .number(text)
        case .bool(let flag): self = .bool(flag)
        case .null: self = .null
        }
    }
}
