import StarlingSansIO

/// A random graph with about 25 peers per node. Nodes have no routing information, so a query is flooded or takes
/// random walks.
struct UnstructuredOverlay: Overlay {
    /// The maximum number of hops of a flooded query. Two hops reach some 600 nodes, three up to 14,000.
    static let timeToLive = 3
    /// The number of walkers per query (Lv and others, 2002: 16 to 64). Each takes at most `maxSteps` steps, and asks
    /// the origin after every `checkInterval` steps whether the item was found.
    static let walkers = 16
    static let maxSteps = 1_024
    static let checkInterval = 4

    /// The maximum number of hops of this overlay's queries; nil for random walks.
    private let floodHops: Int?
    private let population: Population
    private let graph: PeerGraph
    private let holders: Set<Int>

    init(_ method: SearchMethod, _ population: Population, random: inout NodeRandom) {
        floodHops = method == .flooding ? Self.timeToLive : nil
        self.population = population
        let defaults = PropagationScenario()
        graph = .random(
            nodes: population.count, dials: defaults.dials, maxPeers: defaults.maxPeers, random: &random)
        // Dead nodes don't have the item.
        let alive = population.ids.indices.filter { population.isAlive($0) }
        holders = Set(alive.shuffled(using: &random).prefix(population.holderCount))
    }

    init(flooding graph: PeerGraph, of population: Population, holders: Set<Int>, timeToLive: Int) {
        (floodHops, self.population, self.graph, self.holders) = (timeToLive, population, graph, holders)
    }

    func search(_ key: UInt64, from start: Int, _ random: inout NodeRandom) -> SearchOutcome {
        if holders.contains(start) { return SearchOutcome(isFound: true) }
        return floodHops.map { flood(from: start, hops: $0) } ?? walk(from: start, &random)
    }

    /// Floods a query for `hops` hops. Every holder responds along the query's path, and the first one determines the
    /// duration.
    private func flood(from start: Int, hops: Int) -> SearchOutcome {
        var outcome = SearchOutcome()
        var reached: Set<Int> = [start]
        var front: [(node: Int, source: Int)] = [(start, -1)]
        for hop in 1...hops {
            var next: [(node: Int, source: Int)] = []
            for (node, source) in front {
                for edge in graph.peers[node] where edge.target != source {
                    outcome.ask(naming: nil)
                    let target = Int(edge.target)
                    guard population.isAlive(target), reached.insert(target).inserted else { continue }
                    if holders.contains(target) { answer(hop, &outcome) }
                    next.append((target, node))
                }
            }
            front = next
        }
        return outcome
    }

    private func answer(_ hops: Int, _ outcome: inout SearchOutcome) {
        outcome.messages += hops
        outcome.bytes += hops * WireSizes.neighbors(1)
        guard !outcome.isFound else { return }
        outcome.isFound = true
        outcome.hops = hops
        for _ in 0..<hops { outcome.duration += population.scenario.roundTrip }
    }

    private func walk(from start: Int, _ random: inout NodeRandom) -> SearchOutcome {
        var outcome = SearchOutcome()
        var places = [Int](repeating: start, count: Self.walkers)
        var clocks = [Duration](repeating: .zero, count: Self.walkers)
        for step in 1...Self.maxSteps {
            for walker in places.indices {
                let (node, retries) = self.step(from: places[walker], &outcome, &random)
                places[walker] = node
                clocks[walker] += population.scenario.roundTrip / 2 + population.scenario.timeout * retries
                if step % Self.checkInterval == 0 { outcome.ask(naming: 0) }
            }
            let finders = places.indices.filter { holders.contains(places[$0]) }
            outcome.duration = finders.map { clocks[$0] }.min() ?? clocks.max() ?? .zero
            guard !finders.isEmpty else { continue }
            outcome.isFound = true
            outcome.hops = step
            // The holder responds to the origin directly.
            outcome.duration += population.scenario.roundTrip / 2
            outcome.messages += 1
            outcome.bytes += WireSizes.neighbors(1)
            break
        }
        return outcome
    }

    /// Steps to a random living peer, or stays in place if eight attempts find none.
    private func step(
        from node: Int, _ outcome: inout SearchOutcome, _ random: inout NodeRandom
    ) -> (node: Int, retries: Int) {
        for retry in 0..<8 {
            guard let edge = graph.peers[node].randomElement(using: &random) else { break }
            outcome.ask(naming: nil)
            if population.isAlive(Int(edge.target)) { return (Int(edge.target), retry) }
        }
        return (node, 1)
    }
}
