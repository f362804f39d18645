import DevP2P
import NodeCore
import NodeLists
import Primitives
import Reach
import SansIO

/// A scheduled input for a node, at a moment of virtual time.
struct Happening {
    enum Kind {
        /// A datagram has reached the node's access link; with `isThrough`, it has passed the link.
        case datagram([UInt8], from: Remote, isThrough: Bool)
        /// A connection from another node has arrived, or one that this node dialed is established.
        indirect case connected(ConnectionID, to: Remote, key: PublicKey?, remoteIsReady: Instant)
        case refused(ConnectionID)
        /// A connection has arrived that its dialer closes at once.
        indirect case dialedBack(from: IPAddress)
        /// TCP repeats the SYN of a punch.
        indirect case repeated(ReachOrder, attempt: Int)
        /// Bytes of a connection, which pass the access link like a datagram.
        case bytes(ConnectionID, [UInt8], from: Remote, isThrough: Bool)
        case remoteClosed(ConnectionID)
        /// The uplink has room again.
        case writable(ConnectionID)
        case connectionDeadline(ConnectionID)
        case nodeDeadline
        /// A misbehaving node acts, if it still has the behaviour with this number.
        case deeds(Int)
        case jobCompleted(JobID)
        indirect case resolved(NameLookup, [IPAddress])
        indirect case textsResolved(TextLookup, [String]?)
        indirect case multicast([UInt8], from: IPAddress)
        indirect case socket(VirtualSockets.Arrival)
        /// A node that is down because of its disk starts again.
        case start
    }

    let node: Int32
    /// The life of the node that the input is for. A restarted node doesn't get what was under way to its former life.
    let life: Int32
    let kind: Kind
}

/// A node in one of its lives, or the far end of a virtual connection, as seen by another node.
struct Remote: Equatable {
    let node: Int32
    let life: Int32
    let connection: ConnectionID
}
