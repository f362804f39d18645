public import StarlingPrimitives

// Numbers, hashes and arrays as items of their own: `UInt64(rlp:)`, `hash.rlp`. Reader and writer have overloads for these types,
// which the compiler prefers to those for any `RLPCodable`.

extension UInt8: RLPCodable {}
extension UInt16: RLPCodable {}
extension UInt32: RLPCodable {}
extension UInt64: RLPCodable {}
extension Hash32: RLPCodable {}
extension Address: RLPCodable {}
extension NodeID: RLPCodable {}
extension PublicKey: RLPCodable {}

extension RLPEncodable where Self: FixedWidthInteger & UnsignedInteger {
    public func encode(to writer: inout RLPWriter) { writer.write(self) }
}

extension RLPDecodable where Self: FixedWidthInteger & UnsignedInteger {
    public init(from reader: inout RLPReader) throws(RLPError) { self = try reader.read(Self.self) }
}

extension RLPEncodable where Self: FixedBytes {
    public func encode(to writer: inout RLPWriter) { writer.write(self) }
}

extension RLPDecodable where Self: FixedBytes {
    public init(from reader: inout RLPReader) throws(RLPError) { self = try reader.read(Self.self) }
}

extension UInt256: RLPEncodable, RLPDecodable {
    public func encode(to writer: inout RLPWriter) { writer.write(self) }
    public init(from reader: inout RLPReader) throws(RLPError) { self = try reader.read(UInt256.self) }
}

extension Bool: RLPEncodable, RLPDecodable {
    public func encode(to writer: inout RLPWriter) { writer.write(self) }
    public init(from reader: inout RLPReader) throws(RLPError) { self = try reader.read(Bool.self) }
}

/// An array of bytes is a string, any other array a list.
extension Array: RLPEncodable where Element: RLPEncodable {
    public func encode(to writer: inout RLPWriter) {
        guard Element.self == UInt8.self else { return writer.write(list: self) }
        withUnsafeBytes { writer.write($0) }
    }
}

extension Array: RLPDecodable where Element: RLPDecodable {
    public init(from reader: inout RLPReader) throws(RLPError) {
        if Element.self == UInt8.self, let bytes = [UInt8](try reader.readBytes()) as? Self {
            self = bytes
        } else {
            self = try reader.readList(of: Element.self)
        }
    }
}
