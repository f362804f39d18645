package import StarlingDevP2P

/// The NAT traversal part of a node's snapshot.
package struct ReachStatus: Sendable {
    /// The reachability in each address family that the node can use.
    package let families: [Reachability]
    package let forwardings: [Forwarding]
    /// The traversal method of each peer that isn't connected directly.
    package let ways: [ConnectionID: Way]
    /// The number of peers that would relay to this node.
    package let reservations: Int
    /// Services provided to other nodes. `circuits` is the number currently open; the others are totals since startup.
    package let served: (dialBacks: Int, introductions: Int, circuits: Int, relayedBytes: Int)

    /// Whether the node is publicly reachable in any address family; nil while that isn't known.
    package var isReachable: Bool? { families.isReachable }

    /// The reachability as human-readable text.
    package var sentence: String {
        let known = families.filter { $0.isReachable != nil }
        guard known.isEmpty else { return known.map(\.description).joined(separator: "; ") }
        return forwardings.first?.description ?? "it isn't known yet whether others can reach this node"
    }
}

extension [Reachability] {
    var isReachable: Bool? {
        contains { $0.isReachable == true } ? true : contains { $0.isReachable == false } ? false : nil
    }
}
