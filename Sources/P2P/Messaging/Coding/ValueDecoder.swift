import StarlingRLP

/// The `Decoder` for values that come with a *shape*, which lists their keys and types (`ValueShape`). It finds
/// properties by key and checks types, as a JSON decoder does.
final class ValueDecoder: Decoder {
    /// The state that the decoders of one message share.
    final class Session {
        static let stepsPerValue: Int = 8
        static let bytesPerStep: Int = 32

        /// Whether a value may be read as a related kind, such as an integer as a `Double`.
        let allowsConversion: Bool
        var hasConverted: Bool = false
        var hasOverwrittenKey: Bool = false
        var mismatch: KeyMismatch?
        /// The number of NaNs that have been read.
        var nanCount: Int = 0
        /// An exceeded limit. It fails the message even if `init(from:)` catches the error.
        var failure: CodingFailure?
        /// Limits the values in items that are decoded by position.
        let positional: PositionalDecoder.Session = .init()
        /// Bounds the work of a recursive type that tries alternatives, which can be exponential in the depth.
        private var steps: Int

        init(byteCount: Int, allowsConversion: Bool = true) {
            self.allowsConversion = allowsConversion
            steps = min(65_536 + 256 * byteCount, Self.stepsPerValue * MessageCoding.maxValues + byteCount)
        }

        func charge(_ count: Int) {
            steps -= count
            if steps < 0 { failure = .tooMuchWork }
        }
    }

    let node: ValueNode
    let session: Session
    private let parent: ValueDecoder?
    private let key: (any CodingKey)?
    private let depth: Int

    var userInfo: [CodingUserInfoKey: Any] { [:] }

    var codingPath: [any CodingKey] {
        session.charge(depth / 8)
        return sequence(first: self) { $0.parent }.compactMap { $0.key }.reversed()
    }

    private init(_ node: ValueNode, key: (any CodingKey)?, parent: ValueDecoder?, session: Session) {
        self.node = node
        self.key = key
        self.parent = parent
        self.session = session
        depth = parent.map { $0.depth + 1 } ?? 0
    }

    static func decode<T: Decodable>(_ type: T.Type, from root: ValueNode, session: Session) throws -> T {
        let result = Result { try ValueDecoder(root, key: nil, parent: nil, session: session).value(type) }
        if let failure = session.failure { throw failure }
        if let failure = session.positional.failure { throw failure }
        return try result.get()
    }

    /// Returns the decoder of a value inside this one.
    func child(_ node: ValueNode, key: (any CodingKey)? = nil) throws -> ValueDecoder {
        session.charge(1)
        if depth >= MessageCoding.maxRecursion { session.failure = .tooDeep }
        if let failure = session.failure { throw failure }
        return ValueDecoder(node, key: key, parent: self, session: session)
    }

    /// Decodes this decoder's node.
    func value<T: Decodable>(_ type: T.Type) throws -> T {
        if let type = type as? any BuiltInDecodable.Type, let value = try type.decoded(from: self) as? T {
            return value
        }
        if kind == .opaque, type is any RLPDecodable.Type || type is any RLPEncodable.Type {
            let item = Array(leaf())
            return try validated { try PositionalDecoder.decode(type, from: item, session: session.positional) }
        }
        if let data = FoundationData.matching(type) {
            if kind != .data { try convert(to: type) }
            return try FoundationData.make(data, from: kind == .data ? Array(leaf()) : value([UInt8].self))
        }
        return try T(from: self)
    }

    /// The kind of the value inside any optionals.
    var kind: ValueNode.Kind { node.unwrapped.kind }

    /// Returns the bytes of the value inside any optionals.
    func leaf() -> ArraySlice<UInt8> {
        let bytes = node.unwrapped.bytes
        session.charge(bytes.count / Session.bytesPerStep)
        return bytes
    }

    /// Reads the RLP item of a leaf.
    func read<T: RLPDecodable>(_ type: T.Type) throws -> T { try validated { try T(rlp: leaf()) } }

    /// Records that the value is read as another kind, or throws if the session doesn't allow that.
    func convert(to type: Any.Type) throws {
        guard session.allowsConversion else { throw mismatch(type) }
        session.hasConverted = true
    }

    /// Reports any error as a `DecodingError`, which is what an `init(from:)` catches.
    func validated<T>(_ body: () throws -> T) throws -> T {
        do { return try body() } catch { throw DecodingError.dataCorrupted(context("\(error)")) }
    }

    func mismatch(_ type: Any.Type) -> DecodingError {
        node.isNil
            ? .valueNotFound(type, context("the value is nil"))
            : .typeMismatch(type, context("the value has another type"))
    }

    func context(_ text: String) -> DecodingError.Context { .init(codingPath: codingPath, debugDescription: text) }

    func container<Key>(keyedBy type: Key.Type) throws -> KeyedDecodingContainer<Key> {
        KeyedDecodingContainer(try Properties<Key>(self))
    }

    func unkeyedContainer() throws -> any UnkeyedDecodingContainer { try Elements(self) }

    func singleValueContainer() -> any SingleValueDecodingContainer { self }
}

extension ValueDecoder: SingleValueDecodingContainer {
    func decodeNil() -> Bool { node.isNil }
    func decode<T: Decodable>(_ type: T.Type) throws -> T { try child(node).value(type) }
    func decode(_ type: Int128.Type) throws -> Int128 { try child(node).value(type) }
    func decode(_ type: UInt128.Type) throws -> UInt128 { try child(node).value(type) }
}
