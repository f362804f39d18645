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
    let metrics: Bool
    /// How another terminal starts `starling`.
    let command: String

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
        lines.append("  web3.py needs ExtraDataToPOAMiddleware (docs/reference/rpc.md)")
        // Four nodes and all of these lines must fit into 24 rows.
        if fits { lines.append("") }
        for node in fits ? layout.nodes : [] {
            for sidecar in node.sidecars { lines.append("\(node.name) \(sidecar.capability): \(sidecar.socket)") }
        }
        if metrics {
            let line = "Prometheus: \(prometheus.command)"
            let fits = size.map { line.count <= $0.width } ?? true
            lines.append(fits ? line : "Prometheus: see line 1 of prometheus.yml in the data directory")
        }
        if !fits || !keys {
            let hasSockets = layout.nodes.contains { !$0.sidecars.isEmpty }
            let left = (fits ? [] : ["enodes", "ENRs"] + (hasSockets ? ["sockets"] : [])) + (keys ? [] : ["keys"])
            lines.append("More (\(left.joined(separator: ", "))): \(command) cluster info")
        }
        if let pageURL { lines.append("Dashboard: \(pageURL)") }
        let signers = layout.record.signerCount
        let consensus: ConsensusName = ConsensusName(title: layout.record.consensusName)
        let who = signers == layout.record.nodes ? "" : ", \(signers) \(consensus.producers)"
        let topology =
            switch layout.record.wiring {
            case .discovery: ""
            case .random: ", topology \(layout.record.wiring) with seed \(layout.record.seed ?? 1)"
            default: ", topology \(layout.record.wiring)"
            }
        lines.append(
            "Chain ID \(layout.network.genesis.config.chainID), \(consensus), a block every \(layout.record.blockTime) s\(who)\(topology)"
        )
        return lines + [""]
    }

    var prometheus: PrometheusFiles {
        PrometheusFiles(root: layout.root, nodes: layout.nodes.map { ($0.name, $0.httpPort) })
    }

    private var nodeLines: [String] {
        zip(layout.nodes, enrs).flatMap { node, enr in
            ["", "\(node.name)  \(node.rpcURL)", "  \(node.enode)"] + (enr.isEmpty ? [] : ["  \(enr)"])
        }
    }
}
