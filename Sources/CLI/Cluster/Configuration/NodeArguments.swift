import EthCrypto
import Links
import Networks
import NodeRecord
import Primitives

extension ClusterLayout {
    /// The command line arguments of `starling` that run a node.
    ///
    /// - Parameter extra: further arguments, which the user's options override.
    func arguments(of node: Node, _ options: ClusterOptions, extra: [String] = []) -> [String] {
        var arguments = [
            "node", "--genesis", genesisPath, "--networkid", "\(network.networkID)", "--datadir", node.datadir,
            "--identity", node.name, "--port", "\(node.port)", "--addr", "\(node.ip)", "--http.port",
            "\(node.httpPort)", "--until-stdin-closes",
        ]
        let index = nodes.firstIndex { $0.name == node.name } ?? 0
        let sentries: [Int]? = sentryPlan?.sentries(of: index)
        if sentries == nil { arguments += ["--nat", "extip:\(node.ip)"] }
        if node.hasQUIC { arguments += ["--quic.port", "\(node.httpPort)"] }
        if node.signerKey != nil, !record.isProofOfStake { arguments += ["--mine", "--miner.key", node.signerKeyPath] }
        for sidecar in node.sidecars { arguments += ["--capability", "\(sidecar.capability)@\(sidecar.socket)"] }
        var own = [("--verbosity", "\(options.verbosity)")]
        if options.httpAddress != .loopback { arguments += ["--http.addr", "\(options.httpAddress)"] }
        // Containers reach the host under names such as host.docker.internal.
        if !options.httpAddress.isLoopback { own.append(("--http.vhosts", "*")) }
        if options.supportsFaultInjection, let path = node.socket, !path.hasPrefix(node.datadir) {
            own.append(("--ipcpath", path))
        }
        if let limit = record.gasLimit { own.append(("--miner.gaslimit", "\(limit)")) }
        if let hidden = sentryPlan?.validators(behind: index), !hidden.isEmpty {
            arguments += ["--private-peers", hidden.map { nodes[$0].key.publicKey.hex }.joined(separator: ",")]
        }
        if let sentries {
            arguments += ["--sentries", sentries.map { nodes[$0].reference }.joined(separator: ",")]
        } else if let neighbours = node.neighbours {
            // The later node dials the earlier one, which is already running. Both trust each other, and there are no
            // slots for other peers, so there are no other connections.
            let dialed = neighbours.filter { $0 < index }.map { nodes[$0].reference }
            if !dialed.isEmpty { arguments += ["--staticnodes", dialed.joined(separator: ",")] }
            arguments += ["--nodiscover", "--trustednodes", neighbours.map { nodes[$0].enode }.joined(separator: ",")]
            own.append(("--maxpeers", "0"))
        } else {
            let bootnodes = options.bootnodes + entryNodes(of: index).compactMap { try? nodes[$0].record().description }
            if !bootnodes.isEmpty { arguments += ["--bootnodes", bootnodes.joined(separator: ",")] }
            if let maxPeers = options.maxPeers { own.append(("--maxpeers", "\(maxPeers)")) }
        }
        let names = options.nodeOptionNames
        for (name, value) in own where !names.contains(name) { arguments += [name, value] }
        if options.metrics, !names.contains("--metrics") { arguments.append("--metrics") }
        arguments += extra + (options.optionsByNode.dropFirst(index).first ?? []) + options.nodeOptions
        // These come later, to override the first node's ports in `nodeOptions`.
        for (option, base) in options.countedPorts.sorted(by: <) { arguments += [option, "\(base + index)"] }
        if let port = node.torrentPort {
            // The node ignores repeated bootstrap addresses.
            let bootstrap = options.dhtBootstrap + presentNodes.prefix(3).compactMap(\.torrentEndpoint)
            arguments += ["--torrent.port", "\(port)", "--dht.bootstrap", bootstrap.joined(separator: ",")]
        }
        return arguments + node.settings.options
    }

    /// The indices of a node's bootnodes within the cluster.
    private func entryNodes(of index: Int) -> [Int] {
        // After a membership change, any single node may be gone.
        guard record.members == nil || sentryPlan != nil else {
            return Array(nodes.indices.filter { $0 != index && !nodes[$0].isRemoved }.prefix(8))
        }
        let first = sentryPlan?.publicNodes.lowerBound ?? 0
        return Topology.bootnodes(of: index - first, among: nodes.count - first).map { first + $0 }
    }
}
