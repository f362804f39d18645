public import StarlingAdmission
public import StarlingDevP2P
public import StarlingNAT
public import StarlingNodeLists
public import StarlingNodeRecord
public import StarlingPeerBook
public import StarlingPrimitives

/// An input to a node. The driver delivers inputs serially, on the node's event loop.
public enum NodeInput: Sendable {
    /// The sockets are open, so the node may send.
    case start
    /// A datagram arrived on the node's UDP discovery socket.
    case datagram([UInt8], from: Endpoint)
    /// A TCP connection was accepted. The node may close it at once.
    case accepted(ConnectionID, from: Endpoint)
    /// A `dial` effect has failed: the connection was refused or timed out, or the address is unreachable.
    case dialFailed(ConnectionID)
    /// A `dial` effect couldn't be performed, because this machine lacks a resource such as file descriptors.
    case dialPostponed(ConnectionID)
    /// The events of a `PeerConnection` since the last batch, in order.
    case connection(ConnectionID, [ConnectionEvent])
    /// A connection has written messages of this size (`PeerConnection.takeWrittenBytes`). While too much is unwritten, the
    /// peer's requests wait.
    case written(ConnectionID, bytes: Int)
    /// A job completed. Its owner retrieves the result.
    case jobCompleted(JobID)
    /// The addresses of a host name, as the response to a `resolve` effect; empty if it has none.
    case resolved(NameLookup, [IPAddress])
    /// The response to a `resolveTexts` effect: the domain's TXT records, each with its strings concatenated. Empty if
    /// there are none; nil if no name server responded.
    case textsResolved(TextLookup, [String]?)
    /// A datagram to `LocalSearch.group` on the local network. It may be this node's own.
    case multicast([UInt8], from: Endpoint)
    /// Add a static peer, like `admin_addPeer`. A node given by host name is ignored once the limit on names is reached
    /// (`NodeConfiguration.maxNames`).
    case addPeer(NodeReference)
    /// Remove a static peer, revoke any trust in it, and disconnect it.
    case removePeer(NodeID)
    /// Add or remove a trusted node, which may connect even if all slots are taken.
    case trust(NodeID, Bool)
    /// A command to a capability: a value of its `Command` type. It is ignored if no capability has the name.
    case command(CapabilityName, any Sendable)
    /// Replaces the admission policy, and disconnects the peers that the new one refuses. A node without
    /// `NodeConfiguration.admission` ignores it.
    case setAdmissionPolicy(any AdmissionPolicy)
    /// Submits a revocation, which the node stores and forwards to its peers. The reply is the reason for a rejection, or
    /// nil. A node without `NodeConfiguration.admission` ignores it.
    indirect case revoke(Revocation, ReplyTo<RevocationError?> = ReplyTo { _ in })
    /// Adds or lifts a ban.
    case changeBans(BanChange)
    /// Sets the addresses from which a trusted node is expected to connect.
    case expect(NodeID, at: [IPAddress])
    /// Lets discovery start from a static peer, as from a bootnode.
    case seedDiscovery(NodeID)
    /// Starts a discovery lookup of a node.
    case findNode(NodeID)
    /// Sets an entry of the node record. An empty value removes the entry.
    case setRecordEntry(String, rlp: [UInt8])
    /// The machine's addresses or port mappings have changed.
    case reach(ReachInput)
    /// I/O for the node's protocol other than devp2p, such as BitTorrent.
    case socket(SocketInput)
    /// Bytes have arrived from a peer (`PeerConnection.takeArrival`).
    case arrived(ConnectionID, Arrival)
    /// The number of bytes sent over TCP that aren't part of the node's messages: handshakes, pings, Disconnects.
    case controlSent(Int)
    /// Wall-clock time minus the node's monotonic time. The driver measures it periodically, because the system clock
    /// may be set or the machine may sleep.
    case clockSet(offset: Duration)
    /// `NodeCore.deadline` was reached.
    case deadlineReached
    /// Disconnect all peers, and stop dialing.
    case stop
}

/// The content of a `NodeInput.connection`, for drivers that pass several at once.
package struct ConnectionBatch: Sendable {
    package let connection: ConnectionID
    package let events: [ConnectionEvent]

    package init(_ connection: ConnectionID, _ events: [ConnectionEvent]) {
        (self.connection, self.events) = (connection, events)
    }
}

/// Identifies a running job.
public struct JobID: Hashable, Comparable, Sendable {
    public let rawValue: UInt64

    /// Creates an ID from a job's number, which is unique within one node.
    public init(rawValue: UInt64) { self.rawValue = rawValue }

    public static func < (left: Self, right: Self) -> Bool { left.rawValue < right.rawValue }
}
