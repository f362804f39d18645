/// A message on a topic that a capability has subscribed to.
public struct TopicMessage: Sendable {
    /// The topic.
    public let topic: Topic
    /// The id of the message, for a later verdict with `CapabilityContext.judge`.
    public let id: TopicMessageID
    /// The content.
    public let bytes: [UInt8]
    /// The neighbour that forwarded the message first. It need not be the author, nor share the capability.
    /// For a message that arrived in pieces, it is the peer that sent the last piece, without validating the message.
    public let peer: Peer

    /// Creates a message as received from `peer`. `id` is not checked against `bytes`.
    public init(topic: Topic, id: TopicMessageID, bytes: [UInt8], from peer: Peer) {
        self.topic = topic
        self.id = id
        self.bytes = bytes
        self.peer = peer
    }
}

/// The topic owner's validation result for a message. The node forwards the message only after `accept`.
public enum TopicVerdict: Hashable, Sendable {
    /// Valid: forward it.
    case accept
    /// Invalid in a way that an honest node would have detected: drop it, and penalize the sender.
    case reject
    /// Drop it without penalizing the sender.
    case ignore
    /// Deferred: report the verdict with `CapabilityContext.judge`, for example after a job. Without a verdict, the
    /// message is dropped after about ten seconds, and the subscribers that depend on this node lag.
    case later
}
