/// A greedy search with one query at a time, always to the nearest known node that hasn't been queried. It backtracks
/// at dead nodes, and ends when no known node is nearer than the nearest one that has responded.
struct Descent {
    /// The query limit of `Lookup`. It is enforced as twice as many messages, so an unanswered query counts half.
    static let maxQuestions = 96
    /// The number of nodes in a response: the next hop, and alternatives in case it is dead.
    static let answerCount = 4

    private let population: Population
    private var known: [(distance: UInt64, node: Int, depth: Int)] = []
    private var met: Set<Int>
    private(set) var outcome = SearchOutcome()
    /// The nearest node that has responded, or else the starting node.
    private(set) var nearest: (distance: UInt64, node: Int, depth: Int)

    /// - Parameters:
    ///   - distance: the distance of a node to the key.
    ///   - links: the nodes in a node's tables.
    init(
        _ population: Population, from start: Int, distance: (UInt64) -> UInt64, links: (Int) -> [Int32]
    ) {
        self.population = population
        nearest = (distance(population.ids[start]), start, 0)
        met = [start]
        learn(links(start), count: .max, depth: 1, distance)
        while outcome.messages < 2 * Self.maxQuestions, let next = known.first, next.distance < nearest.distance {
            known.removeFirst()
            guard ask(next.node) else { continue }
            nearest = next
            let count = learn(links(next.node), count: Self.answerCount, depth: next.depth + 1, distance)
            outcome.ask(naming: count)
        }
    }

    /// Queries a node. Returns false if it is dead; the query counts anyway.
    private mutating func ask(_ node: Int) -> Bool {
        let isAlive = population.isAlive(node)
        outcome.duration += isAlive ? population.scenario.roundTrip : population.scenario.timeout
        if !isAlive { outcome.ask(naming: nil) }
        return isAlive
    }

    /// Adds the nearest nodes of a response, if they are nearer than the node that sent it.
    @discardableResult
    private mutating func learn(
        _ links: [Int32], count: Int, depth: Int, _ distance: (UInt64) -> UInt64
    ) -> Int {
        let bound = nearest.distance
        let nearer = links.map { (distance: distance(population.ids[Int($0)]), node: Int($0)) }
            .filter { $0.distance < bound }.sorted { $0.distance < $1.distance }.prefix(count)
        for link in nearer where met.insert(link.node).inserted {
            let place = known.firstIndex { $0.distance > link.distance } ?? known.count
            known.insert((link.distance, link.node, depth), at: place)
        }
        return nearer.count
    }

    /// Queries nodes in order until one is alive.
    mutating func firstAlive(of nodes: [Int]) -> Int? {
        for node in nodes where outcome.messages < 2 * Self.maxQuestions {
            guard ask(node) else { continue }
            outcome.ask(naming: 1)
            return node
        }
        return nil
    }

    /// The result of the search, if `target` is the node to be found.
    func finished(found: Int?, target: Int, hops: Int) -> SearchOutcome {
        var outcome = outcome
        outcome.isFound = found == target
        outcome.hops = hops
        return outcome
    }
}
