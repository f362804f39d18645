import StarlingRLP

/// The `Decoder` for values without keys and types (`ValueShape`). Each instance reads one RLP item, and properties are
/// read in order.
struct PositionalDecoder: Decoder, SingleValueDecodingContainer {
    /// The state that the decoders of one message share.
    final class Session {
        /// For some `CodingKey` types, the position of each key. It overrides the order in which they are read.
        var positions: [ObjectIdentifier: [String: Int]] = [:]
        /// The number of NaNs that have been read.
        var nanCount: Int = 0
        /// Invalid RLP or an exceeded limit. It fails the message even if `init(from:)` catches the error.
        fileprivate(set) var failure: RLPError?
        /// A one-byte item can decode to a large struct, so bytes alone don't bound memory.
        private var values: Int = MessageCoding.maxValues

        fileprivate func count(_ count: Int, atDepth depth: Int) throws(RLPError) {
            values -= count
            if values < 0 { failure = .tooMany(limit: MessageCoding.maxValues) }
            if count > 0, depth >= MessageCoding.maxDepth { failure = .tooDeep }
            if let failure { throw failure }
        }
    }

    let session: Session
    private let item: RLPReader
    private let depth: Int

    var codingPath: [any CodingKey] { [] }
    var userInfo: [CodingUserInfoKey: Any] { [:] }
    var isList: Bool { item.nextIsList == true }

    /// Takes the next item of `reader`.
    private init(_ reader: inout RLPReader, depth: Int, session: Session) throws(RLPError) {
        try session.count(1, atDepth: depth)
        guard !reader.isAtEnd else { throw .truncated }
        do {
            item = RLPReader(try reader.readRaw())
        } catch {
            session.failure = error
            throw error
        }
        self.depth = depth
        self.session = session
    }

    /// Decodes exactly one RLP item.
    static func decode<T: Decodable>(_ type: T.Type, from bytes: [UInt8], session: Session = Session()) throws -> T {
        var reader = RLPReader(bytes)
        let value = try PositionalDecoder(&reader, depth: 0, session: session).value(type)
        if let failure = session.failure { throw failure }
        try reader.expectEnd()
        return value
    }

    /// Decodes this decoder's item.
    func value<T: Decodable>(_ type: T.Type) throws -> T {
        if let type = type as? any BuiltInDecodable.Type, let value = try type.decoded(from: self) as? T {
            return value
        }
        if let type = type as? any RLPDecodable.Type, let value = try read(type) as? T { return value }
        guard let data = FoundationData.matching(type) else { return try T(from: self) }
        var reader = item
        let bytes = try FoundationData.readList(from: &reader)
        try session.count(bytes.count / ValueDecoder.Session.bytesPerStep, atDepth: depth + 1)
        return try FoundationData.make(data, from: bytes)
    }

    /// Reads the item with the type's own RLP decoding.
    func read<T: RLPDecodable>(_ type: T.Type) throws(RLPError) -> T {
        var reader = item
        return try T(from: &reader)
    }

    /// Reads the item as a byte string.
    func readBytes() throws(RLPError) -> ArraySlice<UInt8> {
        var reader = item
        return try reader.readBytes()
    }

    /// Opens the item as a list.
    func elements() throws(RLPError) -> Elements {
        var reader = item
        return Elements(try reader.readList(), depth: depth + 1, session: session)
    }

    func container<Key>(keyedBy type: Key.Type) throws -> KeyedDecodingContainer<Key> {
        let positions = session.positions[ObjectIdentifier(type)]
        return KeyedDecodingContainer(Properties(elements: try elements(), positions: positions))
    }

    func unkeyedContainer() throws -> any UnkeyedDecodingContainer { try elements() }

    func singleValueContainer() -> any SingleValueDecodingContainer { self }

    func decodeNil() -> Bool { item.remaining == [0xc0] }

    func decode<T: Decodable>(_ type: T.Type) throws -> T {
        var reader = item
        return try PositionalDecoder(&reader, depth: depth + 1, session: session).value(type)
    }

    /// A cursor over the items of a list.
    final class Elements: UnkeyedDecodingContainer {
        fileprivate var list: RLPReader
        private let start: RLPReader
        private let depth: Int
        private let session: Session

        let codingPath: [any CodingKey] = []
        let count: Int? = nil
        private(set) var currentIndex: Int = 0
        /// Also true once the message has failed, which ends a loop that ignores errors.
        var isAtEnd: Bool { list.isAtEnd || session.failure != nil }

        fileprivate init(_ list: RLPReader, depth: Int, session: Session) {
            self.list = list
            start = list
            self.depth = depth
            self.session = session
        }

        func decodeNil() throws -> Bool {
            guard list.remaining.first == 0xc0 else { return false }
            _ = try next()
            return true
        }

