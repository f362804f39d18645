import StarlingRLP

/// Converts `Codable` values to and from one RLP item, for example to store or sign them.
///
/// A struct is the list of its properties, in declaration order and without their names. The decoder ignores extra
/// properties at the end, and reads missing optional ones as nil, so a later version can append optional properties.
///
/// A value that this form would alter or lose is encoded with its keys and types.
/// docs/specs/message-values.md specifies both forms.
public enum MessageCoding {
    /// The maximum nesting depth of a value.
    public static let maxDepth: Int = 64
    /// The maximum number of values in a message. A byte string counts as one.
    public static let maxValues: Int = 1 << 18

    /// The maximum nesting of coder calls. It exceeds `maxDepth`, because a single value container nests calls but not
    /// values.
    static let maxRecursion: Int = 3 * maxDepth
    /// The prefix of a byte string that contains values and their shape. It is neither UTF-8 nor the start of an
    /// integer.
    private static let marker: [UInt8] = [0x00, 0xff] + Array("shaped".utf8)

    /// Returns the RLP encoding of a value. Throws for a `Codable` value that exceeds the decoder's limits.
    public static func encode(_ value: some Encodable) throws(MessageError) -> [UInt8] {
        let type: Any.Type = Swift.type(of: value)
        return try MessageError.encoding(type) {
            guard let codable = type as? any Codable.Type else { return try encodeUnchecked(value) }
            let tree = try ValueEncoder.tree(of: value)
            let plain = EncodedValue(values: tree.values(), shape: [])
            let isReadable = tree.expandedCount <= maxValues && unwrap(plain.values) == nil
            if isReadable, plain.survivesByPosition(codable, tree: tree) { return plain.values }
            let shaped = EncodedValue(tree)
            let received = try ValueShape.parse(shaped)
            // If the shape doesn't help either, the bytes are still good for a hash, or for another type to decode.
            do { try shaped.checkDecoding(of: received, as: codable) } catch is MessageError { return plain.values }
            return (marker + shaped.values + shaped.shape).rlp
        }
    }

    /// Decodes exactly one RLP item. The bytes may be untrusted.
    public static func decode<Value: Decodable>(
        _ type: Value.Type = Value.self, from bytes: [UInt8]
    ) throws(MessageError) -> Value {
        try (unwrap(bytes) ?? EncodedValue(values: bytes, shape: [])).decode(as: type)
    }

    /// Returns the positional form. Only the value's own `encode(to:)` can throw.
    static func encodeUnchecked(_ value: some Encodable) throws -> [UInt8] {
        try ValueEncoder.tree(of: value, isChecked: false).values()
    }

    private static func unwrap(_ bytes: [UInt8]) -> EncodedValue? {
        var item = RLPReader(bytes)
        guard let content = try? item.readBytes(), item.isAtEnd, content.starts(with: marker) else { return nil }
        var parts = RLPReader(content.dropFirst(marker.count))
        guard let values = try? parts.readRaw(), !parts.isAtEnd else { return nil }
        return EncodedValue(values: Array(values), shape: Array(parts.remaining))
    }
}
