public import StarlingRLP

/// The message type of a capability without messages, which uses topics only.
///
/// It reserves one id, which stays unused, because some clients don't negotiate a capability without ids.
public enum NoMessages: CapabilityMessage {
    public static let reservedIDs: UInt8 = 1

    public var id: UInt8 { 0 }

    public func encode(into writer: inout RLPWriter) {}

    public init(id: UInt8, payload: ArraySlice<UInt8>) throws(WireError) { throw .unknownMessageID(id) }
}

extension Capability where Message == NoMessages {
    /// Never called: no message decodes.
    public mutating func received(_ message: Message, from peer: Peer, _ node: inout CapabilityContext<Self>) {}
}