        func decode<T: Decodable>(_ type: T.Type) throws -> T { try next().value(type) }
        func superDecoder() throws -> any Decoder { try next() }
        func nestedUnkeyedContainer() throws -> any UnkeyedDecodingContainer { try next().unkeyedContainer() }

        func nestedContainer<Nested>(keyedBy type: Nested.Type) throws -> KeyedDecodingContainer<Nested> {
            try next().container(keyedBy: type)
        }

        fileprivate func seek(to position: Int) throws(RLPError) {
            guard position != currentIndex else { return }
            list = start
            for _ in 0..<position where !list.isAtEnd { try list.skip() }
            currentIndex = position
        }

        private func next() throws(RLPError) -> PositionalDecoder {
            currentIndex += 1
            return try PositionalDecoder(&list, depth: depth, session: session)
        }
    }

    /// Reads properties by position. A nested container, as enums use, is preceded by its key.
    fileprivate struct Properties<Key: CodingKey>: KeyedDecodingContainerProtocol {
        let elements: Elements
        let positions: [String: Int]?
        var codingPath: [any CodingKey] { [] }

        /// The key of the next nested container, by which an enum finds its case.
        var allKeys: [Key] {
            var list = elements.list
            guard let name = try? list.readBytes() else { return [] }
            return Key(stringValue: String(decoding: name, as: UTF8.self)).map { [$0] } ?? []
        }

        func contains(_ key: Key) -> Bool { (try? cursor(key).isAtEnd) == false }
        func decodeNil(forKey key: Key) throws -> Bool { try cursor(key).decodeNil() }
        func decode<T: Decodable>(_ type: T.Type, forKey key: Key) throws -> T { try cursor(key).decode(type) }
        func decodeIfPresent<T: Decodable>(_ type: T.Type, forKey key: Key) throws -> T? { try optional(key) }
        func superDecoder() throws -> any Decoder { try cursor(PathKey.superclass).superDecoder() }

        func superDecoder(forKey key: Key) throws -> any Decoder {
            guard try cursor(key).decode(String.self) == key.stringValue else { throw RLPError.invalidValue }
            return try elements.superDecoder()
        }

        func nestedContainer<Nested>(
            keyedBy type: Nested.Type, forKey key: Key
        ) throws -> KeyedDecodingContainer<Nested> {
            try superDecoder(forKey: key).container(keyedBy: type)
        }

        func nestedUnkeyedContainer(forKey key: Key) throws -> any UnkeyedDecodingContainer {
            try superDecoder(forKey: key).unkeyedContainer()
        }

        /// A missing property is nil, because the sender may have an earlier version of the type.
        private func optional<T: Decodable>(_ key: Key) throws -> T? {
            try cursor(key).isAtEnd ? nil : elements.decode(T?.self)
        }

        private func cursor(_ key: some CodingKey) throws -> Elements {
            if let position = positions?[key.stringValue] { try elements.seek(to: position) }
            return elements
        }
    }
}

// The standard library's defaults for these overloads expect the value without its list.
extension PositionalDecoder.Properties {
    func decodeIfPresent(_ type: Bool.Type, forKey key: Key) throws -> Bool? { try optional(key) }
    func decodeIfPresent(_ type: String.Type, forKey key: Key) throws -> String? { try optional(key) }
    func decodeIfPresent(_ type: Double.Type, forKey key: Key) throws -> Double? { try optional(key) }
    func decodeIfPresent(_ type: Float.Type, forKey key: Key) throws -> Float? { try optional(key) }
    func decodeIfPresent(_ type: Int.Type, forKey key: Key) throws -> Int? { try optional(key) }
    func decodeIfPresent(_ type: Int8.Type, forKey key: Key) throws -> Int8? { try optional(key) }
    func decodeIfPresent(_ type: Int16.Type, forKey key: Key) throws -> Int16? { try optional(key) }
    func decodeIfPresent(_ type: Int32.Type, forKey key: Key) throws -> Int32? { try optional(key) }
    func decodeIfPresent(_ type: Int64.Type, forKey key: Key) throws -> Int64? { try optional(key) }
    func decodeIfPresent(_ type: Int128.Type, forKey key: Key) throws -> Int128? { try optional(key) }
    func decodeIfPresent(_ type: UInt.Type, forKey key: Key) throws -> UInt? { try optional(key) }
    func decodeIfPresent(_ type: UInt8.Type, forKey key: Key) throws -> UInt8? { try optional(key) }
    func decodeIfPresent(_ type: UInt16.Type, forKey key: Key) throws -> UInt16? { try optional(key) }
    func decodeIfPresent(_ type: UInt32.Type, forKey key: Key) throws -> UInt32? { try optional(key) }
    func decodeIfPresent(_ type: UInt64.Type, forKey key: Key) throws -> UInt64? { try optional(key) }
    func decodeIfPresent(_ type: UInt128.Type, forKey key: Key) throws -> UInt128? { try optional(key) }
}
