package import StarlingFaults
package import StarlingVirtualNetwork

/// How one node of a test network finds its peers. Nodes are identified by their indices.
package struct Wiring: Hashable, Sendable {
    /// The nodes that it dials and redials.
    package var staticPeers: [Int] = []
    /// In a fixed topology, its only peers, which it trusts; otherwise nil.
    package var neighbours: [Int]?
    /// The only peers of a hidden validator; nil for any other node.
    package var sentries: [Int]?
    /// The validators that it is a sentry for.
    package var privatePeers: [Int] = []
    /// Nil to leave the choice to the driver.
    package var bootnodes: [Int]?
    package var usesDiscovery: Bool = true

    package init() {}
}

extension [Wiring] {
    /// Creates the wiring of all nodes of a topology.
    package init(_ shape: NetworkShape, nodes: Int, validators: Int, seed: UInt64) throws(Misstatement) {
        self.init(repeating: Wiring(), count: nodes)
        for (node, neighbours) in (try shape.neighbours(nodes: nodes, seed: seed) ?? []).enumerated() {
            self[node].neighbours = neighbours
            // The later node dials the earlier one, which is already running.
            self[node].staticPeers = neighbours.filter { $0 < node }
            self[node].usesDiscovery = false
        }
        guard let plan = try shape.sentryPlan(nodes: nodes, validators: validators) else { return }
        for node in 0..<validators { hide(node, behind: plan.sentries(of: node) ?? []) }
    }

    mutating func hide(_ node: Int, behind sentries: [Int]) {
        self[node].sentries = sentries
        self[node].usesDiscovery = false
        for sentry in sentries { self[sentry].privatePeers.append(node) }
    }

    /// The nodes that each node may be connected to; nil if any two may be.
    package var possiblePeers: [[Int]]? {
        guard !allSatisfy(\.usesDiscovery) else { return nil }
        let discovering = Set(indices.filter { self[$0].usesDiscovery })
        var peers = map { $0.usesDiscovery ? discovering : [] }
        for (node, wiring) in enumerated() {
            for other in wiring.sentries ?? wiring.staticPeers {
                peers[node].insert(other)
                peers[other].insert(node)
            }
        }
        return peers.enumerated().map { $1.subtracting([$0]).sorted() }
    }
}
