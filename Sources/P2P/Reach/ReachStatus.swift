package import DevP2P

/// What `Reach` knows at one moment: a part of a node's snapshot.
package struct ReachStatus: Sendable {
    /// For each family of addresses that the node can use.
    package let families: [Reachability]
    package let forwardings: [Forwarding]
    /// How the peers are connected that nobody has dialed.
    package let ways: [ConnectionID: Way]
    /// The number of peers that would relay to this node.
    package let reservations: Int
    /// What this node does for others: since the start, but for the circuits that are open.
    package let served: (dialBacks: Int, introductions: Int, circuits: Int, relayedBytes: Int)

    /// Whether strangers can dial the node in any family; nil while that isn't known.
    package var isReachable: Bool? { families.isReachable }

    /// The same for people.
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
