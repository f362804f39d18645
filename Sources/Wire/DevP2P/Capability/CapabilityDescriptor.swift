/// What a connection knows of a capability: enough to negotiate it and to limit its ingress, but not its messages.
public struct CapabilityDescriptor: Sendable {
    /// Name and version, as in Hello.
    public var name: CapabilityName
    /// The number of message ids reserved for the capability.
    public var messageCount: UInt8
    /// The limits on what one peer may send.
    public var limits: IngressLimits

    /// Creates the descriptor of one version of a capability that reserves `messageCount` message ids.
    public init(name: CapabilityName, messageCount: UInt8, limits: IngressLimits) {
        self.name = name
        self.messageCount = messageCount
        self.limits = limits
    }
}
