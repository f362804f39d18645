/// A value that nodes exchange. Declare a plain struct; its encoding is derived from `Codable`.
///
///     struct Vote: P2PMessage { let round: UInt64, block: [UInt8] }
public protocol P2PMessage: Codable, Sendable {
    /// The name that identifies the type on the wire, at most 255 bytes. Define it before you rename or move the type.
    ///
    /// The default includes the enclosing types but not the module, as in `Get.Request`.
    static var messageName: String { get }
}

extension P2PMessage {
    public static var messageName: String { MessageName.defaultName(of: Self.self).text }
}

/// A message to which the receiver sends a typed response.
///
///     struct Add: P2PRequest { typealias Response = Int; let left, right: Int }
public protocol P2PRequest: P2PMessage {
    /// The type of the response, or `NoResponse`.
    associatedtype Response: Codable & Sendable
}

/// The `Response` of a request whose handler returns no value. The requester still learns whether the handler succeeded.
public struct NoResponse: Codable, Hashable, Sendable {
    /// Creates the type's only value.
    public init() {}
}
