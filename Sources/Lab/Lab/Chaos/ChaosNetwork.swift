import StarlingEngines
import StarlingFaults
import StarlingSansIO
import StarlingVirtualNetwork

/// The network and the load of a random playbook.
///
/// Benign networks hide bugs. So most nodes aren't validators, users submit to those nodes, and addresses are public.
/// Many seeds also draw a sparse topology, small and unequal pools, more load than fits into blocks, or a hard fork.
struct ChaosNetwork: Sendable {
    let nodes: Int
    let signers: Int
    /// The first of the nodes that users submit to. They have the highest indices, so they are at the far end of a line
    /// topology.
    private let firstGateway: Int
    private let consensus: String
    private let bound: FaultBound
    private let topology: String
    private let poolSlots: [Int]?
    private let gasLimit: Int
    private let perSecond: Int
    /// The fork of the genesis block, and the one that activates during the first storm (see `ChaosPlaybook`).
    private let forks: (first: String, next: String?)

    /// Draws a network. If `nodes` is nil it has 5 to 13, and if `topology` is nil it has a random one without
    /// sentries.
    init(consensus: String, nodes: Int?, topology: NetworkShape?, bound: FaultBound, _ random: inout NodeRandom) {
        let wanted: Int =
            consensus == Clique.title ? random.one(of: 1, 1, 3, 4, 5) : random.one(of: 0, 0, 1) + bound.testValidators
        let drawn: Int = max(5, 2 * wanted + 1) + .random(in: 0...2, using: &random)
        let count: Int = nodes ?? drawn
        self.nodes = count
        self.consensus = consensus
        self.bound = bound
        // A consensus that votes needs enough validators to tolerate a fault.
        signers =
            consensus == Clique.title
            ? min(wanted, (count - 1) / 2) : min(count, max(bound.testValidators, min(wanted, (count - 1) / 2)))
        firstGateway = max(min(signers, count - 2), count - .random(in: 1...3, using: &random))
        let drawnTopology = random.one(of: "discovery", "discovery", "line", "line", "star", "ring", "random-3")
        self.topology = topology?.description ?? drawnTopology
        let slots: [Int] = (0..<count).map { _ in random.one(of: 128, 300, 1_000, 16_384) }
        poolSlots = random.one(of: nil, slots, slots)
        gasLimit = random.one(of: 2_100_000, 2_100_000, 4_200_000, 30_000_000)
        perSecond = random.one(of: 5, 15, 30, 50)
        forks = random.one(of: ("london", nil), ("osaka", nil), ("cancun", "prague"), ("prague", "osaka"))
    }

    /// The node whose disk may be wiped; nil if there is none.
    ///
    /// It must not be one that accepts users' transactions. A validator that forgets its votes counts as Byzantine, so one
    /// is chosen only if the consensus tolerates that.
    var wipeable: Int? {
        bound.isByzantine && signers >= bound.testValidators && signers <= firstGateway
            ? signers - 1 : signers < firstGateway ? signers : nil
    }

    /// Returns the lines of the playbook file that describe the network and the load.
    ///
    /// - Parameters:
    ///   - load: the first and the last second of the load.
    ///   - forkAt: the second of the hard fork.
    func lines(load: ClosedRange<Int>, forkAt: Int) -> [String] {
        let hardFork: String = forks.next.map { ", hard_fork: { to: \"\($0)\", at: \(forkAt) }" } ?? ""
        let blobs: String = forks.first == "london" ? "" : ", blobs: true"
        // A longer load has a lower rate, so that a run stays short.
        let rate: Int = max(1, min(perSecond, 1_500 / load.count))
        let gateways: String = Roster(nodes: nodes, signers: 0).text(Set(firstGateway..<nodes))
        return [
            "topology: \"\(topology)\", addresses: \"public\"" + (poolSlots.map { ", pool_slots: \($0)" } ?? ""),
            "blocks: { consensus: \"\(consensus)\", signers: \(signers), period: 2, gas_limit: \(gasLimit), "
                + "fork: \"\(forks.first)\"\(hardFork)\(blobs) }",
            "network: { delay_ms: [1, 30] }",
            "transactions: { mix: \"mixed\", per_second: \(rate), accounts: 8, nodes: \"\(gateways)\", "
                + "from: \(load.lowerBound), until: \(load.upperBound) }",
        ]
    }
}

extension NodeRandom {
    /// Returns one of the values at random.
    package mutating func one<Value>(of values: Value...) -> Value { values[.random(in: values.indices, using: &self)] }
}
