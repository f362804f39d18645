import RLP

/// The `Decoder` behind `MessageCoding`. Each instance reads one RLP item.
struct ValueDecoder: Decoder, SingleValueDecodingContainer {
    /// Counts the values of one message. A one-byte item can decode to a large struct, so bytes alone don't bound memory.
    final class Budget {
        var values: Int = MessageCoding.maxValues
    }

    var codingPath: [any CodingKey] { [] }
    var userInfo: [CodingUserInfoKey: Any] { [:] }

    private let item: RLPReader
    private let depth: Int
    private let budget: Budget

    /// Takes the next item of `reader`.
    private init(_ reader: inout RLPReader, depth: Int, budget: Budget) throws(RLPError) {
        guard depth < MessageCoding.maxDepth else { throw .tooDeep }
        guard budget.values > 0 else { throw .tooMany(limit: MessageCoding.maxValues) }
        budget.values -= 1
        (item, self.depth, self.budget) = (RLPReader(try reader.readRaw()), depth, budget)
    }

    static func decode<T: Decodable>(from reader: inout RLPReader, depth: Int, budget: Budget) throws -> T {
        let decoder: ValueDecoder = try ValueDecoder(&reader, depth: depth, budget: budget)
        if let type = T.self as? any BuiltInDecodable.Type, let value = try type.decoded(from: decoder) as? T {
            return value
        }
        if let type = T.self as? any RLPDecodable.Type, let value = try decoder.read(type) as? T { return value }
        return try T(from: decoder)
    }

    /// Reads the item with the type's own RLP decoding.
    func read<T: RLPDecodable>(_ type: T.Type) throws(RLPError) -> T {
        var reader: RLPReader = item
        return try T(from: &reader)
    }

    /// Opens the item as a list.
    func elements() throws(RLPError) -> Elements {
        var reader: RLPReader = item
        return Elements(try reader.readList(), depth: depth + 1, budget: budget)
    }

    func container<Key>(keyedBy type: Key.Type) throws -> KeyedDecodingContainer<Key> {
        KeyedDecodingContainer(Properties(elements: try elements()))
    }

    func unkeyedContainer() throws -> any UnkeyedDecodingContainer { try elements() }

    func singleValueContainer() -> any SingleValueDecodingContainer { self }

    func decodeNil() -> Bool { item.remaining == [0xc0] }

    func decode<T: Decodable>(_ type: T.Type) throws -> T {
        var reader: RLPReader = item
        return try Self.decode(from: &reader, depth: depth + 1, budget: budget)
    }

    /// A cursor over the items of a list.
    final class Elements: UnkeyedDecodingContainer {
        fileprivate var list: RLPReader
        private let depth: Int
        private let budget: Budget

        let codingPath: [any CodingKey] = []
        let count: Int? = nil
        private(set) var currentIndex: Int = 0
        var isAtEnd: Bool { list.isAtEnd }

        fileprivate init(_ list: RLPReader, depth: Int, budget: Budget) {
            (self.list, self.depth, self.budget) = (list, depth, budget)
        }

        func decodeNil() throws -> Bool {
            guard list.remaining.first == 0xc0 else { return false }
            _ = try superDecoder()
            return true
        }

        func decode<T: Decodable>(_ type: T.Type) throws -> T {
            currentIndex += 1
            return try ValueDecoder.decode(from: &list, depth: depth, budget: budget)
        }

        func superDecoder() throws -> any Decoder {
            currentIndex += 1
            return try ValueDecoder(&list, depth: depth, budget: budget)
        }

        func nestedContainer<Nested>(keyedBy type: Nested.Type) throws -> KeyedDecodingContainer<Nested> {
            try superDecoder().container(keyedBy: type)
        }

        func nestedUnkeyedContainer() throws -> any UnkeyedDecodingContainer { try superDecoder().unkeyedContainer() }
    }

    /// Reads properties by position. A nested container, as enums use, is preceded by its key.
    fileprivate struct Properties<Key: CodingKey>: KeyedDecodingContainerProtocol {
        let elements: Elements
        var codingPath: [any CodingKey] { [] }

        /// The key of the next nested container, by which an enum finds its case.
        var allKeys: [Key] {
            var list: RLPReader = elements.list
            guard let name = try? list.readBytes() else { return [] }
            return Key(stringValue: String(decoding: name, as: UTF8.self)).map { [$0] } ?? []
        }

        func contains(_ key: Key) -> Bool { !elements.isAtEnd }
        func decodeNil(forKey key: Key) throws -> Bool { try elements.decodeNil() }
        func decode<T: Decodable>(_ type: T.Type, forKey key: Key) throws -> T { try elements.decode(type) }
        func superDecoder() throws -> any Decoder { try elements.superDecoder() }

        func decodeIfPresent<T: Decodable>(_ type: T.Type, forKey key: Key) throws -> T? { try optional() }

        /// A missing property is nil, because the sender may have an earlier version of the type.
        func optional<T: Decodable>() throws -> T? { elements.isAtEnd ? nil : try elements.decode(T?.self) }

        func superDecoder(forKey key: Key) throws -> any Decoder {
            guard try elements.decode(String.self) == key.stringValue else { throw RLPError.invalidValue }
            return try elements.superDecoder()
        }

        func nestedContainer<Nested>(keyedBy type: Nested.Type, forKey key: Key) throws -> KeyedDecodingContainer<
            Nested
        > {
            try superDecoder(forKey: key).container(keyedBy: type)
        }

        func nestedUnkeyedContainer(forKey key: Key) throws -> any UnkeyedDecodingContainer {
            try superDecoder(forKey: key).unkeyedContainer()
        }
    }
}

// The standard library's defaults for these overloads expect the value without its list.
extension ValueDecoder.Properties {
    func decodeIfPresent(_ type: Bool.Type, forKey key: Key) throws -> Bool? { try optional() }
    func decodeIfPresent(_ type: String.Type, forKey key: Key) throws -> String? { try optional() }
    func decodeIfPresent(_ type: Double.Type, forKey key: Key) throws -> Double? { try optional() }
    func decodeIfPresent(_ type: Float.Type, forKey key: Key) throws -> Float? { try optional() }
    func decodeIfPresent(_ type: Int.Type, forKey key: Key) throws -> Int? { try optional() }
    func decodeIfPresent(_ type: Int8.Type, forKey key: Key) throws -> Int8? { try optional() }
    func decodeIfPresent(_ type: Int16.Type, forKey key: Key) throws -> Int16? { try optional() }
    func decodeIfPresent(_ type: Int32.Type, forKey key: Key) throws -> Int32? { try optional() }
    func decodeIfPresent(_ type: Int64.Type, forKey key: Key) throws -> Int64? { try optional() }
    func decodeIfPresent(_ type: Int128.Type, forKey key: Key) throws -> Int128? { try optional() }
    func decodeIfPresent(_ type: UInt.Type, forKey key: Key) throws -> UInt? { try optional() }
    func decodeIfPresent(_ type: UInt8.Type, forKey key: Key) throws -> UInt8? { try optional() }
    func decodeIfPresent(_ type: UInt16.Type, forKey key: Key) throws -> UInt16? { try optional() }
    func decodeIfPresent(_ type: UInt32.Type, forKey key: Key) throws -> UInt32? { try optional() }
    func decodeIfPresent(_ type: UInt64.Type, forKey key: Key) throws -> UInt64? { try optional() }
    func decodeIfPresent(_ type: UInt128.Type, forKey key: Key) throws -> UInt128? { try optional() }
}
