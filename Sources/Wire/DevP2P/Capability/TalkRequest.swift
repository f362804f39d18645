public import Primitives

/// A request of an application's protocol that a node has sent over discv5 (TALKREQ). The node needn't be a peer, and
/// may be on another chain.
public struct TalkRequest: Hashable, Sendable {
    /// Identifies the request among those of this node.
    public let number: UInt64
    /// The node that has sent it.
    public let sender: NodeID
    /// The endpoint of discovery that it was sent from.
    public let endpoint: Endpoint
    /// The name of the protocol, one of `Capability.talkProtocols`.
    public let protocolName: String
    /// The request, of some 1,100 bytes at most.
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
