import StarlingRLP

/// A type that the encoder writes itself, instead of calling `encode(to:)`.
protocol BuiltInEncodable {
    func encoded(by encoder: ValueEncoder) throws -> ValueNode
}

/// A type that the decoders read themselves, instead of calling `init(from:)`.
protocol BuiltInDecodable {
    static func decoded(from decoder: ValueDecoder) throws -> Self
    static func decoded(from decoder: PositionalDecoder) throws -> Self
}

extension Bool: BuiltInEncodable, BuiltInDecodable {
    func encoded(by encoder: ValueEncoder) -> ValueNode { ValueNode(.bool, bytes: rlp[...]) }

    static func decoded(from decoder: PositionalDecoder) throws -> Bool { try decoder.read(Bool.self) }

    static func decoded(from decoder: ValueDecoder) throws -> Bool {
        guard decoder.kind == .bool else { throw decoder.mismatch(self) }
        return try decoder.read(Bool.self)
    }
}

extension String: BuiltInEncodable, BuiltInDecodable {
    init(wireText bytes: ArraySlice<UInt8>) throws(RLPError) {
        guard let text = String(validating: bytes, as: UTF8.self) else { throw .invalidValue }
        self = text
    }

    func encoded(by encoder: ValueEncoder) -> ValueNode { ValueNode(.text, bytes: Array(utf8)[...]) }

    static func decoded(from decoder: PositionalDecoder) throws -> String {
        try String(wireText: decoder.readBytes())
    }

    static func decoded(from decoder: ValueDecoder) throws -> String {
        guard decoder.kind == .text else { throw decoder.mismatch(self) }
        return try decoder.validated { try String(wireText: decoder.leaf()) }
    }
}

extension BuiltInEncodable where Self: FixedWidthInteger {
    func encoded(by encoder: ValueEncoder) -> ValueNode {
        let bits = UInt128(truncatingIfNeeded: self)
        var writer = RLPWriter()
        writer.write(!Self.isSigned ? bits : self < 0 ? ~(bits << 1) : bits << 1)
        return ValueNode(Self.isSigned ? .signed : .unsigned, bytes: writer.bytes[...])
    }
}

extension BuiltInDecodable where Self: FixedWidthInteger {
    static func decoded(from decoder: PositionalDecoder) throws -> Self {
        let integer = try decoder.read(WideInteger.self)
        guard let value = isSigned ? Self(exactly: integer.signed) : Self(exactly: integer.unsigned) else {
            throw RLPError.integerOverflow
        }
        return value
    }

    static func decoded(from decoder: ValueDecoder) throws -> Self {
        try decoder.number(isSigned ? .signed : .unsigned) { Self(exactly: $0) }
    }
}

extension Int: BuiltInEncodable, BuiltInDecodable {}
extension Int8: BuiltInEncodable, BuiltInDecodable {}
extension Int16: BuiltInEncodable, BuiltInDecodable {}
extension Int32: BuiltInEncodable, BuiltInDecodable {}
extension Int64: BuiltInEncodable, BuiltInDecodable {}
extension Int128: BuiltInEncodable, BuiltInDecodable {}
extension UInt: BuiltInEncodable, BuiltInDecodable {}
extension UInt8: BuiltInEncodable, BuiltInDecodable {}
extension UInt16: BuiltInEncodable, BuiltInDecodable {}
extension UInt32: BuiltInEncodable, BuiltInDecodable {}
extension UInt64: BuiltInEncodable, BuiltInDecodable {}
extension UInt128: BuiltInEncodable, BuiltInDecodable {}

extension Double: BuiltInEncodable, BuiltInDecodable {
    func encoded(by encoder: ValueEncoder) -> ValueNode { ValueNode(.double, bytes: bitPattern.rlp[...]) }

    static func decoded(from decoder: PositionalDecoder) throws -> Double {
        Self(bitPattern: try decoder.read(UInt64.self)).counted(in: &decoder.session.nanCount)
    }

    static func decoded(from decoder: ValueDecoder) throws -> Double { try decoder.number(.double) { $0 } }
}

extension Float: BuiltInEncodable, BuiltInDecodable {
    func encoded(by encoder: ValueEncoder) -> ValueNode { ValueNode(.float, bytes: bitPattern.rlp[...]) }

    static func decoded(from decoder: PositionalDecoder) throws -> Float {
        Self(bitPattern: try decoder.read(UInt32.self)).counted(in: &decoder.session.nanCount)
    }

    static func decoded(from decoder: ValueDecoder) throws -> Float {
        if decoder.kind == .float {
            return Self(bitPattern: try decoder.read(UInt32.self)).counted(in: &decoder.session.nanCount)
        }
        return try decoder.number(.float) { $0.isNaN ? Float.nan : Float(exactly: $0) }
    }
}

extension FloatingPoint {
    fileprivate func counted(in nanCount: inout Int) -> Self {
        if isNaN { nanCount += 1 }
        return self
    }
}

private struct WideInteger: RLPDecodable {
    let unsigned: UInt128

    /// The number whose zigzag form this is.
    var signed: Int128 { Int128(truncatingIfNeeded: unsigned & 1 == 1 ? ~(unsigned >> 1) : unsigned >> 1) }

    init(from reader: inout RLPReader) throws(RLPError) { unsigned = try reader.read(UInt128.self) }
}

extension ValueDecoder {
    /// Reads a number of any kind that the type represents exactly.
    fileprivate func number<T: Numeric>(_ ownKind: ValueNode.Kind, exactly: (Double) -> T?) throws -> T {
        let value: T?
        switch kind {
        case .unsigned: value = T(exactly: try read(WideInteger.self).unsigned)
        case .signed: value = T(exactly: try read(WideInteger.self).signed)
        case .float: value = exactly(Double(Float(bitPattern: try read(UInt32.self))))
        case .double: value = exactly(Double(bitPattern: try read(UInt64.self)))
        case .bool, .text, .bytes, .data, .opaque, .record, .list, .optional, .omissible, .map, .pairs:
            throw mismatch(T.self)
        }
        guard let value else { throw DecodingError.dataCorrupted(context("the number doesn't fit in \(T.self)")) }
        if value != value { session.nanCount += 1 }
        if kind != ownKind { try convert(to: T.self) }
        return value
    }
}
