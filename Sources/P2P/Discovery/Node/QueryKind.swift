import StarlingPrimitives

/// The data that a query requests.
enum QueryKind: Hashable, Sendable {
    /// The nodes nearest to the node id of a key. discv4 sends the key itself, discv5 distances. If `exactID` is set,
    /// the key only approximates it, and discv5 uses the ID.
    case nodes(target: PublicKey, exactID: NodeID? = nil)
    /// The node's own record.
    case record
}

/// The result of handling a datagram.
enum DatagramReceipt: Sendable {
    case handled
    /// A packet of the protocol that was discarded.
    case dropped
    /// Not a packet of the protocol.
    case foreign
}
