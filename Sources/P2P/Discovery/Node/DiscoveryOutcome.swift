import StarlingNodeRecord
import StarlingPrimitives

/// An event that `DiscoveryV4` or `DiscoveryV5` reports to its owner.
enum DiscoveryOutcome: Sendable {
    /// Send a datagram without a rate limit. Its recipient has proved its endpoint, or it is a response that is no
    /// larger than the request.
    case send([UInt8], to: Endpoint)
    /// Send a datagram to an endpoint at which no node has responded yet, if `ContactLimiter` allows it.
    case contact([UInt8], to: Endpoint)
    /// A datagram or a packet was ignored.
    case dropped(DropReason)
    /// A node has answered at this endpoint.
    ///
    /// `seq` is the sequence number of its record, if the pong had one. `isInbound` means that the node was pinged only
    /// because it had contacted us.
    case verified(NodeContact, seq: UInt64?, isInbound: Bool)
    /// A node hasn't answered at this endpoint. `isInbound` is as in `verified`.
    case unreachable(NodeContact, isInbound: Bool)
    /// A node with an endpoint proof has pinged us from this endpoint. The port may differ from the proved one.
    case contacted(NodeContact, seq: UInt64?)
    /// The peer at an address has relayed nodes in response to a query. They aren't verified yet.
    case relayed([NodeContact], by: IPAddress)
    /// A query for nodes has ended. `failures` counts the consecutive failed queries to this node, and is 0 after a
    /// success.
    case nodeQueryEnded(NodeContact, failures: UInt8)
    /// A query for a node's record has ended; nil without a response. The record is the node's own.
    case recordQueryEnded(NodeContact, NodeRecord?)
    /// A node has reported this as our external endpoint, in a pong. `isInbound` is as in `verified`.
    case endpointStated(Endpoint, by: NodeContact, isInbound: Bool)
    /// A peer with a proved endpoint requests the nodes nearest to a target (discv4).
    case nodesRequested(NodesRequest)
    /// A peer requests the records of nodes at some distances (discv5).
    case recordsRequested(RecordRequest)
    /// A peer has sent a TALKREQ (discv5).
    case talkRequested(TalkRequestV5)
    /// A TALKREQ from this node has ended; `response` is nil if none arrived.
    case talkEnded(ticket: UInt64, response: [UInt8]?)
}

/// A FINDNODE request of discv4.
struct NodesRequest: Sendable {
    let target: NodeID
    let sender: NodeID
    let endpoint: Endpoint
}

/// Why a datagram or a packet was ignored. `DiscoveryCounters` describes each reason.
enum DropReason: Sendable {
    case rateLimited, malformed, expired, unsolicited, unproved
}
