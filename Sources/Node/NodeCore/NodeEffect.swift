public import DevP2P
public import NodeLists
public import Primitives

/// An effect of a node. The driver carries them out in order.
public enum NodeEffect: Sendable {
    case sendDatagram([UInt8], to: Endpoint)
    /// Open a TCP connection, and begin the RLPx handshake with the holder of the key. Inputs of the kind
    /// `connection` follow, or `dialFailed`.
    case dial(ConnectionID, to: Endpoint, PublicKey)
    case send(ConnectionID, [OutboundMessage])
    case disconnect(ConnectionID, DisconnectReason)
    /// Call `PeerConnection.demandAnswer`: the peer may have lost the connection.
    case demandAnswer(ConnectionID)
    /// Stop reading from the peer until `resume`, because it sends requests faster than they are answered. Messages
    /// that are already on their way still arrive.
    case pause(ConnectionID)
    case resume(ConnectionID)
    /// Look up the addresses of a host name. Respond with `NodeInput.resolved`, even after a long time.
    case resolve(NameLookup)
    /// Look up the TXT records at a domain name. Respond with `NodeInput.textsResolved`.
    case resolveTexts(TextLookup)
    /// Send a datagram to `LocalSearch.group` on the local network. Only nodes with `PeerSourceOptions.localNetwork` do.
    case sendMulticast([UInt8])
    /// Run the job on a worker thread, then respond with `NodeInput.jobCompleted`.
    case run(JobID, Job)
    /// Call this reply to a command.
    case reply(Reply)
    case event(NodeEvent)
}
