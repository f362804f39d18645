package import StarlingConsensusAPI
import StarlingFaults
import StarlingSansIO
package import StarlingVirtualNetwork

/// A random playbook, generated from a seed.
///
/// It alternates *storms*, periods with several faults, and *calms*, fault-free periods in which the network must
/// recover. During a storm only safety is checked. Every fault can also be injected into real processes.
package struct ChaosPlaybook: RandomPlaybook {
    package let seed: UInt64
    private let head: [String]
    /// The faults, each as one line of the file.
    package private(set) var faults: [String] = []
    private var expectations: [String] = []

    private static let prelude = 8
    /// The duration of most storms, in seconds. One seed in five has storms of two to four minutes.
    private static let storm = 25
    /// The duration of a calm, in seconds. Broken connections time out in 30 s, and a failed dial is retried 30 s
    /// later.
    private static let calm = 90
    /// The seconds after the last calm in which the backlog is mined and the base fee falls again.
    private static let drain: Int = 210
    /// The minimum length of a playbook, in seconds.
    package static let minSeconds = prelude + storm + calm

    /// - Parameters:
    ///   - consensus: the names to choose from.
    ///   - nodes: nil for 5 to 13.
    ///   - topology: nil for a random one.
    ///   - seconds: the time to fill with storms and calms. There is always one storm.
    package init(
        seed: UInt64, consensus: [String], nodes: Int? = nil, topology: NetworkShape? = nil, seconds: Int = minSeconds,
        bound: FaultBound = .third
    ) {
        var random = NodeRandom(seed: seed, stream: 0x6368_616f)
        let network: ChaosNetwork = ChaosNetwork(
            consensus: consensus[Int(seed % UInt64(consensus.count))], nodes: nodes, topology: topology, bound: bound,
            &random)
        let storm: Int =
            Int.random(in: 0..<5, using: &random) == 0 ? .random(in: 120...240, using: &random) : Self.storm
        let starts: [Int] = Array(
            stride(from: Self.prelude, through: max(Self.prelude, seconds - storm - Self.calm), by: storm + Self.calm))
        let healed = (starts.last ?? 0) + storm
        self.seed = seed
        head =
            [
                "about: \"Random faults of the seed \(seed).\"",
                "nodes: \(network.nodes), seconds: \(healed + Self.calm + Self.drain), end_early: true, start_within: 1, heal_at: \(healed)",
            ] + network.lines(load: 4...healed, forkAt: Self.prelude + .random(in: 0..<storm, using: &random))
            + ["limits: { progress: 0.1 }"]
        for (number, start) in zip(1..., starts) {
            // A wiped node downloads the whole chain again. Wipes are limited to storms 1, 2, 4, 8 …, so that the work
            // of a long run doesn't grow quadratically.
            let wiped: Int? = number.nonzeroBitCount == 1 ? network.wipeable : nil
            for _ in 0..<Int.random(in: 2...6, using: &random) {
                let at = Int.random(in: 0..<storm - 2, using: &random)
                let lasts = Int.random(in: 1...storm - at, using: &random)
                faults.append(
                    "{ at: \(start + at), for: \(lasts), \(Self.fault(network.nodes, wiped: wiped, &random)) }")
            }
            let recovered =
                "up(1-\(network.nodes)) == \(network.nodes) && blocks >= 3 && lag <= 1 && agree within \(Self.calm - 1)s"
            expectations.append("{ at: \(start + storm), that: \"\(recovered)\" }")
        }
    }

    /// - Parameter wiped: the node that may lose its disk.
    private static func fault(_ nodes: Int, wiped: Int?, _ random: inout NodeRandom) -> String {
        let chosen = (0..<nodes).shuffled(using: &random).prefix(.random(in: 1...max(1, nodes / 2), using: &random))
        let some = "nodes: \"\(Roster(nodes: nodes, signers: 0).text(Set(chosen)))\""
        let way = random.one(of: "", "", ", one_way: true")
        let link = random.one(
            of: "delay_ms: \(random.one(of: 100, 400, 1500)), jitter_ms: 50", "loss: \(random.one(of: 0.05, 0.3))",
            "bandwidth: \(random.one(of: 2000, 20_000))")
        return random.one(
            of: "kind: \"partition\", \(some)\(way)", "kind: \"isolate\", \(some)\(way)",
            "kind: \"link\", \(some), \(link)\(way)", "kind: \"crash\", \(some)", "kind: \"pause\", \(some)",
            "kind: \"skew\", \(some), by: \(random.one(of: -30, -3, 3, 30))", "kind: \"disk\", \(some)",
            "kind: \"\(wiped == nil ? "crash" : "wipe")\", nodes: \"\(Roster.name(wiped ?? nodes - 1))\"")
    }

    /// Removes the faults that fill a disk.
    package mutating func removeDiskFaults() { faults.removeAll { $0.contains("kind: \"disk\"") } }

    package var parts: [String] { faults }
    package var isHeavy: Bool { false }

    package func removing(_ range: Range<Int>) -> ChaosPlaybook? {
        var smaller = self
        smaller.faults.removeSubrange(range)
        return smaller
    }

    package var text: String { Self.document(head + [Self.list("faults", faults), Self.list("expect", expectations)]) }
}
