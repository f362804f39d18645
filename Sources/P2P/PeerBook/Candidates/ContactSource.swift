package import StarlingPrimitives

/// The source of a contact, which determines whether its address may replace a known one.
///
/// Unverified sources can add unknown nodes, but never update known ones. Otherwise any peer could redirect a node's
/// address.
package enum ContactSource: Hashable, Sendable {
    /// Reported by a peer through peer exchange. The address is unverified.
    case peerExchange(by: NodeID)
    /// Listed in a DNS node list, identified by the ID of its signing key. The address is unverified.
    case nodeList(NodeID)
    /// Announced on the local network, where announcements aren't authenticated.
    case localNetwork
    /// The node responded at the address in discv4.
    case discv4
    /// The node responded at the address in discv5.
    case discv5
    /// It is a bootnode that doesn't respond in discovery.
    case bootnode
    /// This node reached it at the address in an earlier run.
    case previousRun
    /// The operator configured the address.
    case `operator`

    /// Who reported an unverified contact; nil for other sources. Each reporter has a quota of candidates, and the
    /// local network counts as one reporter.
    var reporter: NodeID? {
        switch self {
        case .peerExchange(let peer): peer
        case .nodeList(let key): key
        case .localNetwork: NodeID()
        case .discv4, .discv5, .bootnode, .previousRun, .operator: nil
        }
    }
}

/// The evidence for a candidate's address, the weakest first.
enum AddressProof: Comparable, Sendable {
    case unverified
    /// The node responded to a datagram at the address, although an intermediary may have forwarded it. Bootnodes get
    /// this level without responding.
    case answered
    /// A dial has reached the node at the address, or the operator configured it.
    case reached

    init(_ source: ContactSource) {
        switch source {
        case .peerExchange, .nodeList, .localNetwork: self = .unverified
        case .discv4, .discv5, .bootnode: self = .answered
        case .previousRun, .operator: self = .reached
        }
    }
}
