import Chain
import EthCrypto
import Foundation
import Links
import Networks
import Primitives

/// The message that is printed once all nodes are running, with their addresses and the funded accounts.
struct Introduction {
    let layout: ClusterLayout
    /// The address of the dashboard; nil if there is none.
    let pageURL: String?
    let enrs: [String]
    let options: ClusterOptions

    private var now: UInt64 { UInt64(max(0, Date().timeIntervalSince1970)) }

    /// The lines that precede the start of the nodes.
    var opening: [String] {
        let nodes = layout.presentNodes
        var lines = [
            "\(layout.isResumed ? "Resuming" : "Starting") \(nodes.count) node\(nodes.count == 1 ? "" : "s") in \(layout.root)"
        ]
        if let port = layout.lostPort { lines.append("Port \(port) is in use, so JSON-RPC uses different ports.") }
        if options.recipe.template != nil, !layout.isResumed {
            lines.append(
                "The cluster supplies its own validators and test accounts, so its genesis hash differs from that of --genesis. "
                    + "Other clients need \(layout.genesisPath)")
        }
        let timestamp = layout.network.genesis.timestamp
        if timestamp > now {
            lines.append("No blocks are produced before the genesis timestamp, Unix time \(timestamp).")
        }
        for case (let service, let ip?) in [("JSON-RPC", options.httpAddress), ("P2P", options.address)]
        where !ip.isLoopback {
            lines.append(
                "\(service) listens on \(ip). The cluster's keys are public, so expose it only to a network that you trust."
            )
        }
        for node in nodes {
            guard let own = node.settings.executable, own != options.executable else { continue }
            let used = node.executable(options)
            lines.append("\(node.name) runs \(used)" + (used == own ? "" : ", because \(own) is missing"))
        }
        return lines
    }

    /// - Parameter size: the size of the terminal; nil for all lines. Lines that don't fit are left out, because a
    ///   truncated enode URL is useless, and `starling cluster info` prints all of them.
    func lines(_ size: Console.Size?) -> [String] {
        let full = nodeLines
        let fits =
            size.map { size in full.allSatisfy { $0.count <= size.width } && full.count + 20 < size.height } ?? true
        var lines = fits ? full + [""] : []
        lines.append("Funded TEST accounts (publicly known keys: never send real funds to them)")
        let accounts = DevAccounts.funded.map { key in
            ("  \(key.publicKey.address.checksummed)", "  0x\(Hex.encode(key.bytes))")
        }
        let keys = size.map { size in accounts.allSatisfy { $0.0.count + $0.1.count <= size.width } } ?? true
        lines += accounts.map { keys ? $0.0 + $0.1 : $0.0 }
        var notes = layout.record.isProofOfStake ? [] : ["web3.py needs ExtraDataToPOAMiddleware"]
        if let first = layout.mnemonicAccounts.first {
            notes.insert(
                "and \(layout.mnemonicAccounts.count) of \(first.key == nil ? "your" : "anvil's") mnemonic", at: 0)
        }
        lines.append("  " + notes.joined(separator: "; "))
        // Four nodes and all of these lines must fit into 24 rows.
        if fits { lines.append("") }
        for node in fits ? layout.presentNodes : [] {
            for sidecar in node.sidecars { lines.append("\(node.name) \(sidecar.capability): \(sidecar.socket)") }
        }
        if options.metrics {
            let line = "Prometheus: \(prometheus.command)"
            let fits = size.map { line.count <= $0.width } ?? true
            lines.append(fits ? line : "Prometheus: see line 1 of prometheus.yml in the data directory")
        }
        if !fits || !keys {
            let hasSockets = layout.nodes.contains { !$0.sidecars.isEmpty }
            let left = (fits ? [] : ["enodes", "ENRs"] + (hasSockets ? ["sockets"] : [])) + (keys ? [] : ["keys"])
            lines.append("More (\(left.joined(separator: ", "))): \(options.command) cluster info")
        }
        if let pageURL { lines.append("Dashboard: \(pageURL)") }
        let signers = layout.nodes.count { $0.signerKey != nil }
        let consensus: ConsensusName = ConsensusName(title: layout.record.consensusName)
        let who =
            signers == layout.presentNodes.count
            ? "" : ", \(signers) \(consensus.producers.dropLast(signers == 1 ? 1 : 0))"
        let topology =
            switch layout.record.wiring {
            case .discovery: ""
            case .random: ", topology \(layout.record.wiring) with seed \(layout.record.seed ?? 1)"
            default: ", topology \(layout.record.wiring)"
            }
        lines.append(
            "Chain ID \(layout.network.genesis.config.chainID), \(consensus), a block every \(layout.record.blockTime) s\(who)\(topology), "
                + "\(options.transport.title), \(layout.network.genesis.forkSummary(at: now))"
        )
        return lines + [""]
    }

    var prometheus: PrometheusFiles {
        PrometheusFiles(
            root: layout.root, nodes: layout.presentNodes.map { ($0.name, $0.httpPort) }, host: options.httpHost)
    }

    private var nodeLines: [String] {
        zip(layout.nodes, enrs).filter { !$0.0.isRemoved }.flatMap { node, enr in
            ["", "\(node.name)  \(node.rpcURL)", "  \(node.enode)"] + (enr.isEmpty ? [] : ["  \(enr)"])
        }
    }
}
