import StarlingRLP

/// The `Encoder` that builds a value's tree. Each instance fills one node.
struct ValueEncoder: Encoder {
    /// The state that the encoders of one message share.
    final class Session {
        let isChecked: Bool
        /// Recorded instead of thrown, because requests for containers can't throw.
        var failure: CodingFailure?

        init(isChecked: Bool) { self.isChecked = isChecked }
    }

    let session: Session
    private let node: ValueNode
    private let depth: Int

    var codingPath: [any CodingKey] { [] }
    var userInfo: [CodingUserInfoKey: Any] { [:] }

    /// - Parameter isChecked: if false, only the value's own `encode(to:)` can throw.
    static func tree(of value: some Encodable, isChecked: Bool = true) throws -> ValueNode {
        let session = Session(isChecked: isChecked)
        let root = try ValueEncoder(session: session, node: ValueNode(.record), depth: 0).child(value)
        if isChecked, let failure = session.failure { throw failure }
        return root
    }

    /// Encodes a value one level below this one, without attaching it.
    func child(_ value: some Encodable) throws -> ValueNode {
        guard depth < MessageCoding.maxRecursion || !session.isChecked else {
            session.failure = .tooDeep
            throw CodingFailure.tooDeep
        }
        // This comes first, because the second cast would unwrap an optional.
        if let value = value as? any BuiltInEncodable { return try value.encoded(by: self) }
        if let value = value as? any RLPEncodable { return ValueNode(.opaque, bytes: value.rlp[...]) }
        if let bytes = FoundationData.bytes(of: value) { return ValueNode(.data, bytes: bytes[...]) }
        let encoder = ValueEncoder(session: session, node: ValueNode(.record), depth: depth + 1)
        try value.encode(to: encoder)
        return encoder.node
    }

    func container<Key>(keyedBy type: Key.Type) -> KeyedEncodingContainer<Key> {
        node.keyType = ObjectIdentifier(type)
        return KeyedEncodingContainer(Properties(encoder: self))
    }

    func unkeyedContainer() -> any UnkeyedEncodingContainer {
        if isBlank { node.kind = .list }
        return Elements(encoder: self)
    }

    func singleValueContainer() -> any SingleValueEncodingContainer { SingleValue(encoder: self) }

    private var isBlank: Bool { node.kind == .record && node.children.isEmpty }

    private func append(_ child: ValueNode, key: String? = nil) {
        if node.kind != (key == nil ? .list : .record) { session.failure = .mixedContainers }
        child.key = key
        node.children.append(child)
    }

    private func nested(key: String? = nil, isNamed: Bool = false) -> ValueEncoder {
        let child = ValueNode(.record)
        child.isNamed = isNamed
        append(child, key: key)
        return ValueEncoder(session: session, node: child, depth: depth + 1)
    }

    private func replace(with value: ValueNode) {
        guard isBlank else { return session.failure = .mixedContainers }
        node.kind = value.kind
        node.bytes = value.bytes
        node.children = value.children
        node.keyType = value.keyType
    }

    // Each container has overloads for 128-bit integers, because the standard library's defaults throw.

    private struct SingleValue: SingleValueEncodingContainer {
        let encoder: ValueEncoder
        var codingPath: [any CodingKey] { [] }

        func encodeNil() { encoder.replace(with: ValueNode(.optional)) }
        func encode<T: Encodable>(_ value: T) throws { encoder.replace(with: try encoder.child(value)) }
        func encode(_ value: Int128) throws { encoder.replace(with: try encoder.child(value)) }
        func encode(_ value: UInt128) throws { encoder.replace(with: try encoder.child(value)) }
    }

    private struct Elements: UnkeyedEncodingContainer {
        let encoder: ValueEncoder
        var codingPath: [any CodingKey] { [] }
        var count: Int { encoder.node.children.count }

