public import StarlingPrimitives

/// An application-level request received over discv5 (TALKREQ). The sender need not be a peer, and may be on another
/// chain.
public struct TalkRequest: Hashable, Sendable {
    /// Identifies the request among those of this node.
    public let number: UInt64
    /// The sender's node id.
    public let sender: NodeID
    /// The sender's discovery (UDP) endpoint.
    public let endpoint: Endpoint
    /// The name of the protocol, one of `Capability.talkProtocols`.
    public let protocolName: String
    /// The request payload, of at most about 1,100 bytes.
    public let message: [UInt8]

    /// Creates a request. `HostEffect.talkResponse` refers to it by `number`.
    public init(number: UInt64, sender: NodeID, endpoint: Endpoint, protocolName: String, message: [UInt8]) {
        self.number = number
        self.sender = sender
        self.endpoint = endpoint
        self.protocolName = protocolName
        self.message = message
    }
}
