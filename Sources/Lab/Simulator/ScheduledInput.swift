import StarlingDevP2P
import StarlingNAT
import StarlingNodeCore
import StarlingNodeLists
import StarlingPrimitives
import StarlingSansIO

/// An entry of the event queue: an input for a node or one of its connections.
struct ScheduledInput {
    enum Kind {
        /// A datagram has reached the node's access link or, with `isPastLink`, has passed it.
        case datagram([UInt8], from: Remote, isPastLink: Bool)
        /// A connection from another node has arrived, or one that this node dialed is established.
        indirect case connected(ConnectionID, to: Remote, key: PublicKey?, remoteIsReady: Instant)
        case refused(ConnectionID)
        /// The inbound connection of a reachability check, which its dialer closes immediately.
        indirect case dialedBack(from: IPAddress)
        /// TCP retransmits the SYN of a hole punch.
        indirect case punchRetry(ReachOrder, attempt: Int)
        /// Bytes of a connection, which pass the access link like a datagram.
        case bytes(ConnectionID, [UInt8], from: Remote, isPastLink: Bool)
        case remoteClosed(ConnectionID)
        /// The uplink has capacity again.
        case writable(ConnectionID)
        case connectionDeadline(ConnectionID)
        case nodeDeadline
        /// An adversary's periodic timer. It is ignored unless the value is the node's current `behaviourGeneration`.
        case behaviourTimer(Int)
        case jobCompleted(JobID)
        indirect case resolved(NameLookup, [IPAddress])
        indirect case textsResolved(TextLookup, [String]?)
        indirect case crowdDatagrams([[UInt8]], from: Endpoint)
        indirect case multicast([UInt8], from: IPAddress)
        indirect case socket(VirtualSockets.Arrival)
        /// Restarts a node after a disk failure.
        case start
    }

    let node: Int32
    /// Inputs for an earlier incarnation are dropped, so a restarted node doesn't receive packets that were in flight.
    let incarnation: Int32
    let kind: Kind
}

/// A reference to one incarnation of a node (see `SimulatedNode.incarnation`), and optionally to one of its
/// connections.
struct Remote: Equatable {
    let node: Int32
    let incarnation: Int32
    let connection: ConnectionID
}
