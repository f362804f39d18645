import StarlingRLP

extension Optional: BuiltInEncodable where Wrapped: Encodable {
    func encoded(by encoder: ValueEncoder) throws -> ValueNode {
        ValueNode(.optional, children: try map { [try encoder.child($0)] } ?? [])
    }
}

extension Optional: BuiltInDecodable where Wrapped: Decodable {
    static func decoded(from decoder: PositionalDecoder) throws -> Wrapped? {
        let elements = try decoder.elements()
        guard !elements.isAtEnd else { return .none }
        let value = try elements.decode(Wrapped.self)
        guard elements.isAtEnd else { throw RLPError.trailingBytes }
        return .some(value)
    }

    static func decoded(from decoder: ValueDecoder) throws -> Wrapped? {
        guard decoder.node.kind.isOptional else { return .some(try decoder.value(Wrapped.self)) }
        guard let inner = decoder.node.children.first else { return .none }
        do {
            return .some(try decoder.child(inner).value(Wrapped.self))
        } catch {
            // An inner nil belongs to the wrapped type only if that type can represent it.
            guard inner.isNil else { throw error }
            return .none
        }
    }
}

extension Array: BuiltInEncodable where Element: Encodable {
    func encoded(by encoder: ValueEncoder) throws -> ValueNode {
        if Element.self == UInt8.self, let bytes = cast(self, to: [UInt8].self) {
            return ValueNode(.bytes, bytes: bytes[...])
        }
        return ValueNode(.list, children: try map { try encoder.child($0) })
    }
}

extension Array: BuiltInDecodable where Element: Decodable {
    /// Unlike the array's own RLP decoding, this counts each element against `MessageCoding.maxValues`.
    static func decoded(from decoder: PositionalDecoder) throws -> [Element] {
        if Element.self == UInt8.self, let bytes = cast([UInt8](try decoder.readBytes()), to: self) { return bytes }
        return try Array(from: decoder as any Decoder)
    }

    static func decoded(from decoder: ValueDecoder) throws -> [Element] {
        if Element.self == UInt8.self {
            if decoder.kind != .bytes { try decoder.convert(to: self) }
            if decoder.kind == .bytes || decoder.kind == .data, let bytes = cast([UInt8](decoder.leaf()), to: self) {
                return bytes
            }
        }
        return try Array(from: decoder as any Decoder)
    }
}

extension Set: BuiltInEncodable where Element: Encodable {
    func encoded(by encoder: ValueEncoder) throws -> ValueNode {
        ValueNode(.list, children: sortedByEncoding(try map { try encoder.checkedKey($0) }))
    }
}

extension Set: BuiltInDecodable where Element: Decodable {
    static func decoded(from decoder: PositionalDecoder) throws -> Set<Element> {
        // `Set<UInt8>` is written as a list, but also reads what was written as `[UInt8]`.
        if Element.self == UInt8.self, !decoder.isList {
            return Set(try decoder.decode([Element].self))
        }
        return Set(try decoder.decode([CheckedKey<Element>].self).map { $0.value })
    }

    static func decoded(from decoder: ValueDecoder) throws -> Set<Element> {
        Set(try [CheckedKey<Element>](from: decoder as any Decoder).map { $0.value })
    }
}

extension Dictionary: BuiltInEncodable where Key: Encodable, Value: Encodable {
    func encoded(by encoder: ValueEncoder) throws -> ValueNode {
        let pairs = try map {
            ValueNode(.list, children: [try encoder.checkedKey($0.key), try encoder.child($0.value)])
        }
        return ValueNode(Key.self is any CodingKeyRepresentable.Type ? .map : .pairs, children: sortedByEncoding(pairs))
    }
}

extension Dictionary: BuiltInDecodable where Key: Decodable, Value: Decodable {
    private struct Pair: Decodable {
        let key: CheckedKey<Key>
        let value: Value
    }

    static func decoded(from decoder: PositionalDecoder) throws -> [Key: Value] {
        try unique(decoder.decode([Pair].self))
    }

    static func decoded(from decoder: ValueDecoder) throws -> [Key: Value] {
        var pairs: [Pair] = []
        if decoder.kind.isDictionary {
            for pair in decoder.node.unwrapped.children {
                let key = try CheckedKey<Key>.decoded(from: decoder.child(pair.children[0]))
                let path = (key.value as? any CodingKeyRepresentable)?.codingKey
                pairs.append(Pair(key: key, value: try decoder.child(pair.children[1], key: path).value(Value.self)))
            }
            return try unique(pairs)
        }
        // The standard library's own forms: a record, or a list in which keys and values alternate.
        try decoder.convert(to: self)
        if Key.self is any CodingKeyRepresentable.Type { return try Dictionary(from: decoder) }
        var elements = try ValueDecoder.Elements(decoder)
        while !elements.isAtEnd {
            pairs.append(Pair(key: try elements.decode(CheckedKey<Key>.self), value: try elements.decode(Value.self)))
        }
        return try unique(pairs)
    }

    private static func unique(_ pairs: [Pair]) throws -> [Key: Value] {
        try Dictionary(pairs.map { ($0.key.value, $0.value) }) { _, _ in throw CodingFailure.duplicateKey }
    }
}

/// Refuses keys that contain NaN. They share a hash but are never equal, so inserting many takes quadratic time.
private struct CheckedKey<Key: Decodable & Hashable>: Decodable, BuiltInDecodable {
    let value: Key

    static func decoded(from decoder: PositionalDecoder) throws -> Self {
        try checked(nanCount: decoder.session.nanCount) { try decoder.value(Key.self) }
    }

    static func decoded(from decoder: ValueDecoder) throws -> Self {
        try checked(nanCount: decoder.session.nanCount) { try decoder.value(Key.self) }
    }

    /// Checks that a key equals itself. An array with shared storage always does, so a key that contains NaN is
    /// compared with a second decoding.
    private static func checked(nanCount: @autoclosure () -> Int, decode: () throws -> Key) throws -> Self {
        let before = nanCount()
        let key = try decode()
        let copy = try nanCount() == before ? key : decode()
        guard key == copy else { throw CodingFailure.unequalKey }
        return Self(value: key)
    }
}

extension ValueEncoder {
    /// Encodes a key, and fails if the receiver's `CheckedKey` would.
    fileprivate func checkedKey<Key: Encodable & Hashable>(_ key: Key) throws -> ValueNode {
        let node = try child(key)
        if key != key {
            session.failure = .unequalKey
        } else if node.containsNaN, let type = Key.self as? any Decodable.Type,
            let copy = try? EncodedValue(node).decode(as: type) as? Key, copy != key
        {
            session.failure = .unequalKey
        }
        return node
    }
}

/// Casts an array to its own type in constant time. Between two array types, `as?` casts each element.
func cast<Source, Target>(_ value: Source, to type: Target.Type) -> Target? { value as? Target }

/// Makes the encoding independent of hash order.
private func sortedByEncoding(_ nodes: [ValueNode]) -> [ValueNode] {
    guard nodes.count > 1 else { return nodes }
    let encoded = nodes.map { (node: $0, bytes: $0.values()) }
    return encoded.sorted { $0.bytes.lexicographicallyPrecedes($1.bytes) }.map { $0.node }
}
