public import StarlingDevP2P
public import StarlingEthCrypto
public import StarlingNodeRecord
public import StarlingPrimitives
import StarlingRLP
public import StarlingSansIO

// `PrivateKey` is deliberately not `Codable`, so that a message can't contain one by accident.

// `MessageCoding` writes these as byte strings. Other coders use hexadecimal text.
extension Hash32: Codable {}
extension Address: Codable {}
extension NodeID: Codable {}
extension PublicKey: Codable {}
extension TopicMessageID: Codable {}

extension FixedBytes where Self: Codable {
    /// Decodes hexadecimal text.
    public init(from decoder: any Decoder) throws {
        let container: any SingleValueDecodingContainer = try decoder.singleValueContainer()
        guard let value = Self(hex: try container.decode(String.self)) else {
            throw DecodingError.dataCorruptedError(
                in: container, debugDescription: "expected \(Self.byteCount) bytes in hex")
        }
        self = value
    }

    /// Encodes as hexadecimal text with the prefix `0x`.
    public func encode(to encoder: any Encoder) throws {
        var container: any SingleValueEncodingContainer = encoder.singleValueContainer()
        try container.encode("0x" + hex)
    }
}

extension Signature: Codable {
    /// Decodes 65 bytes in hexadecimal text.
    public init(from decoder: any Decoder) throws {
        self = try decoder.parseText { [UInt8](hex: $0).flatMap { Signature($0) } }
    }

    /// Encodes as 65 bytes in hexadecimal text.
    public func encode(to encoder: any Encoder) throws { try encoder.writeText("0x" + Hex.encode(bytes)) }
}

extension UInt256: Codable {
    /// Decodes decimal text.
    public init(from decoder: any Decoder) throws { self = try decoder.parseText { UInt256($0) } }

    /// Encodes as decimal text.
    public func encode(to encoder: any Encoder) throws { try encoder.writeText(description) }
}

extension IPAddress: Codable {
    /// Decodes text such as `10.0.0.1`.
    public init(from decoder: any Decoder) throws { self = try decoder.parseText { IPAddress($0) } }

    /// Encodes as text such as `10.0.0.1`.
    public func encode(to encoder: any Encoder) throws { try encoder.writeText(of: self) { IPAddress($0) } }
}

extension Endpoint: Codable {
    /// Decodes text such as `10.0.0.1:30303`.
    public init(from decoder: any Decoder) throws { self = try decoder.parseText { Endpoint($0) } }

    /// Encodes as text such as `10.0.0.1:30303`.
    public func encode(to encoder: any Encoder) throws { try encoder.writeText(of: self) { Endpoint($0) } }
}

extension EnodeURL: Codable {
    /// Decodes text that begins with `enode://`.
    public init(from decoder: any Decoder) throws { self = try decoder.parseText { try? EnodeURL($0) } }

    /// Encodes as text that begins with `enode://`.
    public func encode(to encoder: any Encoder) throws { try encoder.writeText(of: self) { try? EnodeURL($0) } }
}

extension NodeRecord: Codable {
    /// Decodes text that begins with `enr:`.
    public init(from decoder: any Decoder) throws { self = try decoder.parseText { try? NodeRecord(text: $0) } }

    /// Encodes as text that begins with `enr:`.
    public func encode(to encoder: any Encoder) throws { try encoder.writeText(description) }
}

extension Instant: Codable {
    /// Decodes a number of nanoseconds.
    public init(from decoder: any Decoder) throws { self.init(nanoseconds: try Int64(from: decoder)) }

    /// Encodes as a number of nanoseconds.
    public func encode(to encoder: any Encoder) throws { try nanoseconds.encode(to: encoder) }
}

extension NodeContact: Codable {
    private struct Coded: Codable {
        let publicKey: PublicKey
        let ip: IPAddress
        let udpPort: UInt16
        let tcpPort: UInt16
        let record: NodeRecord?
    }

    /// Decodes a contact, and derives its ID from its key. Throws if it has another node's record.
    public init(from decoder: any Decoder) throws {
        let coded = try Coded(from: decoder)
        if let record = coded.record, record.publicKey != coded.publicKey { throw decoder.invalid(Self.self) }
        self.init(
            publicKey: coded.publicKey, ip: coded.ip, udpPort: coded.udpPort, tcpPort: coded.tcpPort,
            record: coded.record)
    }

