import StarlingSansIO
package import StarlingVirtualNetwork

/// A network, and the searches in it. It is the same for every method.
package struct SearchScenario: Sendable {
    /// The number of nodes.
    package var nodes = 1_000
    /// The seed of all randomness.
    package var seed: UInt64 = 1
    /// The number of searches.
    package var searches = 1_000
    /// The share of dead nodes that are still in tables. Tables aren't repaired.
    package var deadShare = 0.0
    /// The share of nodes that have the rare item, for methods that search for items instead of nodes.
    package var itemShare = 0.001
    /// The time from a query to its response.
    package var roundTrip = Duration.milliseconds(100)
    /// The timeout of a query (go-ethereum's discv4: respTimeout).
    package var timeout = Duration.milliseconds(500)

    package init() {}
}

/// A method to find something in a network.
package enum SearchMethod: String, CaseIterable, Sendable {
    /// XOR metric, 17 buckets of 16 nodes, three concurrent queries, 16 nodes per response.
    case kademlia
    /// A ring with fingers at powers of two, and 16 successors.
    case chord
    /// Prefixes of hexadecimal digits, and a leaf set of 16.
    case pastry
    /// A random graph, in which the query is forwarded to all peers for a limited number of hops.
    case flooding
    /// A random graph, in which 16 walkers carry the query from peer to peer.
    case randomWalks = "random-walks"
    /// Flooding among superpeers, which index the items of the other nodes.
    case superpeers
}

/// The results of one method.
package struct SearchResult: Sendable {
    /// The method.
    package let method: SearchMethod
    /// The number of nodes.
    package let nodes: Int
    /// The share of dead nodes.
    package let deadShare: Double
    /// The share of successful searches: they found the living node nearest to the key, or a node with the item.
    package let success: Double
    /// The number of referrals on the path to the result, for successful searches.
    package let hops: Distribution
    /// The number of queries and responses, for all searches.
    package let messages: Distribution
    /// The size of all messages in bytes, for all searches.
    package let bytes: Distribution
    /// The duration in seconds, for all searches.
    package let seconds: Distribution

    /// Runs the searches of a scenario.
    package static func run(_ method: SearchMethod, _ scenario: SearchScenario) -> SearchResult {
        var random = NodeRandom(seed: scenario.seed, stream: randomStream)
        let population = Population(scenario, random: &random)
        let outcomes =
            switch method {
            case .kademlia: run(KademliaOverlay(population, random: &random), population, &random)
            case .chord: run(ChordOverlay(population), population, &random)
            case .pastry: run(PastryOverlay(population, random: &random), population, &random)
            case .superpeers: run(SuperpeerOverlay(population, random: &random), population, &random)
            case .flooding, .randomWalks:
                run(UnstructuredOverlay(method, population, random: &random), population, &random)
            }
        return SearchResult(method, scenario, outcomes)
    }

    private static let randomStream: UInt64 = 0x6c6f_6f6b

    private static func run(
        _ overlay: some Overlay, _ population: Population, _ random: inout NodeRandom
    ) -> [SearchOutcome] {
        (0..<population.scenario.searches).map { _ in
            let key = random.next()
            let start = population.anyAlive(&random)
            return overlay.search(key, from: start, &random)
        }
    }

    private init(_ method: SearchMethod, _ scenario: SearchScenario, _ outcomes: [SearchOutcome]) {
        self.method = method
        nodes = scenario.nodes
        deadShare = scenario.deadShare
        success = Double(outcomes.count { $0.isFound }) / Double(max(1, outcomes.count))
        hops = Distribution(outcomes.filter(\.isFound).map { Double($0.hops) })
        messages = Distribution(outcomes.map { Double($0.messages) })
        bytes = Distribution(outcomes.map { Double($0.bytes) })
        seconds = Distribution(outcomes.map { $0.duration.inSeconds })
    }
}

/// An overlay network: the links between nodes, and a search algorithm over them.
protocol Overlay {
    func search(_ key: UInt64, from start: Int, _ random: inout NodeRandom) -> SearchOutcome
}

struct SearchOutcome: Hashable, Sendable {
    var isFound = false
    var hops = 0
    var messages = 0
    var bytes = 0
    var duration = Duration.zero

    /// Counts a query, and a response with `count` nodes. Pass nil if there is no response.
    mutating func ask(naming count: Int?) {
        messages += 1
        bytes += WireSizes.findNode
        guard let count else { return }
        messages += max(1, (count + WireSizes.maxNeighbors - 1) / WireSizes.maxNeighbors)
        bytes += WireSizes.neighbors(count)
    }
}
