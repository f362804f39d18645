import StarlingSansIO

/// A two-level overlay, as in Gnutella 0.6. Leaves give an index of their items to a few superpeers, and queries are flooded only
/// among the superpeers.
struct SuperpeerOverlay: Overlay {
    static let nodesPerSuperpeer: Int = 50
    /// With 20% of the superpeers dead, 0.16% of the leaves lose all four.
    static let superpeersPerLeaf: Int = 4
    /// A superpeer has about 12 neighbours, so two hops reach about 100 superpeers, which index most of 10,000 leaves.
    static let dials: Int = 6
    static let timeToLive: Int = 2

    private let superpeers: Population
    private let backbone: UnstructuredOverlay

    init(_ population: Population, random: inout NodeRandom) {
        var scenario: SearchScenario = population.scenario
        scenario.nodes = max(2 * Self.superpeersPerLeaf, population.count / Self.nodesPerSuperpeer)
        superpeers = Population(scenario, random: &random)
        var indexes: Set<Int> = []
        for _ in 0..<population.holderCount {
            indexes.formUnion(superpeers.ids.indices.draw(Self.superpeersPerLeaf, &random))
        }
        backbone = UnstructuredOverlay(
            flooding: .random(nodes: scenario.nodes, dials: Self.dials, maxPeers: 3 * Self.dials, random: &random),
            of: superpeers, holders: indexes, timeToLive: Self.timeToLive)
    }

    /// The leaf tries its superpeers in turn, until one is alive.
    func search(_ key: UInt64, from start: Int, _ random: inout NodeRandom) -> SearchOutcome {
        let own: [Int] = superpeers.ids.indices.draw(Self.superpeersPerLeaf, &random).shuffled(using: &random)
        let dead: Int = own.prefix { !superpeers.isAlive($0) }.count
        var outcome: SearchOutcome = SearchOutcome()
        if dead < own.count {
            outcome = backbone.search(key, from: own[dead], &random)
            outcome.ask(naming: outcome.isFound ? 1 : 0)
            outcome.hops += 1
            outcome.duration += superpeers.scenario.roundTrip
        }
        for _ in 0..<dead { outcome.ask(naming: nil) }
        outcome.duration += superpeers.scenario.timeout * dead
        return outcome
    }
}
