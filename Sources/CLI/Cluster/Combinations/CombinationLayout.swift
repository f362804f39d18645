import Chain
import EthCrypto
import Faults
import Files
import Foundation
import Networks
import NodeRecord
import Primitives
import Scenarios
import Synchronization

/// The files, ports and command lines with which a `CombinationNetwork` runs as real processes.
struct CombinationLayout {
    /// The offset of the last assigned port. Concurrent runs share it, so that no run takes the port of another run's
    /// stopped node.
    private static let portCursor: Atomic<Int> = Atomic(.random(in: 0..<FreePorts.range.count))

    let network: CombinationNetwork
    let root: String
    private(set) var nodes: [ClusterLayout.Node] = []

    /// Writes the files into a new temporary directory.
    init(_ network: CombinationNetwork) throws {
        self.network = network
        root =
            NSTemporaryDirectory().trimmingSuffix("/")
            + "/starling-chaos-\(network.combination.seed)-\(UUID().uuidString.prefix(8))"
        for (index, planned) in network.nodes.enumerated() {
            let name = Roster.name(index)
            // A third of the nodes have only TCP, so that transports are mixed.
            let node = ClusterLayout.Node(
                name: name, key: planned.key, signerKey: planned.validatorKey, datadir: "\(root)/\(name)",
                log: "\(root)/\(name).log",
                ip: PublicAddresses.areAvailable ? Scenario.publicAddress(of: index) : .loopback,
                port: try Self.nextPort(),
                httpPort: try Self.nextPort(), sidecars: [], neighbours: nil,
                hasQUIC: network.has(.quic) && !planned.isHidden && index % 3 != 2)
            nodes.append(node)
            try Folder.make(node.datadir)
            try AtomicFile.write(Hex.encode(node.key.bytes).utf8, to: node.keyPath, mode: 0o600)
            if let key = node.signerKey {
                try AtomicFile.write(Hex.encode(key.bytes).utf8, to: node.signerKeyPath, mode: 0o600)
            }
            try AtomicFile.write(network.credentialFile(of: index).utf8, to: node.datadir + "/credential")
        }
        try AtomicFile.write(
            NetworkDefinition(name: "chaos", genesis: network.genesis).genesisJSON.utf8, to: root + "/genesis.json")
        try AtomicFile.write(nodes.map { $0.enode + "\n" }.joined().utf8, to: root + "/allowlist")
    }

    private static func nextPort() throws(ClusterError) -> UInt16 {
        for _ in FreePorts.range {
            let offset = portCursor.add(1, ordering: .relaxed).newValue % FreePorts.range.count
            let port = UInt16(FreePorts.range.lowerBound + offset)
            if FreePorts.probe(port) == nil { return port }
        }
        throw .ports("no port is free")
    }

    func arguments(of index: Int) -> [String] {
        let node = nodes[index]
        let planned = network.nodes[index]
        var arguments = [
            "node", "--genesis", root + "/genesis.json", "--datadir", node.datadir, "--identity", node.name, "--port",
            "\(node.port)",
            "--http.port", "\(node.httpPort)", "--http.api",
            "eth,txpool,admin,starling," + (network.has(.qbft) ? "qbft" : "clique"),
            "--until-stdin-closes", "--\(FaultReceiver.option)", "\(index)/\(nodes.count)",
        ]
        func add(_ option: String, _ values: [String], if condition: Bool = true) {
            if condition, !values.isEmpty { arguments += [option, values.joined(separator: ",")] }
        }
        add("--addr", ["\(node.ip)"], if: !planned.isHidden)
        add(planned.isHidden ? "--sentries" : "--staticnodes", planned.staticPeers.map { nodes[$0].reference })
        add("--private-peers", planned.privatePeers.map { nodes[$0].key.publicKey.hex })
        add("--bootnodes", planned.bootnodes.map { nodes[$0].reference })
        add("--quic.port", ["\(node.httpPort)"], if: node.hasQUIC)
        add("--miner.key", [node.signerKeyPath], if: node.signerKey != nil && network.has(.validatorKeys))
        add("--allowlist", [root + "/allowlist"], if: network.has(.allowlist))
        add("--founders", ["\(network.founder.publicKey.address)"], if: network.has(.invitations))
        add("--credential", [node.datadir + "/credential"], if: network.has(.invitations))
        add("--sync", ["snap"], if: network.has(.snapSync))
        add("--history", ["\(CombinationNetwork.history)"], if: network.has(.pruning))
        add("--max-upload", ["\(CombinationNetwork.uploadLimit)"], if: network.has(.uploadLimit))
        if planned.bootnodes.isEmpty, !planned.isHidden { arguments.append("--nodiscover") }
        if node.signerKey != nil { arguments.append("--mine") }
        return arguments
    }

    /// Returns the faults of a node's links. Unlike in the simulator, the bandwidth limit of slow links applies to each
    /// link separately.
    func sheet(of index: Int, _ disruptions: [Disruption]) -> FaultSheet {
        let base =
            network.has(.slowLinks) ? LinkFault(delay: 0.04, bandwidth: CombinationNetwork.slowBandwidth) : .sound
        var sheet = FaultSheet()
        for (other, node) in nodes.enumerated() where other != index {
            let link = FaultSheet.Link(
                outbound: base.adding(disruptions.link(from: index, to: other)),
                inbound: base.adding(disruptions.link(from: other, to: index)))
            if link != FaultSheet.Link() { sheet.links[Int(node.port)] = link }
        }
        return sheet
    }
}
