import RLP

/// Converts `Codable` values to and from RLP.
///
/// A struct is the list of its properties, in declaration order. docs/specs/messaging.md has the encoding of each type.
///
/// Property names aren't sent. The decoder ignores extra properties at the end of a struct, and reads missing optional
/// ones as nil, so a later version of a message can append optional properties.
public enum MessageCoding {
    /// The maximum nesting depth of a decoded value.
    public static let maxDepth: Int = 64
    /// The maximum number of values in a decoded message. A byte string counts as one.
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
