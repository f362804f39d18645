package import StarlingFaults
package import StarlingPrimitives

/// The nodes of a `BeaconChain` and their faults. Beacon nodes have their own full mesh, whatever the devp2p topology is.
package struct BeaconNetwork: Equatable, Sendable {
    package struct Node: Equatable, Sendable {
        let name: String
        /// The index by which faults refer to it.
        let index: Int
        /// The recipient of its fees and withdrawals; nil if it isn't a validator.
        let validator: Address?
        /// Changes with each restart of the execution client.
        let incarnation: Int
        /// False while it is stopped or paused.
        let isOnline: Bool

        package init(name: String, index: Int, validator: Address?, incarnation: Int, isOnline: Bool) {
            self.name = name
            self.index = index
            self.validator = validator
            self.incarnation = incarnation
            self.isOnline = isOnline
        }
    }

    let nodes: [Node]
    private let faults: [Disruption]

    package init(_ nodes: [Node], faults: [Disruption]) {
        self.nodes = nodes
        self.faults = faults.filter { $0.effect.life == .running }
    }

    /// The positions of the validators in `nodes`.
    var validators: [Int] { nodes.indices.filter { nodes[$0].validator != nil } }

    /// Returns the seconds in which gossip carries a block from the nearest source to each node; infinity if it can't.
    ///
    /// - Complexity: O(n²) while a fault is active (Dijkstra's algorithm).
    func delays(from sources: [Int], bytes: Int) -> [Double] {
        guard !faults.isEmpty else { return nodes.map { $0.isOnline ? 0 : .infinity } }
        var delays = [Double](repeating: .infinity, count: nodes.count)
        for source in sources { delays[source] = 0 }
        var open = nodes.indices.filter { nodes[$0].isOnline }
        while let near = open.min(by: { delays[$0] < delays[$1] }), delays[near].isFinite {
            open.removeAll { $0 == near }
            for far in open where delays[far] > delays[near] {
                delays[far] = min(delays[far], delays[near] + delay(nodes[near].index, nodes[far].index, bytes: bytes))
            }
        }
        return delays
    }

    private func delay(_ from: Int, _ to: Int, bytes: Int) -> Double {
        let link = faults.link(from: from, to: to)
        // TCP needs both directions.
        guard ![link, faults.link(from: to, to: from)].contains(where: { $0.isCut || $0.loss >= 1 }) else {
            return .infinity
        }
        return link.delay + Double(bytes) / (link.bandwidth ?? .infinity)
    }
}
