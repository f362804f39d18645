package import StarlingFaults

/// Determines which nodes can exchange messages, given the topology and the active faults.
package struct Connectivity {
    /// The fixed peers of each node; nil if the nodes choose their peers with discovery.
    var topology: [[Int]]?
    package var faults: [Disruption]

    package init(topology: [[Int]]? = nil, faults: [Disruption] = []) {
        self.topology = topology
        self.faults = faults
    }

    /// Whether a fault blocks the link. One blocked direction is enough, because TCP needs both.
    package func isCut(_ one: Int, _ other: Int) -> Bool {
        [faults.link(from: one, to: other), faults.link(from: other, to: one)].contains { $0.isCut || $0.loss >= 1 }
    }

    /// Whether a fault delays, throttles, drops or blocks packets on the link.
    package func isImpaired(_ one: Int, _ other: Int) -> Bool {
        faults.link(from: one, to: other) != .sound || faults.link(from: other, to: one) != .sound
    }

    /// The connected components of `nodes`, ordered by their lowest index. Paths through other nodes don't count.
    package func components(of nodes: [Int]) -> [Set<Int>] {
        var unvisited: Set<Int> = Set(nodes)
        var components: [Set<Int>] = []
        for first in nodes.sorted() where unvisited.remove(first) != nil {
            var component: Set<Int> = [first]
            var frontier: [Int] = [first]
            while let node = frontier.popLast() {
                let candidates: [Int] = topology?.dropFirst(node).first ?? Array(unvisited)
                for other in candidates where unvisited.contains(other) && !isCut(node, other) {
                    unvisited.remove(other)
                    component.insert(other)
                    frontier.append(other)
                }
            }
            components.append(component)
        }
        return components
    }
}
