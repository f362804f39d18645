import Foundation
import StarlingBlocks
import StarlingEthCrypto
import StarlingGenesis
import StarlingPrimitives
import StarlingVirtualNetwork

/// The message that is printed once all nodes are running, with their addresses and the funded accounts.
struct Introduction {
    let layout: ClusterLayout
    /// The address of the dashboard; nil if there is none.
    let pageURL: String?
    let enrs: [String]
    let options: ClusterOptions

    private var now: UInt64 { UInt64(max(0, Date().timeIntervalSince1970)) }

    /// The lines that are printed before the nodes start.
    var opening: [String] {
        let nodes = layout.presentNodes
        var lines = [
            "\(layout.isResumed ? "Resuming" : "Starting") \(nodes.count) node\(nodes.count == 1 ? "" : "s") in \(layout.root)"
        ]
        let missing = layout.previousRunOptions.filter { options.runOptions[$0.key] == nil }.sorted(by: >)
        if !missing.isEmpty {
            let texts = missing.map { $1.isEmpty ? $0 : "\($0) \($1)" }.joined(separator: ", ")
            lines.append("The previous run had options that this one lacks: \(texts). To apply them, pass them again.")
        }
        if !options.keptOptions.isEmpty {
            lines.append(
                "The nodes keep the previous run's restrictions: \(options.keptOptions.joined(separator: " ")).")
        }
        let kept = layout.record.sharedSettings.names
        if !kept.isEmpty {
            lines.append("All nodes keep the settings of an earlier restart: \(kept.joined(separator: ", ")).")
        }
        for node in nodes {
            guard let path = node.settings.executable, path != node.executable(options) else { continue }
            lines.append("\(node.name) ran \(path), which is gone; it now runs \(options.executable).")
        }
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

    private static let accountsTitle: String =
        "Funded TEST accounts (publicly known keys: never send real funds to them)"

    /// - Parameter size: the size of the terminal; nil for the complete text, which scripts read.
    func lines(_ size: Console.Size?) -> [String] {
        if let size { return screen(size) }
        var lines = nodeLines + ["", Self.accountsTitle] + DevAccounts.funded.map { Self.cells(of: $0).joined() }
        lines += ["  " + [mnemonicNote, middlewareNote].compactMap(\.self).joined(separator: "; "), ""]
        return lines + services + [chain, ""]
    }

    /// One screen, with as many accounts as fit above the status table.
    private func screen(_ size: Console.Size) -> [String] {
        let rpc = "JSON-RPC:  " + (layout.presentNodes.first?.rpcURL ?? "") + (middlewareNote.map { " (\($0))" } ?? "")
        let head = [chain, rpc] + services + ["", Self.accountsTitle]
        let tail =
            (mnemonicNote.map { ["  " + $0] } ?? []) + [
                "", "Send transactions:     \(options.command) load",
                "All keys, URLs, ENRs:  \(options.command) cluster info", "",
            ]
        // The 5 is for the status table's summary, header and footer, the command that the user typed, and the cursor.
        let used =
            (opening + head + tail).flatMap { Console.wrapped($0, width: size.width) }.count + layout.presentNodes.count
            + 5
        let accounts = DevAccounts.funded.map(Self.cells).map {
            $0.joined().count <= size.width ? [$0.joined()] : [$0[0], "    key" + $0[1]]
        }
        return head + accounts.prefix(max(1, (size.height - used) / accounts[0].count)).joined() + tail
    }

    private static func cells(of key: PrivateKey) -> [String] {
        ["  \(key.publicKey.address.checksummed)", "  0x\(Hex.encode(key.bytes))"]
    }

    private var mnemonicNote: String? {
        layout.mnemonicAccounts.first.map {
            "and \(layout.mnemonicAccounts.count) of \($0.key == nil ? "your" : "anvil's") mnemonic"
        }
    }

    private var middlewareNote: String? {
        layout.record.isProofOfStake ? nil : "web3.py needs ExtraDataToPOAMiddleware"
    }

    private var services: [String] {
        let sidecars = layout.presentNodes.flatMap { node in
            node.sidecars.map { "\(node.name) \($0.capability): \($0.socket)" }
        }
        return sidecars + (options.metrics ? ["Prometheus: \(prometheus.command)"] : [])
            + (pageURL.map { ["Dashboard: \($0)"] } ?? [])
    }

    private var chain: String {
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
        return
            "Chain ID \(layout.network.genesis.config.chainID), \(consensus), a block every \(layout.record.blockTime) s\(who)\(topology), "
            + "\(options.transport.title), \(layout.network.genesis.forkSummary(at: now))"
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
