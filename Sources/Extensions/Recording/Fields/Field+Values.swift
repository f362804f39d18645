import StarlingEthCrypto
import StarlingNodeRecord
import StarlingPrimitives
import StarlingRLP
import StarlingSansIO

// Numbers, strings, arrays, keys and addresses.

extension UInt64: Field {
    func write(to out: FieldWriter) { out.number(self) }
    static func read(from fields: inout FieldReader) throws(MalformedField) -> Self { try fields.number() }
}

extension Int64: Field {
    func write(to out: FieldWriter) { out.number(UInt64(bitPattern: self)) }
    static func read(from fields: inout FieldReader) throws(MalformedField) -> Self {
        Self(bitPattern: try fields.number())
    }
}

extension Int: Field {
    func write(to out: FieldWriter) { Int64(self).write(to: out) }
    static func read(from fields: inout FieldReader) throws(MalformedField) -> Self {
        Self(truncatingIfNeeded: try fields.number())
    }
}

extension UInt16: Field {
    func write(to out: FieldWriter) { out.number(UInt64(self)) }
    static func read(from fields: inout FieldReader) throws(MalformedField) -> Self {
        try required(Self(exactly: fields.number()))
    }
}

extension UInt256: Field {
    func write(to out: FieldWriter) { out.bytes(minimalBytes) }
    static func read(from fields: inout FieldReader) throws(MalformedField) -> Self {
        try required(Self(bigEndian: fields.bytes()))
    }
}

extension Bool: Field {
    func write(to out: FieldWriter) { out.byte(self ? 1 : 0) }
    static func read(from fields: inout FieldReader) throws(MalformedField) -> Self { try fields.byte() != 0 }
}

extension String: Field {
    func write(to out: FieldWriter) {
        var text = self
        text.withUTF8 { _ = out.bytes(UnsafeRawBufferPointer($0)) }
    }

    static func read(from fields: inout FieldReader) throws(MalformedField) -> Self {
        Self(decoding: try fields.bytes(), as: UTF8.self)
    }
}

extension Optional: Field where Wrapped: Field {
    func write(to out: FieldWriter) { if let self { out.byte(1).put(self) } else { out.byte(0) } }
    static func read(from fields: inout FieldReader) throws(MalformedField) -> Self {
        try fields.byte() == 0 ? .none : .some(fields.take(Wrapped.self))
    }
}

extension Array: Field where Element: Field {
    func write(to out: FieldWriter) {
        out.put(count)
        for element in self { out.put(element) }
    }

    static func read(from fields: inout FieldReader) throws(MalformedField) -> Self {
        var elements: [Element] = []
        for _ in 0..<(try fields.number()) { elements.append(try fields.take()) }
        return elements
    }
}

extension Field where Self: FixedBytes & RLPCodable {
    func write(to out: FieldWriter) { withUnsafeBytes { _ = out.bytes($0) } }
    static func read(from fields: inout FieldReader) throws(MalformedField) -> Self {
        try required(Self(fields.bytes()))
    }
}

extension Field where Self: RawRepresentable<String> {
    func write(to out: FieldWriter) { out.put(rawValue) }
    static func read(from fields: inout FieldReader) throws(MalformedField) -> Self {
        try required(Self(rawValue: fields.take()))
    }
}

extension Field where Self: RawRepresentable<UInt8> {
    func write(to out: FieldWriter) { out.byte(rawValue) }
    static func read(from fields: inout FieldReader) throws(MalformedField) -> Self {
        try required(Self(rawValue: fields.byte()))
    }
}

extension Field where Self: RLPEncodable & RLPDecodable {
    func write(to out: FieldWriter) { out.bytes(rlp) }
    static func read(from fields: inout FieldReader) throws(MalformedField) -> Self {
        try required(try? Self(rlp: fields.bytes()))
    }
}

extension Hash32: Field {}
extension Address: Field {}
extension NodeID: Field {}
extension PublicKey: Field {}
extension AddressFamilies: Field {}

extension PrivateKey: Field {
    func write(to out: FieldWriter) { out.bytes(bytes) }
    static func read(from fields: inout FieldReader) throws(MalformedField) -> Self {
        try required(try? Self(fields.bytes()))
    }
}

extension Instant: Field {
    func write(to out: FieldWriter) { out.put(nanoseconds) }
    static func read(from fields: inout FieldReader) throws(MalformedField) -> Self {
        Self(nanoseconds: try fields.take())
    }
}

extension Duration: Field {
    func write(to out: FieldWriter) { out.put(nanoseconds) }
    static func read(from fields: inout FieldReader) throws(MalformedField) -> Self {
        .nanoseconds(try fields.take(Int64.self))
    }
}

// Doesn't use the address's bytes, because they omit the zone of a link-local address.
extension IPAddress: Field {
    func write(to out: FieldWriter) {
        switch self {
        case .v4(let bits): out.byte(4).number(UInt64(bits))
        case .v6(let high, let low): out.byte(6).number(high).number(low)
        }
    }

    static func read(from fields: inout FieldReader) throws(MalformedField) -> Self {
        switch try fields.byte() {
        case 4: try .v4(required(UInt32(exactly: fields.number())))
        case 6: try .v6(fields.take(), fields.take())
        default: throw MalformedField()
        }
    }
}

extension Endpoint: Field {
    func write(to out: FieldWriter) { out.put(ip).put(port) }
    static func read(from fields: inout FieldReader) throws(MalformedField) -> Self {
        try Self(ip: fields.take(), port: fields.take())
    }
}

extension NodeRecord: Field {
    func write(to out: FieldWriter) { out.bytes(encoded) }
    static func read(from fields: inout FieldReader) throws(MalformedField) -> Self {
        try required(try? Self(encoded: fields.bytes()))
    }
}

extension NodeReference: Field {
    func write(to out: FieldWriter) {
        switch self {
        case .contact(let node):
            out.byte(0).put(node.publicKey).put(node.ip).put(node.udpPort).put(node.tcpPort).put(node.record)
        case .named(let url): out.byte(1).put(url.description)
        }
    }

    static func read(from fields: inout FieldReader) throws(MalformedField) -> Self {
        switch try fields.byte() {
        case 0:
            try .contact(
                NodeContact(
                    publicKey: fields.take(), ip: fields.take(), udpPort: fields.take(), tcpPort: fields.take(),
                    record: fields.take(NodeRecord?.self)))
        case 1: try .named(required(try? EnodeURL(fields.take(String.self))))
        default: throw MalformedField()
        }
    }
}
