/// A message on a topic that a capability has subscribed to.
public struct TopicMessage: Sendable {
    /// The topic.
    public let topic: Topic
    /// The id of the message, for a later verdict with `CapabilityContext.judge`.
    public let id: TopicMessageID
    /// The content.
    public let bytes: [UInt8]
    /// The mesh neighbour that forwarded the message first. It need not be the author, nor share the capability.
    public let peer: Peer

    /// Creates a message as received from `peer`. `id` is not checked against `bytes`.
    public init(topic: Topic, id: TopicMessageID, bytes: [UInt8], from peer: Peer) {
        self.topic = topic
        self.id = id
        self.bytes = bytes
        self.peer = peer
    }
}

/// The verdict of a topic's owner on a message. The node forwards the message only after `accept`.
public enum TopicVerdict: Hashable, Sendable {
    /// Valid: forward it.
    case accept
    /// Invalid, and an honest node would have known: drop it, and charge the sender with an offence.
    case reject
    /// Neither valid nor an offence: drop it.
    case ignore
    /// Undecided: the verdict follows with `CapabilityContext.judge`, for instance after a job. After some ten seconds
    /// without a verdict the message is dropped.
    case later
}
