public import StarlingPrimitives

// Inlinable, so that each is specialised for the type that it reads.
extension RLPReader {
    /// Reads a byte string of exactly the type's size.
    @inlinable
    public mutating func read<Value: FixedBytes>(_ type: Value.Type = Value.self) throws(RLPError) -> Value {
        try Value(filledBy: { (bytes) throws(RLPError) in try readBytes(into: bytes) })
    }

    /// Reads a canonically encoded unsigned integer of at most 128 bits.
    @inlinable
    public mutating func read<Value: FixedWidthInteger & UnsignedInteger>(
        _ type: Value.Type = Value.self
    ) throws(RLPError) -> Value {
        let maxBytes = Value.bitWidth / 8
        if maxBytes <= 8 { return Value(truncatingIfNeeded: try readInteger(maxBytes: maxBytes)) }
        precondition(maxBytes <= 16, "larger numbers are read as UInt256")
        let limbs = try readLargeInteger(maxBytes: maxBytes).limbs
        return Value(truncatingIfNeeded: limbs.1) << 64 | Value(truncatingIfNeeded: limbs.0)
    }

    /// Reads a canonically encoded unsigned integer of at most 256 bits.
    public mutating func read(_ type: UInt256.Type = UInt256.self) throws(RLPError) -> UInt256 {
        try readLargeInteger(maxBytes: 32)
    }

    /// Reads a Boolean: 0x80 is false, and 0x01 is true.
    public mutating func read(_ type: Bool.Type = Bool.self) throws(RLPError) -> Bool {
        switch try read(UInt8.self) {
        case 0: false
        case 1: true
        default: throw .invalidValue
        }
    }

    /// Decodes an `RLPDecodable` value from the next item.
    @inlinable
    @_disfavoredOverload
    public mutating func read<Value: RLPDecodable>(_ type: Value.Type = Value.self) throws(RLPError) -> Value {
        try Value(from: &self)
    }

    /// Reads a list of at most `limit` values. The limit is checked before each value is decoded.
    @inlinable
    @_disfavoredOverload
    public mutating func readList<Value: RLPDecodable>(
        of type: Value.Type = Value.self, limit: Int = .max
    ) throws(RLPError) -> [Value] {
        try readList(limit: limit) { (list) throws(RLPError) in try Value(from: &list) }
    }

    /// Reads a list of at most `limit` fixed-size byte strings.
    @inlinable
    public mutating func readList<Value: FixedBytes>(
        of type: Value.Type = Value.self, limit: Int = .max
    ) throws(RLPError) -> [Value] {
        try readList(limit: limit) { (list) throws(RLPError) in try list.read(Value.self) }
    }

    /// Reads a list of at most `limit` elements, calling `body` to decode each.
    @inlinable
    public mutating func readList<Value>(
        limit: Int, _ body: (inout RLPReader) throws(RLPError) -> Value
    ) throws(RLPError) -> [Value] {
        var list = try readList()
        var values: [Value] = []
        while !list.isAtEnd {
            guard values.count < limit else { throw .tooMany(limit: limit) }
            values.append(try body(&list))
        }
        return values
    }
}
