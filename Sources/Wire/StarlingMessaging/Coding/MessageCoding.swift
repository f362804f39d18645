import RLP

/// Converts `Codable` values to and from RLP.
///
/// | Swift | RLP |
/// |---|---|
/// | struct | The list of its properties, in declaration order |
/// | unsigned integer, `Bool` | An integer |
/// | signed integer | An integer in zigzag form: 0, -1, 1 and -2 become 0, 1, 2 and 3 |
/// | `Float`, `Double` | The IEEE 754 bit pattern as an integer |
/// | `String`, `[UInt8]` | A byte string; UTF-8 for text |
/// | other array | A list |
/// | `Set` | A list, sorted by encoding |
/// | `Dictionary` | A list of `[key, value]` lists, sorted by encoding |
/// | optional | `[]` or `[value]` |
/// | enum | Its raw value if it has one, otherwise `[case name, [associated values]]` |
///
/// Property names aren't sent. The decoder ignores extra properties at the end of a struct, and reads missing optional
/// ones as nil, so a later version of a message can append optional properties.
public enum MessageCoding {
    /// The maximum nesting depth of a decoded value.
    public static let maxDepth: Int = 64
    /// The maximum number of values in a decoded message. A byte string, or an array of unsigned integers, counts as one.
    public static let maxValues: Int = 1 << 18

    /// Returns the RLP encoding of a value.
    public static func encode(_ value: some Encodable) throws(MessageError) -> [UInt8] {
        do {
            return try ValueEncoder.encode(value)
        } catch {
            throw .coding("\(type(of: value)) can't be encoded: \(error)")
        }
    }

    /// Decodes exactly one RLP item. The bytes may be untrusted.
    public static func decode<Value: Decodable>(
        _ type: Value.Type = Value.self, from bytes: [UInt8]
    ) throws(MessageError) -> Value {
        do {
            var reader: RLPReader = RLPReader(bytes)
            let value: Value = try ValueDecoder.decode(from: &reader, depth: 0, budget: ValueDecoder.Budget())
            try reader.expectEnd()
            return value
        } catch {
            throw .coding("the message is not a valid \(type): \(error)")
        }
    }
}
