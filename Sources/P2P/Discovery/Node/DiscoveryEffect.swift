package import NodeRecord
package import Primitives

/// What `NodeDiscovery` requests of its owner.
package enum DiscoveryEffect: Hashable, Sendable {
    /// Send a datagram.
    case send([UInt8], to: Endpoint)
    /// A node has answered at this endpoint. Emitted once per node, and again when its record or endpoint has changed.
    case found(NodeContact, by: DiscoveryVersion)
    /// A node that had stopped answering answers again at this address. `found` follows.
    case returned(NodeID, at: IPAddress)
    /// A bootnode or seed hasn't answered a ping. It may still accept TCP connections.
    case entryPointSilent(NodeContact)
    /// A node has sent a request of an application's protocol. Answer it with `NodeDiscovery.respond`, with an empty
    /// message if the protocol is unknown.
    case talkRequested(TalkRequestV5)
    /// The request that `NodeDiscovery.talk` has sent with this ticket was answered; nil without a response in time.
    case talkEnded(ticket: UInt64, response: [UInt8]?)
}
