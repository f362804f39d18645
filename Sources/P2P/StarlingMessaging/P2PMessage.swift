/// A value that nodes exchange. Declare a plain struct; `MessageCoding` derives its RLP encoding.
///
///     struct Vote: P2PMessage { let round: UInt64, block: [UInt8] }
public protocol P2PMessage: Codable, Sendable {
    /// The name that identifies the type on the wire, at most 64 bytes. The default is the type's unqualified name, so
    /// set it explicitly before you rename the type.
    static var messageName: String { get }
}

extension P2PMessage {
    public static var messageName: String { String(describing: Self.self) }
}

/// A message to which the receiver sends a typed response.
///
///     struct Add: P2PRequest { typealias Response = Int; let left, right: Int }
public protocol P2PRequest: P2PMessage {
    /// The type of the response.
    associatedtype Response: Codable & Sendable
}
