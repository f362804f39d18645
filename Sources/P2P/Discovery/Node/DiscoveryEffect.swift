package import StarlingNodeRecord
package import StarlingPrimitives

/// A request or notification from `NodeDiscovery` to its owner.
package enum DiscoveryEffect: Hashable, Sendable {
    /// Send a datagram.
    case send([UInt8], to: Endpoint)
    /// A node has answered at this endpoint. Emitted once per node, and again when its record or endpoint has changed.
    case found(NodeContact, by: DiscoveryVersion)
    /// A node that had stopped responding has responded again at this address. `found` follows.
    case returned(NodeID, at: IPAddress)
    /// A bootnode or seed hasn't answered a ping. It may still accept TCP connections.
    case entryPointSilent(NodeContact)
    /// Other nodes' statements have changed the endpoint that this node advertises in one address family.
    case endpointChanged(from: Endpoint?, to: Endpoint)
    /// A node has sent a TALKREQ. Answer it with `NodeDiscovery.respond`, with an empty message if the protocol is
    /// unknown.
    case talkRequested(TalkRequestV5)
    /// The request that `NodeDiscovery.talk` sent with this ticket has ended. `response` is nil if it couldn't be sent
    /// or timed out.
    case talkEnded(ticket: UInt64, response: [UInt8]?)
}
