import StarlingEngines

/// What a scenario needs from its driver and its consensus.
package struct Requirements {
    /// The keys that only the simulator supports.
    private static let simulatedKeys: [String] =
        ["adversaries", "newcomers", "reach", "sponsor_slots"]
        + ["duplication", "reordering", "upload", "download", "queue_bytes", "nat_share", "nat_kinds", "job_ms"].map {
            "network." + $0
        }

    private let scenario: Scenario

    package init(of scenario: Scenario) { self.scenario = scenario }

    /// Refuses, by name, all that the driver or the consensus can't honour.
    package func check(for driver: Driver) throws(ScenarioError) {
        let refused = driver == .processes ? needsOfSimulator : needsOfProcesses
        guard refused.isEmpty else {
            let (other, command) =
                driver == .processes ? ("the simulator", "simulate") : ("a cluster of processes", "cluster run")
            throw ScenarioError(
                "\(scenario.name) has \(refused.joined(separator: ", ")), which only \(other) supports; "
                    + "remove that, or use the command '\(command)'")
        }
        if let problem = consensusProblem { throw ScenarioError("\(scenario.name): \(problem)") }
    }

    private var needsOfSimulator: [String] {
        let kinds = [Scenario.Fault.Kind.power, .writes].filter(scenario.faultKinds.contains)
        return Self.simulatedKeys.filter(scenario.given.contains) + kinds.map { "the fault '\($0)'" }
            + (scenario.steps.contains(where: \.misbehaves) ? ["the step 'misbehave'"] : [])
    }

    private var needsOfProcesses: [String] {
        let options = scenario.members.byNode.values.map(\.options) + scenario.steps.compactMap(\.options)
        return (scenario.members.byNode.values.contains(where: \.hasQUIC) ? ["'quic'"] : [])
            + (options.contains { !$0.others.isEmpty } ? ["'arguments'"] : [])
            + (scenario.steps.contains { $0.submission?.kind == .endless } ? ["an 'endless' transaction"] : [])
    }

    private var consensusProblem: String? {
        let title = scenario.consensus.title
        if title != QBFT.title {
            let keys = ["blocks.empty_period", "blocks.round_timeout"].filter(scenario.given.contains)
            let names = keys + scenario.checks.filter(\.needsQBFT).map { "the check '\($0)'" }
            if let name = names.first { return "\(name) applies only to QBFT, and the consensus is \(title)" }
        }
        if scenario.separatesKeys == true, scenario.consensus.usesNodeKey, title != QBFT.title {
            return "\(title) signs with the node key; remove blocks.separate_keys"
        }
        if let step = scenario.steps.first(where: \.reorganizes),
            let refusal = ControlRun.reorganizationRefusal(by: title)
        {
            return "\(step.place): \(refusal)"
        }
        guard Step.Ballot.method(of: title) == nil else { return nil }
        if let step = scenario.steps.first(where: \.misbehaves) {
            return "\(step.place): 'misbehave' forges messages of Clique and QBFT, and the consensus is \(title)"
        }
        return scenario.steps.first { $0.ballot.map { $0.method == nil } ?? false }.map {
            "\($0.place): a vote in \(title) needs 'method', a JSON-RPC method that takes an address and a boolean"
        }
    }
}
