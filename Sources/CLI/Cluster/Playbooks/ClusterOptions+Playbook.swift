import Chain
import Consensus
import Discovery
import Foundation
import Links
import Networks
package import Scenarios

extension ClusterOptions {
    /// The scenario keys that only the simulator supports.
    private static let simulatedOnly =
        ["adversaries", "newcomers", "reach", "sponsor_slots"]
        + ["duplication", "reordering", "upload", "download", "queue_bytes", "nat_share", "nat_kinds", "job_ms"].map {
            "network." + $0
        }

    /// Sets the options to those of the network that a scenario describes.
    ///
    /// - Throws: if the scenario needs the simulator, is too large, or conflicts with an option.
    mutating func adopt(_ scenario: Scenario) throws(ClusterError) {
        let kinds = [Scenario.Fault.Kind.power, .writes].filter { kind in scenario.faults.contains { $0.kind == kind } }
        let refused = Self.simulatedOnly.filter(scenario.given.contains) + kinds.map { "the fault '\($0)'" }
        guard refused.isEmpty else {
            throw .options(
                "\(scenario.name) has \(refused.joined(separator: ", ")), which only the simulator supports; "
                    + "remove that, or use '\(command) simulate'")
        }
        guard scenario.nodes <= Self.maxNodes, scenario.signers <= min(Self.maxSigners, scenario.nodes) else {
            throw .options(
                "\(scenario.name) has \(scenario.nodes) nodes and \(scenario.signers) signers; a cluster supports up to "
                    + "\(Self.maxNodes) nodes and \(Self.maxSigners) signers")
        }
        try checkConflicts(with: scenario)
        (nodes, signers, blockTime) = (scenario.nodes, scenario.signers, UInt64(scenario.period))
        (consensus, maxPeers, links) = (scenario.consensus.title, scenario.maxPeers, scenario.links)
        if scenario.given.contains("discovery") {
            nodeOptions += [
                "--discovery", scenario.discovery == .both ? "both" : scenario.discovery == .v5 ? "v5" : "v4",
            ]
        }
        if scenario.timeoutScale > 1 { nodeOptions += ["--timeout-scale", "\(scenario.timeoutScale)"] }
        try adoptChain(of: scenario)
        baseHTTPPort = baseHTTPPort ?? 0
        isQuiet = true
    }

    /// Refuses the options that a playbook would override or never use.
    private func checkConflicts(with scenario: Scenario) throws(ClusterError) {
        let hasForks = scenario.fork != nil || scenario.hardFork != nil
        let conflicts = [
            ("--topology", shape != nil && scenario.topology != .discovery),
            ("--gas-limit", gasLimit != nil && scenario.given.contains("blocks.gas_limit")),
            ("--fork", fork != nil && scenario.fork != nil), ("--genesis", recipe.template != nil && hasForks),
            ("--schedule-fork", !recipe.forkDelays.isEmpty && hasForks),
        ]
        if let (option, _) = conflicts.first(where: \.1) {
            throw .options(
                "\(option) conflicts with the settings of \(scenario.name); remove the option, or edit the playbook")
        }
        guard upgrade == nil || scenario.faults.contains(where: { [.crash, .wipe, .churn].contains($0.kind) }) else {
            throw .options("--upgrade-to: \(scenario.name) restarts no node; use a playbook such as rolling-restart")
        }
    }

    /// The time that nodes usually need to start, in seconds. The clock of a playbook begins after it.
    private static let startSeconds: Double = 2

    private mutating func adoptChain(of scenario: Scenario) throws(ClusterError) {
        if scenario.topology != .discovery { (shape, maxPeers) = (scenario.topology, nil) }
        if scenario.given.contains("blocks.gas_limit") { gasLimit = scenario.gasLimit }
        fork = scenario.fork ?? fork
        hardFork = scenario.hardFork.map { ($0.fork, UInt64(Date().timeIntervalSince1970 + Self.startSeconds + $0.at)) }
        if scenario.hasBlobs { nodeOptions.append("--miner.blobs") }
        optionsByNode = (0..<scenario.nodes).map { node in
            scenario.poolSlots(of: node).map { ["--txpool.globalslots", "\($0)", "--txpool.globalqueue", "\($0 / 8)"] }
                ?? []
        }
        hasPublicAddresses = scenario.needsPublicAddresses
        guard !hasPublicAddresses || PublicAddresses.areAvailable else {
            throw .options(
                "\(scenario.name) has addresses: \"public\", \(PublicAddresses.requirement); or write \"private\"")
        }
    }
}

extension Scenario {
    /// Whether the file asks for public addresses. Without that, processes use the loopback address.
    package var needsPublicAddresses: Bool { hasPublicAddresses && given.contains("addresses") }

    /// The scenario's `limits` keys that only the simulator checks, because they require inspecting every packet.
    package var limitsOfSimulator: [String] {
        let judged = ["bans", "lag_blocks", "progress", "lost"].map { "limits." + $0 }
        return given.filter { $0.hasPrefix("limits.") && !judged.contains($0) }.sorted()
    }
}
