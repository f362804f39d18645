/// A value that is encoded as exactly one RLP item.
public protocol RLPEncodable {
    /// Writes the value to `writer` as one item.
    func encode(to writer: inout RLPWriter)
}

/// A value that is decoded from exactly one RLP item.
public protocol RLPDecodable {
    /// Decodes the value from the next item of `reader`.
    init(from reader: inout RLPReader) throws(RLPError)
}

/// A value that is encoded as one RLP item, and decoded from it.
public typealias RLPCodable = RLPEncodable & RLPDecodable

extension RLPEncodable {
    /// The value's RLP encoding.
    @inlinable
    public var rlp: [UInt8] {
        var writer = RLPWriter()
        encode(to: &writer)
        return writer.bytes
    }
}

extension RLPDecodable {
    /// Decodes exactly one item. Trailing bytes are an error.
    @inlinable
    @_disfavoredOverload
    public init(rlp bytes: [UInt8]) throws(RLPError) { try self.init(rlp: bytes[...]) }

    /// Decodes exactly one item. Trailing bytes are an error.
    @inlinable
    @_disfavoredOverload
    public init(rlp bytes: ArraySlice<UInt8>) throws(RLPError) {
        var reader = RLPReader(bytes)
        try self.init(from: &reader)
        try reader.expectEnd()
    }
}
