import NodeRecord
import Primitives

/// What the side of one protocol, such as `DiscoveryV4`, reports to `NodeDiscovery`.
enum DiscoveryOutcome: Sendable {
    /// A datagram is to be sent: to a node that has proved its endpoint, or as an answer that isn't larger than what
    /// it answers.
    case send([UInt8], to: Endpoint)
    /// A datagram is to be sent to an endpoint at which no node has answered yet, if the limits allow it.
    case contact([UInt8], to: Endpoint)
    /// A datagram or a packet was ignored.
    case dropped(DropReason)
    /// A node has answered at this endpoint.
    ///
    /// `seq` is the sequence number of its record, if it said so. `isInbound` means that the node contacted us, and was
    /// checked only because of that.
    case verified(NodeContact, seq: UInt64?, isInbound: Bool)
    /// A node hasn't answered at this endpoint.
    case unreachable(NodeContact)
    /// A node whose endpoint is proved has contacted us from this endpoint, which may have another port than the proved
    /// one.
    case contacted(NodeContact, seq: UInt64?)
    /// The peer at an address has relayed nodes in response to a query. Nothing is checked yet.
    case relayed([NodeContact], by: IPAddress)
    /// A query for nodes has ended. `failures` counts the queries to this node that have failed in a row, 0 after a
    /// response.
    case nodeQueryEnded(NodeContact, failures: UInt8)
    /// A query for a node's record has ended; nil without a response. The record is the node's own.
    case recordQueryEnded(NodeContact, NodeRecord?)
    /// A host says that this is our endpoint.
    case endpointStated(Endpoint, by: IPAddress)
    /// A peer with a proved endpoint requests the nodes nearest to a target (discv4).
    case nodesRequested(near: NodeID, by: Endpoint)
    /// A peer requests the records of nodes at some distances (discv5).
    case recordsRequested(RecordRequest)
    /// A peer has sent a request of an application's protocol (discv5).
    case talkRequested(TalkRequestV5)
    /// Such a request of ours has ended; nil without a response.
    case talkEnded(ticket: UInt64, response: [UInt8]?)
}

/// Why a datagram or a packet was ignored; `DiscoveryCounters` says more of each.
enum DropReason: Sendable {
    case rateLimited, malformed, expired, unsolicited, unproved
}
