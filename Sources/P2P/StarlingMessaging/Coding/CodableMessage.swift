public import DevP2P
public import Primitives
public import RLP

/// The messages of a `Capability` as one `Codable` type, usually an enum. The wire format is derived by `MessageCoding`.
///
///     enum Message: CodableMessage { case ping(UInt64), pong(UInt64) }
///
/// All values share message ID 0. To implement a protocol with a given wire format, conform to `CapabilityMessage` instead.
public protocol CodableMessage: CapabilityMessage, Codable {}

extension CodableMessage {
    public static var reservedIDs: UInt8 { 1 }
    public var id: UInt8 { 0 }

    /// Traps if a custom `encode(to:)` throws.
    public func encode(into writer: inout RLPWriter) {
        do { writer.writeRaw(try MessageCoding.encode(self)) } catch { preconditionFailure("\(error)") }
    }

    public init(id: UInt8, payload: ArraySlice<UInt8>) throws(WireError) {
        do { self = try MessageCoding.decode(from: Array(payload)) } catch { throw .malformed(.invalidValue) }
    }
}

// `MessageCoding` writes these as byte strings. Other coders use hexadecimal text.
extension Hash32: Codable {}
extension Address: Codable {}
extension NodeID: Codable {}
extension PublicKey: Codable {}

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
