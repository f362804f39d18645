/// A playbook that `chaos` generates from a seed, and that can be made smaller.
package protocol RandomPlaybook: Sendable {
    var seed: UInt64 { get }
    /// The content of the playbook file.
    var text: String { get }
    /// The faults or features that shrinking may remove.
    var parts: [String] { get }
    /// Whether it keeps every node's CPU busy.
    var isHeavy: Bool { get }

    /// Returns the playbook without some of its parts; nil if the others need them.
    func removing(_ range: Range<Int>) -> Self?
}

extension RandomPlaybook {
    package var fileName: String { "chaos-\(seed).json5" }

    package func scenario() throws(ScenarioError) -> Scenario {
        try ScenarioFile.parse(Array(text.utf8), file: fileName)
    }

    /// Returns a minimal playbook for which `fails` is still true, by removing ever smaller groups of parts (delta
    /// debugging).
    package func shrunk(while fails: (Self) async -> Bool) async -> Self {
        var best = self
        var size = max(1, parts.count / 2)
        var tried: Set<[String]> = []
        while true {
            let before = best.parts.count
            for start in stride(from: 0, to: before, by: size).reversed() {
                guard let trial = best.removing(start..<min(start + size, best.parts.count)),
                    tried.insert(trial.parts).inserted
                else { continue }
                if await fails(trial) { best = trial }
            }
            if size == 1, best.parts.count == before { return best }
            size = max(1, size / 2)
        }
    }

    static func list(_ name: String, _ lines: [String]) -> String {
        "\(name): [\n" + lines.map { "        \($0),\n" }.joined() + "    ]"
    }

    static func document(_ members: [String]) -> String { "{\n" + members.map { "    \($0),\n" }.joined() + "}\n" }
}
