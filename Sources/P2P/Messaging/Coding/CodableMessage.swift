public import StarlingDevP2P
public import StarlingRLP

/// The messages of a `Capability` as one `Codable` type, usually an enum. The wire format is derived by `MessageCoding`.
///
///     enum Message: CodableMessage { case ping(UInt64), pong(UInt64) }
///
/// All values share message ID 0. To implement a protocol with a given wire format, conform to `CapabilityMessage` instead.
public protocol CodableMessage: CapabilityMessage, Codable {}

extension CodableMessage {
    public static var reservedIDs: UInt8 { 1 }
    public var id: UInt8 { 0 }

    public static func traceName(of id: UInt8) -> String? { "Message" }
    public var traceSummary: String? { String(describing: self) }

    /// Traps if a custom `encode(to:)` throws. The receiver refuses a value beyond the limits of `MessageCoding`.
    public func encode(into writer: inout RLPWriter) {
        if let bytes = try? MessageCoding.encode(self) { return writer.writeRaw(bytes) }
        do { writer.writeRaw(try MessageCoding.encodeUnchecked(self)) } catch { preconditionFailure("\(error)") }
    }

    public init(id: UInt8, payload: ArraySlice<UInt8>) throws(WireError) {
        do { self = try MessageCoding.decode(from: Array(payload)) } catch { throw .malformed(.invalidValue) }
    }
}
