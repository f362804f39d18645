import StarlingEthCrypto
import StarlingGenesis
import StarlingLab
import StarlingNodeRecord
import StarlingPrimitives
import StarlingVirtualNetwork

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
        if node.wiring.sentries == nil { arguments += ["--nat", "extip:\(node.ip)"] }
        if node.hasQUIC { arguments += ["--quic.port", "\(node.httpPort)"] }
        if node.signerKey != nil, !record.isProofOfStake { arguments += ["--mine", "--miner.key", node.signerKeyPath] }
        for sidecar in node.sidecars { arguments += ["--capability", "\(sidecar.capability)@\(sidecar.socket)"] }
        var own = [("--verbosity", "\(options.verbosity)")]
        if options.httpAddress != .loopback { arguments += ["--http.addr", "\(options.httpAddress)"] }
        // Containers reach the host under names such as host.docker.internal.
        if !options.httpAddress.isLoopback { own.append(("--http.vhosts", "*")) }
        if let path = node.socket, !path.hasPrefix(node.datadir) {
            own.append(("--ipcpath", path))
        }
        if let limit = record.gasLimit { own.append(("--miner.gaslimit", "\(limit)")) }
        arguments += peerArguments(of: index, options)
        // Both ends of a fixed link trust each other, and there are no slots for other peers.
        if let maxPeers = node.wiring.neighbours == nil ? options.maxPeers : 0, node.wiring.sentries == nil {
            own.append(("--maxpeers", "\(maxPeers)"))
        }
        let names = options.nodeOptionNames
        for (name, value) in own where !names.contains(name) { arguments += [name, value] }
        if options.metrics, !names.contains("--metrics") { arguments.append("--metrics") }
        arguments += extra + (options.playbook.map { self.arguments(of: index, in: $0) } ?? []) + options.nodeOptions
        // These come later, to override the first node's ports in `nodeOptions`.
        for (option, base) in options.countedPorts.sorted(by: <) { arguments += [option, "\(base + index)"] }
        if let port = node.torrentPort {
            // The node ignores repeated bootstrap addresses.
            let bootstrap = options.dhtBootstrap + presentNodes.prefix(3).compactMap(\.torrentEndpoint)
            arguments += ["--torrent.port", "\(port)", "--dht.bootstrap", bootstrap.joined(separator: ",")]
        }
        return arguments + node.settings.options
    }

    private func peerArguments(of index: Int, _ options: ClusterOptions) -> [String] {
        let wiring = nodes[index].wiring
        let entries = (wiring.bootnodes ?? entryNodes(of: index)).compactMap { try? nodes[$0].record().description }
        let lists: [(option: String, values: [String])] = [
            ("--private-peers", wiring.privatePeers.map { nodes[$0].key.publicKey.hex }),
            ("--sentries", wiring.sentries?.map { nodes[$0].reference } ?? []),
            ("--staticnodes", wiring.staticPeers.map { nodes[$0].reference }),
            ("--trustednodes", wiring.neighbours?.map { nodes[$0].enode } ?? []),
            ("--bootnodes", wiring.usesDiscovery ? options.bootnodes + entries : []),
        ]
        return lists.filter { !$0.values.isEmpty }.flatMap { [$0.option, $0.values.joined(separator: ",")] }
            + (wiring.usesDiscovery || wiring.sentries != nil ? [] : ["--nodiscover"])
    }

    /// The indices of a node's bootnodes within the cluster.
    private func entryNodes(of index: Int) -> [Int] {
        let first = nodes.firstIndex { $0.wiring.sentries == nil } ?? 0
        guard index >= first else { return [] }
        // After a membership change, any single node may be gone.
        guard record.members == nil || first > 0 else {
            return Array(nodes.indices.filter { $0 != index && !nodes[$0].isRemoved }.prefix(8))
        }
        return NetworkShape.bootnodes(of: index - first, among: nodes.count - first).map { first + $0 }
    }
}
