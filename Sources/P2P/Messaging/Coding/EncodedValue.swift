/// A `Codable` value in its wire form (docs/specs/message-values.md).
package struct EncodedValue: Hashable, Sendable {
    /// The maximum size of both parts together.
    package static let maxBytes: Int = 1_040_000

    /// The value as one RLP item, without keys or types.
    package var values: [UInt8]
    /// The keys and types of `values`. If it is empty, `values` is read by position.
    package var shape: [UInt8]

    /// The size of both parts together.
    package var byteCount: Int { values.count + shape.count }

    /// Wraps received bytes, which may be untrusted.
    package init(values: [UInt8], shape: [UInt8]) {
        self.values = values
        self.shape = shape
    }

    /// Encodes a value, within the receiver's limits. Its `init(from:)` runs only if it has written a key twice.
    package init(_ value: some Encodable) throws(MessageError) {
        let type: Any.Type = Swift.type(of: value)
        let tree = try MessageError.encoding(type) { try ValueEncoder.tree(of: value) }
        self.init(tree)
        if values.count > MessageProtocol.maxMessageBytes || byteCount > Self.maxBytes {
            values = tree.values(compact: true)
        }
        guard values.count <= MessageProtocol.maxMessageBytes else { throw .tooLarge(bytes: values.count) }
        guard byteCount <= Self.maxBytes else { throw .tooLarge(bytes: byteCount) }
        try MessageError.encoding(type) {
            let received = try ValueShape.parse(self)
            if received.hasRepeatedKey, let type = type as? any Codable.Type {
                try checkDecoding(of: received, as: type)
            }
        }
    }

    /// Writes a tree, without checking any limit.
    init(_ tree: ValueNode) {
        let values = tree.values(compact: tree.expandedCount > MessageCoding.maxValues)
        self.init(values: values, shape: ValueShape.describe(tree))
    }

    /// Decodes by key, or by position if there is no shape.
    package func decode<Value: Decodable>(as type: Value.Type = Value.self) throws(MessageError) -> Value {
        var mismatch: KeyMismatch?
        return try decode(as: type, mismatch: &mismatch)
    }

    package func decode<Value: Decodable>(as type: Value.Type, mismatch: inout KeyMismatch?) throws(MessageError)
        -> Value
    {
        do {
            return try read(type, mismatch: &mismatch)
        } catch {
            throw .coding("the message is not a valid \(type): \(error)")
        }
    }

    /// Like `decode`, but throws the decoder's own error.
    func read<Value: Decodable>(_ type: Value.Type, mismatch: inout KeyMismatch?) throws -> Value {
        guard !shape.isEmpty else { return try decodeByPosition(type) }
        let session = ValueDecoder.Session(byteCount: values.count)
        defer { mismatch = session.mismatch }
        return try decodeByKey(type, from: ValueShape.parse(self), session: session)
    }

    /// A type that tries `Int` before `Double` would turn 2.0 into 2. So after any conversion, a decoding without
    /// conversions takes precedence if it encodes to the received value.
    func decodeByKey<Value: Decodable>(_ type: Value.Type, from tree: ValueNode, session: ValueDecoder.Session? = nil)
        throws -> Value
    {
        let session = session ?? ValueDecoder.Session(byteCount: values.count)
        let value = try ValueDecoder.decode(type, from: tree, session: session)
        guard session.hasConverted else { return value }
        let strict = ValueDecoder.Session(byteCount: values.count, allowsConversion: false)
        guard let exact = try? ValueDecoder.decode(type, from: tree, session: strict),
            Self.tree(ofDecoded: exact)?.matches(tree) == true
        else { return value }
        return exact
    }

    func checkDecoding<Value: Codable>(of tree: ValueNode, as type: Value.Type) throws {
        let session = ValueDecoder.Session(byteCount: values.count)
        let value: Value
        do {
            value = try ValueDecoder.decode(type, from: tree, session: session)
        } catch let error where !(error is CodingFailure) {
            throw MessageError.coding("its own init(from:) refuses it: \(error)")
        }
        if session.hasOverwrittenKey, try !ValueEncoder.tree(of: value).matches(tree) {
            throw CodingFailure.duplicateKey
        }
    }

    /// Encodes a decoded value again; nil if that isn't possible.
    static func tree(ofDecoded value: some Decodable) -> ValueNode? {
        guard let value = value as? any Encodable else { return nil }
        return try? ValueEncoder.tree(of: value)
    }
}

extension MessageError {
    /// Reports any error of `body` as a failure to encode the type.
    static func encoding<Output>(_ type: Any.Type, _ body: () throws -> Output) throws(MessageError) -> Output {
        do { return try body() } catch { throw .coding("\(type) can't be encoded: \(error)") }
    }
}