    /// Encodes the key, the address, the ports and the record.
    public func encode(to encoder: any Encoder) throws {
        try Coded(publicKey: publicKey, ip: ip, udpPort: udpPort, tcpPort: tcpPort, record: record).encode(to: encoder)
    }
}

extension NodeReference: Codable {
    private enum Coded: Codable {
        case contact(node: NodeContact)
        case named(url: EnodeURL)
    }

    /// Decodes a contact, or a URL with a host name.
    public init(from decoder: any Decoder) throws {
        switch try Coded(from: decoder) {
        case .contact(let node): self = .contact(node)
        case .named(let url): self = .named(url)
        }
    }

    /// Encodes the case and its value.
    public func encode(to encoder: any Encoder) throws {
        switch self {
        case .contact(let node): try Coded.contact(node: node).encode(to: encoder)
        case .named(let url): try Coded.named(url: url).encode(to: encoder)
        }
    }
}

extension CapabilityName: Codable {
    private struct Coded: Codable {
        let name: String
        let version: UInt64
    }

    /// Decodes the name and the version.
    public init(from decoder: any Decoder) throws {
        let coded = try Coded(from: decoder)
        self.init(coded.name, version: coded.version)
    }

    /// Encodes the name and the version.
    public func encode(to encoder: any Encoder) throws { try Coded(name: name, version: version).encode(to: encoder) }
}

extension Topic: Codable {
    private struct Coded: Codable {
        let name: [UInt8]
        let publishers: [NodeID]
    }

    /// Decodes a topic. Throws unless its name has 1 to 64 bytes.
    public init(from decoder: any Decoder) throws {
        let coded = try Coded(from: decoder)
        guard let topic = Topic(bytes: coded.name) else { throw decoder.invalid(Self.self) }
        self = topic
        guard !coded.publishers.isEmpty else { return }
        guard let name = String(validating: coded.name, as: UTF8.self) else { throw decoder.invalid(Self.self) }
        self = Topic(name, publishers: Set(coded.publishers))
    }

    /// Encodes the bytes of the name, and the publishers.
    public func encode(to encoder: any Encoder) throws {
        try Coded(name: bytes, publishers: publishers.sorted()).encode(to: encoder)
    }
}

/// A byte string whose RLP conformance is in a higher module. Its encoding must not depend on the linked modules.
protocol BuiltInByteString: BuiltInEncodable, BuiltInDecodable, Decodable {
    var bytes: [UInt8] { get }
    init?(_ bytes: [UInt8])
}

extension Signature: BuiltInByteString {}
extension TopicMessageID: BuiltInByteString {}

extension BuiltInByteString {
    func encoded(by encoder: ValueEncoder) -> ValueNode { ValueNode(.opaque, bytes: bytes.rlp[...]) }

    static func decoded(from decoder: PositionalDecoder) throws -> Self {
        guard let value = Self(try decoder.read([UInt8].self)) else { throw decoder.invalid(self) }
        return value
    }

    static func decoded(from decoder: ValueDecoder) throws -> Self {
        guard decoder.kind == .opaque else { return try Self(from: decoder) }
        guard let value = Self(try decoder.read([UInt8].self)) else { throw decoder.invalid(self) }
        return value
    }
}

extension Decoder {
    fileprivate func invalid(_ type: Any.Type) -> DecodingError {
        .dataCorrupted(.init(codingPath: codingPath, debugDescription: "the value is not a valid \(type)"))
    }

    /// No valid text exceeds 512 bytes, and the limit bounds the recursion of the parsers.
    fileprivate func parseText<Value>(_ parse: (String) -> Value?) throws -> Value {
        let text = try singleValueContainer().decode(String.self)
        guard text.utf8.count <= 512, let value = parse(text) else { throw invalid(Value.self) }
        return value
    }
}

extension Encoder {
    fileprivate func writeText(_ text: String) throws {
        var container = singleValueContainer()
        try container.encode(text)
    }

    /// Throws for a value that its text doesn't preserve, such as a URL with an invalid host name.
    fileprivate func writeText<Value: Equatable & CustomStringConvertible>(
        of value: Value, parse: (String) -> Value?
    ) throws {
        let text = value.description
        guard parse(text) == value else {
            let reason = "\(text) is not a valid \(Value.self) in canonical form"
            throw EncodingError.invalidValue(value, .init(codingPath: codingPath, debugDescription: reason))
        }
        try writeText(text)
    }
}