        func encodeNil() { encoder.append(ValueNode(.optional)) }
        func encode<T: Encodable>(_ value: T) throws { encoder.append(try encoder.child(value)) }
        func encode(_ value: Int128) throws { encoder.append(try encoder.child(value)) }
        func encode(_ value: UInt128) throws { encoder.append(try encoder.child(value)) }
        func superEncoder() -> any Encoder { encoder.nested() }
        func nestedUnkeyedContainer() -> any UnkeyedEncodingContainer { encoder.nested().unkeyedContainer() }

        func nestedContainer<Nested>(keyedBy type: Nested.Type) -> KeyedEncodingContainer<Nested> {
            encoder.nested().container(keyedBy: type)
        }
    }

    fileprivate struct Properties<Key: CodingKey>: KeyedEncodingContainerProtocol {
        let encoder: ValueEncoder
        var codingPath: [any CodingKey] { [] }

        func encodeNil(forKey key: Key) { encoder.append(ValueNode(.optional), key: key.stringValue) }
        func encode<T: Encodable>(_ value: T, forKey key: Key) throws { try append(value, key) }
        func encode(_ value: Int128, forKey key: Key) throws { try append(value, key) }
        func encode(_ value: UInt128, forKey key: Key) throws { try append(value, key) }
        func encodeIfPresent<T: Encodable>(_ value: T?, forKey key: Key) throws { try appendOmissible(value, key) }
        func superEncoder() -> any Encoder { encoder.nested(key: PathKey.superclass.stringValue) }
        func superEncoder(forKey key: Key) -> any Encoder { encoder.nested(key: key.stringValue, isNamed: true) }

        func nestedContainer<Nested>(keyedBy type: Nested.Type, forKey key: Key) -> KeyedEncodingContainer<Nested> {
            superEncoder(forKey: key).container(keyedBy: type)
        }

        func nestedUnkeyedContainer(forKey key: Key) -> any UnkeyedEncodingContainer {
            superEncoder(forKey: key).unkeyedContainer()
        }

        private func append(_ value: some Encodable, _ key: Key) throws {
            encoder.append(try encoder.child(value), key: key.stringValue)
        }

        private func appendOmissible<T: Encodable>(_ value: T?, _ key: Key) throws {
            let children = try value.map { [try encoder.child($0)] } ?? []
            encoder.append(ValueNode(.omissible, children: children), key: key.stringValue)
        }
    }
}

// The standard library's defaults for these overloads omit nil, which would shift the later properties.
extension ValueEncoder.Properties {
    func encodeIfPresent(_ value: Bool?, forKey key: Key) throws { try appendOmissible(value, key) }
    func encodeIfPresent(_ value: String?, forKey key: Key) throws { try appendOmissible(value, key) }
    func encodeIfPresent(_ value: Double?, forKey key: Key) throws { try appendOmissible(value, key) }
    func encodeIfPresent(_ value: Float?, forKey key: Key) throws { try appendOmissible(value, key) }
    func encodeIfPresent(_ value: Int?, forKey key: Key) throws { try appendOmissible(value, key) }
    func encodeIfPresent(_ value: Int8?, forKey key: Key) throws { try appendOmissible(value, key) }
    func encodeIfPresent(_ value: Int16?, forKey key: Key) throws { try appendOmissible(value, key) }
    func encodeIfPresent(_ value: Int32?, forKey key: Key) throws { try appendOmissible(value, key) }
    func encodeIfPresent(_ value: Int64?, forKey key: Key) throws { try appendOmissible(value, key) }
    func encodeIfPresent(_ value: Int128?, forKey key: Key) throws { try appendOmissible(value, key) }
    func encodeIfPresent(_ value: UInt?, forKey key: Key) throws { try appendOmissible(value, key) }
    func encodeIfPresent(_ value: UInt8?, forKey key: Key) throws { try appendOmissible(value, key) }
    func encodeIfPresent(_ value: UInt16?, forKey key: Key) throws { try appendOmissible(value, key) }
    func encodeIfPresent(_ value: UInt32?, forKey key: Key) throws { try appendOmissible(value, key) }
    func encodeIfPresent(_ value: UInt64?, forKey key: Key) throws { try appendOmissible(value, key) }
    func encodeIfPresent(_ value: UInt128?, forKey key: Key) throws { try appendOmissible(value, key) }
}
