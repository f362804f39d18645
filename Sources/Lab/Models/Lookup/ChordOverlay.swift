import StarlingSansIO

/// Chord (Stoica et al., 2001): on a ring, every node knows its 16 successors, and the first node at or after each
/// power-of-two offset (its fingers). A key belongs to the first node at or after it.
///
/// The search is iterative. It approaches the key's predecessor, and then asks that node's successors.
struct ChordOverlay: Overlay {
    static let successorCount = 16

    private let population: Population
    private let links: [[Int32]]

    init(_ population: Population) {
        self.population = population
        links = population.ids.indices.map { Self.links($0, population) }
    }

    private static func links(_ node: Int, _ population: Population) -> [Int32] {
        var links: Set<Int> = Set(successors(of: node, population))
        for power in 0..<64 { links.insert(population.successor(of: population.ids[node] &+ 1 << UInt64(power))) }
        links.remove(node)
        return links.sorted().map { Int32($0) }
    }

    private static func successors(of node: Int, _ population: Population) -> [Int] {
        (1...successorCount).prefix(population.count - 1).map { (node + $0) % population.count }
    }

    func search(_ key: UInt64, from start: Int, _ random: inout NodeRandom) -> SearchOutcome {
        // The distance from a node clockwise to the key; a node at the key itself comes last.
        var descent = Descent(population, from: start, distance: { key &- 1 &- $0 }, links: { links[$0] })
        let candidates = Self.successors(of: descent.nearest.node, population)
        let found = descent.firstAlive(of: candidates)
        let owner = population.nearestAlive { $0 &- key }
        return descent.finished(found: found, target: owner, hops: descent.nearest.depth + 1)
    }
}
