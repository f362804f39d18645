package import Primitives

/// How this node knows a contact, which decides what its address is worth against a known one.
///
/// Hearsay adds unknown nodes and never changes a known one. Otherwise any peer could redirect a node's address.
package enum ContactSource: Hashable, Sendable {
    /// A peer has named it (peer exchange). Nothing proves the address.
    case hearsay(by: NodeID)
    /// A node list in DNS has named it. The id is that of the key that signs the list. Nothing proves the address.
    case nodeList(NodeID)
    /// It has announced itself on the local network, where anybody can announce anybody.
    case localNetwork
    /// The node itself has answered at the address, in discv4.
    case discv4
    /// The node itself has answered at the address, in discv5.
    case discv5
    /// It is a bootnode that doesn't respond in discovery.
    case bootnode
    /// This node reached it there in an earlier run.
    case memory
    /// The operator has given the address.
    case `operator`

    /// Who has named the contact, if nothing else is known of it; each has a limited share of the candidates. The local
    /// network counts as one.
    var namer: NodeID? {
        switch self {
        case .hearsay(let peer): peer
        case .nodeList(let key): key
        case .localNetwork: NodeID()
        case .discv4, .discv5, .bootnode, .memory, .operator: nil
        }
    }
}

/// The evidence for a candidate's address, the weakest first.
enum AddressProof: Comparable, Sendable {
    case hearsay
    /// The node has answered a datagram there. A machine in between may have forwarded it.
    case answered
    /// A dial has reached the node there.
    case reached

    init(_ source: ContactSource) {
        switch source {
        case .hearsay, .nodeList, .localNetwork: self = .hearsay
        case .discv4, .discv5, .bootnode: self = .answered
        case .memory, .operator: self = .reached
        }
    }
}
