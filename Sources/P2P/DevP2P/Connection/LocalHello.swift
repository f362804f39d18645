/// The content of this node's Hello. The public key comes from the connection's identity.
public struct LocalHello: Sendable {
    /// The client name, such as `Starling/v0.1.0/linux-x86_64/swift6.3`. At most 256 bytes are sent.
    public var clientID: String
    /// All capabilities of this node, in the order of the node's list. Messages refer to a capability by its index in
    /// this list.
    public var capabilities: [CapabilityDescriptor]
    /// Legacy field: go-ethereum sends 0 and ignores the peer's.
    public var listenPort: UInt16

    /// Creates the content of a Hello. The order of `capabilities` defines their indices in messages and events.
    public init(clientID: String, capabilities: [CapabilityDescriptor], listenPort: UInt16 = 0) {
        self.clientID = clientID
        self.capabilities = capabilities
        self.listenPort = listenPort
    }
}
