public import StarlingDevP2P
public import StarlingPrimitives

/// A validator's decision about a topic message.
public enum TopicValidation: Hashable, Sendable {
    /// Deliver the message, and forward it.
    case accept
    /// Drop the message.
    case ignore
    /// Drop the message, and penalize the peer that accepted it before. Use it only if every honest node would reject it.
    case reject
}

/// The origin of a topic message.
public struct TopicSender: Sendable {
    /// The neighbour that delivered the message. It need not be the author.
    public let peer: Peer
    /// The node that signed the message; nil unless the subscription is `signed`.
    public let author: NodeID?
}
