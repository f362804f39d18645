/// The parameters that a connection needs to negotiate a capability and to limit its inbound messages.
public struct CapabilityDescriptor: Sendable {
    /// The name and version advertised in Hello.
    public var name: CapabilityName
    /// The number of message ids reserved for the capability.
    public var messageCount: UInt8
    /// The per-peer limits on inbound messages.
    public var limits: IngressLimits
    /// Returns whether an inbound message only repeats gossip that the connection has just sent. The connection drops
    /// such a message.
    package var isDuplicate: (@Sendable (_ id: UInt8, _ payload: [UInt8], DuplicateFilter) -> Bool)?
    /// Names and describes the messages in metrics and traces. `CapabilityHost` sets it.
    package var messageType: (any VersionedMessage.Type)?

    /// Creates the descriptor of one version of a capability that reserves `messageCount` message ids.
    public init(name: CapabilityName, messageCount: UInt8, limits: IngressLimits) {
        self.name = name
        self.messageCount = messageCount
        self.limits = limits
    }
}
