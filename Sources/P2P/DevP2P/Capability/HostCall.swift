public import StarlingNodeRecord

/// A call from the node to a host, represented as a value so that the node can call hosts of any type.
public enum HostCall: Sendable {
    /// The node starts; there are no peers yet.
    case started
    /// A peer has connected that shares the capability at this index of the node's list.
    case joined(Peer, index: Int)
    /// The session is open: this host's handshake is complete, and the peer has a slot.
    case sessionOpened(ConnectionID)
    /// A message of the capability at this index has arrived, still encoded.
    case received(ConnectionID, index: Int, id: UInt8, payload: [UInt8])
    /// A peer has left the capability at this index.
    case left(ConnectionID, index: Int)
    /// The capability at this index may send to a peer again (`HostEffect.awaitWritable`).
    case writable(ConnectionID, index: Int)
    /// The host's deadline is reached.
    case deadlineReached
    /// The host's job with this ticket has completed (`Job.ticket`).
    case jobCompleted(ticket: UInt64)
    /// A message has arrived on a topic that this host subscribed to.
    case topicMessage(TopicMessage)
    /// Discovery has found a node, or a newer record of it.
    case nodeFound(NodeContact)
    /// A node has sent a TALKREQ for a protocol that this host serves.
    case talkRequested(TalkRequest)
    /// A TALKREQ from this host has completed. `response` is nil if it timed out.
    case talkEnded(ticket: UInt64, response: [UInt8]?)
    /// A command: a value of the `Command` type of one of the host's capabilities.
    case commandReceived(any Sendable)
    /// The system clock was adjusted.
    case clockSet
    /// The node is about to stop. The peers are still connected; `left` follows for each.
    case stopping
}

/// A host's request to the node's topic gossip.
public enum TopicRequest: Sendable {
    /// Subscribes the host to the topic, unless another capability owns it or the node's topic limit is reached.
    case subscribe(Topic)
    /// Ends the host's subscription to the topic.
    case unsubscribe(Topic)
    /// Publishes the bytes on a topic that the host subscribes to.
    case publish(Topic, [UInt8])
    /// Reports the topic owner's validation result for a message.
    case judge(TopicMessageID, TopicVerdict)
}
