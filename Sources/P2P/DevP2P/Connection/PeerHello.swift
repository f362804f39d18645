/// The content of the peer's Hello, and the capabilities negotiated from it.
public struct PeerHello: Sendable {
    /// The client name, such as `Geth/v1.16.0/linux-amd64/go1.25`. Untrusted.
    public let clientID: String
    /// The peer's version of the base protocol. Below 5, payloads are not compressed.
    public let p2pVersion: UInt64
    /// Legacy field, mostly 0.
    public let listenPort: UInt64
    /// All capabilities that the peer announces, in its order.
    public let capabilities: [CapabilityName]
    /// The shared capabilities, as indices into the node's list, ascending by name; never empty. Of each name only the
    /// highest common version is here.
    public let shared: [Int]

    /// Creates a negotiation result. `shared` indexes the local node's capability list, not `capabilities`.
    public init(
        clientID: String, p2pVersion: UInt64, listenPort: UInt64, capabilities: [CapabilityName], shared: [Int]
    ) {
        self.clientID = clientID
        self.p2pVersion = p2pVersion
        self.listenPort = listenPort
        self.capabilities = capabilities
        self.shared = shared
    }
}
