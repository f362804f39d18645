import RLP

// The standard library's types that RLP has no encoding for, or whose `Codable` form depends on hash order.

protocol BuiltInEncodable {
    func encoded() throws -> [UInt8]
}

protocol BuiltInDecodable {
    static func decoded(from decoder: ValueDecoder) throws -> Self
}

extension String: BuiltInEncodable, BuiltInDecodable {
    func encoded() -> [UInt8] { Array(utf8).rlp }

    static func decoded(from decoder: ValueDecoder) throws -> String {
        guard let text = String(validating: try decoder.read([UInt8].self), as: UTF8.self) else {
            throw RLPError.invalidValue
        }
        return text
    }
}

extension BuiltInEncodable where Self: FixedWidthInteger {
    func encoded() -> [UInt8] {
        let bits: UInt128 = UInt128(truncatingIfNeeded: self)
        var writer: RLPWriter = RLPWriter()
        writer.write(!Self.isSigned ? bits : self < 0 ? ~(bits << 1) : bits << 1)
        return writer.bytes
    }
}

extension BuiltInDecodable where Self: FixedWidthInteger {
    static func decoded(from decoder: ValueDecoder) throws -> Self {
        let bits: UInt128 = try decoder.read(WideInteger.self).value
        let magnitude: Self? = Self(exactly: isSigned ? bits >> 1 : bits)
        guard let magnitude else { throw RLPError.integerOverflow }
        return isSigned && bits & 1 == 1 ? ~magnitude : magnitude
    }
}

private struct WideInteger: RLPDecodable {
    let value: UInt128

    init(from reader: inout RLPReader) throws(RLPError) { value = try reader.read(UInt128.self) }
}

extension Int: BuiltInEncodable, BuiltInDecodable {}
extension Int8: BuiltInEncodable, BuiltInDecodable {}
extension Int16: BuiltInEncodable, BuiltInDecodable {}
extension Int32: BuiltInEncodable, BuiltInDecodable {}
extension Int64: BuiltInEncodable, BuiltInDecodable {}
extension Int128: BuiltInEncodable, BuiltInDecodable {}
extension UInt: BuiltInEncodable, BuiltInDecodable {}
extension UInt128: BuiltInEncodable, BuiltInDecodable {}

extension Double: BuiltInEncodable, BuiltInDecodable {
    func encoded() -> [UInt8] { bitPattern.rlp }
    static func decoded(from decoder: ValueDecoder) throws -> Double { Self(bitPattern: try decoder.read(UInt64.self)) }
}

extension Float: BuiltInEncodable, BuiltInDecodable {
    func encoded() -> [UInt8] { bitPattern.rlp }
    static func decoded(from decoder: ValueDecoder) throws -> Float { Self(bitPattern: try decoder.read(UInt32.self)) }
}

extension Optional: BuiltInEncodable where Wrapped: Encodable {
    func encoded() throws -> [UInt8] { ValueEncoder.list(try map { [try ValueEncoder.encode($0)] } ?? []) }
}

extension Optional: BuiltInDecodable where Wrapped: Decodable {
    static func decoded(from decoder: ValueDecoder) throws -> Wrapped? {
        let elements: ValueDecoder.Elements = try decoder.elements()
        guard !elements.isAtEnd else { return .none }
        let value: Wrapped = try elements.decode(Wrapped.self)
        guard elements.isAtEnd else { throw RLPError.trailingBytes }
        return .some(value)
    }
}

extension Array: BuiltInDecodable where Element: Decodable {
    /// Unlike the array's own RLP decoding, this counts each element against `MessageCoding.maxValues`.
    static func decoded(from decoder: ValueDecoder) throws -> [Element] {
        if Element.self == UInt8.self, let bytes = try decoder.read([UInt8].self) as? [Element] { return bytes }
        return try Array(from: decoder as any Decoder)
    }
}

extension Set: BuiltInDecodable where Element: Decodable {
    static func decoded(from decoder: ValueDecoder) throws -> Set<Element> {
        Set(try decoder.decode([Element].self).map(checkedKey))
    }
}

extension Set: BuiltInEncodable where Element: Encodable {
    func encoded() throws -> [UInt8] { sortedList(try map { try ValueEncoder.encode($0) }) }
}

extension Dictionary: BuiltInEncodable where Key: Encodable, Value: Encodable {
    func encoded() throws -> [UInt8] {
        sortedList(try map { ValueEncoder.list([try ValueEncoder.encode($0.key), try ValueEncoder.encode($0.value)]) })
    }
}

extension Dictionary: BuiltInDecodable where Key: Decodable, Value: Decodable {
    private struct Pair: Decodable {
        let key: Key
        let value: Value
    }

    static func decoded(from decoder: ValueDecoder) throws -> [Key: Value] {
        try Dictionary(decoder.decode([Pair].self).map { (try checkedKey($0.key), $0.value) }) { _, _ in
            throw RLPError.invalidValue
        }
    }
}

/// Refuses keys that contain NaN. They share a hash but are never equal, so inserting many takes quadratic time.
private func checkedKey<Key: Hashable>(_ key: Key) throws -> Key {
    guard key == key else { throw RLPError.invalidValue }
    return key
}

private func sortedList(_ items: [[UInt8]]) -> [UInt8] {
    ValueEncoder.list(items.sorted { $0.lexicographicallyPrecedes($1) })
}
