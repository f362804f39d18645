package import StarlingDevP2P

/// An action that a mesh's owner must perform. Topics are identified by the numbers that the owner has assigned.
package enum TopicAction: Hashable, Sendable {
    /// Tell a peer that this node has added it to its mesh of a topic.
    case graft(Int, ConnectionID)
    /// Tell a peer that this node has removed it from its mesh, with the backoff and other subscribers to try.
    case prune(Int, ConnectionID, backoff: Duration, instead: [ConnectionID])
    /// Announce messages to a peer outside the mesh.
    case have(Int, [TopicMessageID], ConnectionID)
    /// Request announced messages.
    case want([TopicMessageID], ConnectionID)
    /// Tell peers that this node already has a message.
    case dontWant(TopicMessageID, [ConnectionID])
    /// Send the content of a message.
    case send(TopicMessageID, [ConnectionID])
    /// Delete the content of a message.
    case forget(TopicMessageID)
    case offence(Offence, ConnectionID)
}
