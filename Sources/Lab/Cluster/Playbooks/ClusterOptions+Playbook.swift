import Foundation
import StarlingAdmission
import StarlingBlocks
import StarlingDiscovery
import StarlingEngines
import StarlingEthCrypto
import StarlingExecution
import StarlingFiles
import StarlingGenesis
package import StarlingLab
import StarlingPrimitives
import StarlingVirtualNetwork

extension ClusterOptions {
    /// Sets the options to those of the network that a scenario describes.
    ///
    /// - Throws: if the scenario needs the simulator, is too large, or conflicts with an option.
    mutating func adopt(_ scenario: Scenario) throws(ClusterError) {
        do { try Requirements(of: scenario).check(for: .processes) } catch { throw .options("\(error)") }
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
        playbook = scenario
    }

    /// Refuses the options that a playbook would override or never use.
    private func checkConflicts(with scenario: Scenario) throws(ClusterError) {
        let hasForks = scenario.fork != nil || scenario.hardFork != nil
        let conflicts = [
            ("--topology", shape != nil && (scenario.topology != .discovery || !scenario.members.isEmpty)),
            ("--gas-limit", recipe.gasLimit != nil && scenario.given.contains("blocks.gas_limit")),
            ("--fork", fork != nil && scenario.fork != nil), ("--genesis", recipe.template != nil && hasForks),
            ("--schedule-fork", !recipe.forkDelays.isEmpty && hasForks),
        ]
        if let (option, _) = conflicts.first(where: \.1) {
            throw .options(
                "\(option) conflicts with the settings of \(scenario.name); remove the option, or edit the playbook")
        }
        guard upgrade == nil || !scenario.faultKinds.isDisjoint(with: [.crash, .wipe, .churn]) else {
            throw .options("--upgrade-to: \(scenario.name) restarts no node; use a playbook such as rolling-restart")
        }
    }

    /// The time that nodes usually need to start, in seconds. The clock of a playbook begins after it.
    private static let startSeconds: Double = 2

    private mutating func adoptChain(of scenario: Scenario) throws(ClusterError) {
        if scenario.topology != .discovery { (shape, maxPeers) = (scenario.topology, nil) }
        if scenario.given.contains("blocks.gas_limit") || scenario.isGasFree { recipe.gasLimit = scenario.gasLimit }
        fork = scenario.fork ?? fork
        hardFork = scenario.hardFork.map { ($0.fork, UInt64(Date().timeIntervalSince1970 + Self.startSeconds + $0.at)) }
        if scenario.hasBlobs { nodeOptions.append("--miner.blobs") }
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
}

extension ClusterLayout {
    private var allowlistPath: String { root + "/allowlist" }
    private func credentialPath(of index: Int) -> String { nodes[index].datadir + "/credential" }

    /// The options that a playbook gives a node at its first start.
    func arguments(of index: Int, in playbook: Scenario) -> [String] {
        let pool = playbook.poolSlots(of: index).map {
            ["--txpool.globalslots", "\($0)", "--txpool.globalqueue", "\($0 / 8)"]
        }
        let admission: [String] =
            switch playbook.admission {
            case nil: []
            case .allowlist: ["--allowlist", allowlistPath]
            case .invitations:
                ["--founders", "\(Scenario.founder.publicKey.address)", "--credential", credentialPath(of: index)]
            }
        return (pool ?? []) + admission + (playbook.members[index]?.options.arguments ?? [])
    }

    /// Writes the files that a playbook's admission policy needs.
    func writeAdmissionFiles(of playbook: Scenario) throws {
        switch playbook.admission {
        case nil: break
        case .allowlist: try AtomicFile.write(nodes.map { $0.enode + "\n" }.joined().utf8, to: allowlistPath)
        case .invitations:
            let genesis = try GenesisState.block(of: network.genesis).hash
            for (index, node) in nodes.enumerated() {
                let credential = Scenario.invitation(of: node.key.publicKey, genesis: genesis)
                try AtomicFile.write(Hex.encode(credential?.encoded ?? []).utf8, to: credentialPath(of: index))
            }
        }
    }
}
