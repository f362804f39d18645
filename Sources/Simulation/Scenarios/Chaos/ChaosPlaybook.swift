import Faults
import SansIO

/// A playbook that is drawn from a seed: storms of faults, each followed by a calm in which the network must recover.
///
/// Every fault is one that processes can have too. Nothing is expected during a storm but safety.
package struct ChaosPlaybook: Sendable {
    package let seed: UInt64
    private let head: [String]
    /// A line of the file each.
    package private(set) var faults: [String] = []
    private var expectations: [String] = []

    private static let prelude = 8
    private static let storm = 25
    /// Connections that a storm has broken time out in 30 s, and a node that wasn't reached is dialed after as long again.
    private static let calm = 90
    /// The length of a playbook with one storm, in seconds.
    package static let minSeconds = prelude + storm + calm

    /// - Parameters:
    ///   - consensus: the names to choose from.
    ///   - nodes: nil for 4 to 8.
    package init(seed: UInt64, consensus: [String], nodes: Int? = nil, seconds: Int = minSeconds) {
        var random = NodeRandom(seed: seed, stream: 0x6368_616f)
        let drawn = Int.random(in: 4...8, using: &random)
        let nodes = nodes ?? drawn
        let signers = min(nodes, Int.random(in: 4...7, using: &random))
        let seconds = max(seconds, Self.minSeconds)
        let starts = Array(
            stride(from: Self.prelude, through: seconds - Self.storm - Self.calm, by: Self.storm + Self.calm))
        let healed = (starts.last ?? 0) + Self.storm
        self.seed = seed
        head = [
            "about: \"Random faults of the seed \(seed).\"",
            "nodes: \(nodes), seconds: \(seconds), end_early: true, start_within: 1, heal_at: \(healed)",
            "blocks: { consensus: \"\(consensus[Int(seed % UInt64(consensus.count))])\", signers: \(signers), period: 2 }",
            "network: { delay_ms: [1, 30] }",
            "transactions: { per_second: 1, accounts: 8, from: 4, until: \(healed) }",
            "limits: { progress: 0.1 }",
        ]
        for (number, start) in zip(1..., starts) {
            // A wiped node fetches the whole chain again. Only in storms 1, 2, 4, 8 …, or a day's work would grow with its square.
            let wipes = number.nonzeroBitCount == 1
            for _ in 0..<Int.random(in: 2...6, using: &random) {
                let at = Int.random(in: 0..<Self.storm - 2, using: &random)
                let lasts = Int.random(in: 1...Self.storm - at, using: &random)
                faults.append("{ at: \(start + at), for: \(lasts), \(Self.fault(nodes, wipes: wipes, &random)) }")
            }
            let recovered = "up(1-\(nodes)) == \(nodes) && blocks >= 3 && lag <= 1 && agree within \(Self.calm - 1)s"
            expectations.append("{ at: \(start + Self.storm), that: \"\(recovered)\" }")
        }
    }

    private static func fault(_ nodes: Int, wipes: Bool, _ random: inout NodeRandom) -> String {
        func one<Value>(of values: Value...) -> Value { values[.random(in: values.indices, using: &random)] }
        let chosen = (0..<nodes).shuffled(using: &random).prefix(.random(in: 1...max(1, nodes / 2), using: &random))
        let some = "nodes: \"\(Roster(nodes: nodes, signers: 0).text(Set(chosen)))\""
        let way = one(of: "", "", ", one_way: true")
        let link = one(
            of: "delay_ms: \(one(of: 100, 400, 1500)), jitter_ms: 50", "loss: \(one(of: 0.05, 0.3))",
            "bandwidth: \(one(of: 2000, 20_000))")
        return one(
            of: "kind: \"partition\", \(some)\(way)", "kind: \"isolate\", \(some)\(way)",
            "kind: \"link\", \(some), \(link)\(way)", "kind: \"crash\", \(some)", "kind: \"pause\", \(some)",
            "kind: \"skew\", \(some), by: \(one(of: -30, -3, 3, 30))", "kind: \"disk\", \(some)",
            // A validator that forgets its votes is a faulty one, and four stand only one of these.
            "kind: \"\(wipes ? "wipe" : "crash")\", nodes: \"\(Roster.name(nodes - 1))\"")
    }

    package var fileName: String { "chaos-\(seed).json5" }

    /// The file.
    package var text: String {
        func list(_ name: String, _ lines: [String]) -> String {
            "\(name): [\n" + lines.map { "        \($0),\n" }.joined() + "    ]"
        }
        let members = head + [list("faults", faults), list("expect", expectations)]
        return "{\n" + members.map { "    \($0),\n" }.joined() + "}\n"
    }

    package func scenario() throws(ScenarioError) -> Scenario {
        try ScenarioFile.parse(Array(text.utf8), file: fileName)
    }

    /// Leaves out faults, in halves and then in smaller parts, until none can go without `fails` becoming false (delta debugging).
    package func shrunk(while fails: (ChaosPlaybook) async -> Bool) async -> ChaosPlaybook {
        var (best, size) = (self, max(1, faults.count / 2))
        while true {
            let before = best.faults.count
            for start in stride(from: 0, to: before, by: size).reversed() {
                var trial = best
                trial.faults.removeSubrange(start..<min(start + size, trial.faults.count))
                if await fails(trial) { best = trial }
            }
            if size == 1, best.faults.count == before { return best }
            size = max(1, size / 2)
        }
    }
}
