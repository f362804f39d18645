import RLP

/// The `Encoder` behind `MessageCoding`. Each instance collects one RLP item.
final class ValueEncoder: Encoder {
    private enum Part {
        case encoded([UInt8])
        case nested(ValueEncoder)
    }

    let codingPath: [any CodingKey] = []
    let userInfo: [CodingUserInfoKey: Any] = [:]

    private var parts: [Part] = []
    /// False if the value uses a single value container.
    private var isList: Bool = true

    static func encode(_ value: some Encodable) throws -> [UInt8] {
        // This comes first, because the second cast would unwrap an optional.
        if let value = value as? any BuiltInEncodable { return try value.encoded() }
        if let value = value as? any RLPEncodable { return value.rlp }
        let encoder: ValueEncoder = ValueEncoder()
        try value.encode(to: encoder)
        return encoder.bytes
    }

    /// Returns the RLP list of items that are already encoded.
    static func list(_ items: [[UInt8]]) -> [UInt8] {
        var writer: RLPWriter = RLPWriter()
        writer.list { list in for item in items { list.writeRaw(item) } }
        return writer.bytes
    }

    private var bytes: [UInt8] {
        let items: [[UInt8]] = parts.map { part in
            switch part {
            case .encoded(let bytes): bytes
            case .nested(let encoder): encoder.bytes
            }
        }
        return isList ? Self.list(items) : items.first ?? Self.list([])
    }

    func container<Key>(keyedBy type: Key.Type) -> KeyedEncodingContainer<Key> {
        KeyedEncodingContainer(Properties(encoder: self))
    }

    func unkeyedContainer() -> any UnkeyedEncodingContainer { self }

    func singleValueContainer() -> any SingleValueEncodingContainer {
        isList = false
        return self
    }

    /// Appends properties by position. A nested container, as enums use, is preceded by its key.
    fileprivate struct Properties<Key: CodingKey>: KeyedEncodingContainerProtocol {
        let encoder: ValueEncoder
        var codingPath: [any CodingKey] { [] }

        func encodeNil(forKey key: Key) { encoder.encodeNil() }
        func encode<T: Encodable>(_ value: T, forKey key: Key) throws { try encoder.encode(value) }
        func encodeIfPresent<T: Encodable>(_ value: T?, forKey key: Key) throws { try encoder.encode(value) }
        func superEncoder() -> any Encoder { encoder.superEncoder() }

        func superEncoder(forKey key: Key) -> any Encoder {
            encoder.parts.append(.encoded(Array(key.stringValue.utf8).rlp))
            return encoder.superEncoder()
        }

        func nestedContainer<Nested>(keyedBy type: Nested.Type, forKey key: Key) -> KeyedEncodingContainer<Nested> {
            superEncoder(forKey: key).container(keyedBy: type)
        }

        func nestedUnkeyedContainer(forKey key: Key) -> any UnkeyedEncodingContainer {
            superEncoder(forKey: key).unkeyedContainer()
        }
    }
}

extension ValueEncoder: UnkeyedEncodingContainer, SingleValueEncodingContainer {
    var count: Int { parts.count }

    func encodeNil() { parts.append(.encoded(Self.list([]))) }

    func encode<T: Encodable>(_ value: T) throws { parts.append(.encoded(try Self.encode(value))) }

    func superEncoder() -> any Encoder {
        let nested: ValueEncoder = ValueEncoder()
        parts.append(.nested(nested))
        return nested
    }

    func nestedContainer<Nested>(keyedBy type: Nested.Type) -> KeyedEncodingContainer<Nested> {
        superEncoder().container(keyedBy: type)
    }

    func nestedUnkeyedContainer() -> any UnkeyedEncodingContainer { superEncoder().unkeyedContainer() }
}

// The standard library's defaults for these overloads omit nil, which would shift the later properties.
extension ValueEncoder.Properties {
    func encodeIfPresent(_ value: Bool?, forKey key: Key) throws { try encoder.encode(value) }
    func encodeIfPresent(_ value: String?, forKey key: Key) throws { try encoder.encode(value) }
    func encodeIfPresent(_ value: Double?, forKey key: Key) throws { try encoder.encode(value) }
    func encodeIfPresent(_ value: Float?, forKey key: Key) throws { try encoder.encode(value) }
    func encodeIfPresent(_ value: Int?, forKey key: Key) throws { try encoder.encode(value) }
    func encodeIfPresent(_ value: Int8?, forKey key: Key) throws { try encoder.encode(value) }
    func encodeIfPresent(_ value: Int16?, forKey key: Key) throws { try encoder.encode(value) }
    func encodeIfPresent(_ value: Int32?, forKey key: Key) throws { try encoder.encode(value) }
    func encodeIfPresent(_ value: Int64?, forKey key: Key) throws { try encoder.encode(value) }
    func encodeIfPresent(_ value: Int128?, forKey key: Key) throws { try encoder.encode(value) }
    func encodeIfPresent(_ value: UInt?, forKey key: Key) throws { try encoder.encode(value) }
    func encodeIfPresent(_ value: UInt8?, forKey key: Key) throws { try encoder.encode(value) }
    func encodeIfPresent(_ value: UInt16?, forKey key: Key) throws { try encoder.encode(value) }
    func encodeIfPresent(_ value: UInt32?, forKey key: Key) throws { try encoder.encode(value) }
    func encodeIfPresent(_ value: UInt64?, forKey key: Key) throws { try encoder.encode(value) }
    func encodeIfPresent(_ value: UInt128?, forKey key: Key) throws { try encoder.encode(value) }
}
