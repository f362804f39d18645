import Applications
import Chain
import Consensus
import EthCrypto
import Files
import Foundation
import Links
import Networks
import NodeRecord
import Primitives
import Scenarios
import StarlingQUIC

/// The folder of a cluster: a genesis file and a datadir for each node.
///
///     DIR/cluster.json   DIR/genesis.json   DIR/manifest.json   DIR/node1/   DIR/node1.log   …
struct ClusterLayout {
    struct Node {
        let name: String
        let key: PrivateKey
        /// The key that the node seals with; nil if it isn't a signer.
        let signerKey: PrivateKey?
        let datadir: String
        let log: String
        /// The loopback address that it listens on for peers.
        let ip: IPAddress
        let port: UInt16
        let httpPort: UInt16
        /// The Unix socket of each capability that a program outside the node serves.
        let sidecars: [(capability: String, socket: String)]
        /// The indices of the nodes that the node is connected to; nil if it chooses its peers by discovery.
        let neighbours: [Int]?
        /// Whether it accepts QUIC, on the UDP port with the number of its JSON-RPC port.
        var hasQUIC: Bool = false
        /// The TCP and UDP port of BitTorrent and its DHT; nil if the node doesn't use them.
        var torrentPort: UInt16?

        /// The ports through which other nodes reach this one.
        var peerPorts: [UInt16] { [port, torrentPort].compactMap(\.self) }
        var torrentEndpoint: String? { torrentPort.map { "\(Endpoint(ip: ip, port: $0))" } }

        var enode: String { enode(port: port) }

        func enode(port: UInt16) -> String {
            EnodeURL(publicKey: key.publicKey, host: .address(ip), tcpPort: port).description
        }

        /// The text by which other nodes dial this one. An enode URL can't name a QUIC port.
        var reference: String { hasQUIC ? (try? record())?.description ?? enode : enode }

        /// A record for other nodes' options. It is older than the one that the node makes when it starts.
        func record() throws(NodeRecordError) -> NodeRecord {
            var draft = NodeRecordDraft()
            draft.setAddress(ip)
            draft.set(NodeRecord.Key.tcp, integer: UInt64(port))
            draft.set(NodeRecord.Key.udp, integer: UInt64(port))
            if hasQUIC, let entries = try? QUICTransport.recordEntries(port: httpPort, nodeKey: key) {
                for (name, value) in entries { draft.set(name, rlp: value) }
            }
            return try draft.signed(seq: 1, by: key)
        }

        var keyPath: String { datadir + "/nodekey" }
        var signerKeyPath: String { datadir + "/signerkey" }
        var rpcURL: String { "http://127.0.0.1:\(httpPort)" }
    }

    let folder: ClusterFolder
    /// The place of each node in `nodes`, by its node id in hexadecimal.
    let ids: [String: Int]
    let record: ClusterRecord
    let nodes: [Node]
    let network: NetworkDefinition
    /// Nil unless the topology is `sentries`.
    let sentryPlan: SentryPlan?
    /// The first JSON-RPC port that the cluster had before and has lost to another program; nil if it has lost none.
    let lostPort: UInt16?
    private let standardPorts: StandardPorts?

    var root: String { folder.path }
    var genesisPath: String { root + "/genesis.json" }
    var manifestPath: String { root + "/manifest.json" }

    /// The maximum length of a Unix socket's path that every system allows.
    private static let maxSocketPath = 103

    /// Creates the folder, or continues the cluster in it. If this fails, a temporary folder is removed.
    init(
        _ options: ClusterOptions, probe: (UInt16, IPAddress) -> FreePorts.Refusal? = FreePorts.probe
    ) throws(ClusterError) {
        folder = try ClusterFolder(datadir: options.datadir)
        do throws(ClusterError) {
            let kept = try Self.kept(options, folder)
            var record = if let kept { kept } else { try ClusterRecord(options) }
            try Self.check(options, record, folder)
            if options.geth != nil { try GethNode.check(record) }
            var random = SystemRandomNumberGenerator()
            let ip: IPAddress = options.hasPublicAddresses ? .v4(0) : record.address
            standardPorts = (options.baseHTTPPort ?? 0) == 0 ? StandardPorts() : nil
            let ports = try PortPlan(
                nodes: record.nodes, base: options.basePort, rpcBase: options.baseHTTPPort,
                torrentBase: options.baseTorrentPort, kept: record.ports, hasStandard: standardPorts != nil,
                random: &random
            ) { port in
                // JSON-RPC is at 127.0.0.1 in each cluster.
                probe(port, .loopback) ?? (ip == .loopback ? nil : probe(port, ip))
            }
            let changed = zip(record.ports?.rpc ?? [], ports.rpc).first { $0 != $1 }
            lostPort = (options.baseHTTPPort ?? 0) == 0 ? changed?.0 : nil
            record.ports = ports
            (self.record, sentryPlan) = (record, try record.sentryPlan())
            nodes = try Self.nodes(options, record, ports, folder.path)
            ids = Dictionary(nodes.enumerated().map { ($1.key.publicKey.nodeID.hex, $0) }) { first, _ in first }
            network = try Self.network(options, record, signers: nodes.compactMap(\.signerKey?.publicKey.address))
            do {
                if kept == nil { try makeFiles() }
                if record != kept { try record.write(to: folder.path) }
            } catch let error as FileError {
                throw ClusterError.folder("\(error)")
            } catch {
                throw .folder("\(folder.path) can't be written: \(error.localizedDescription)")
            }
        } catch {
            folder.remove()
            throw error
        }
    }

    /// The record of the cluster in the folder; nil if the folder is empty.
    private static func kept(_ options: ClusterOptions, _ folder: ClusterFolder) throws(ClusterError) -> ClusterRecord?
    {
        guard let record = try ClusterRecord(folder: folder.path) else {
            guard folder.isEmpty else {
                throw .folder(
                    "\(folder.path) has files that don't belong to a cluster; use an empty directory for --datadir")
            }
            return nil
        }
        try record.check(options, folder: folder.path)
        return record
    }

    static func network(
        _ options: ClusterOptions, _ record: ClusterRecord, signers: [Address]
    ) throws(ClusterError) -> NetworkDefinition {
        guard let plugin = options.plugins.first(where: { $0.title == record.consensusName }) else {
            let known = options.plugins.map { $0.title }.joined(separator: ", ")
            throw .options("--consensus \(record.consensusName): this binary supports only \(known)")
        }
        var genesis = Genesis.devnet(signers: signers, period: record.blockTime)
        plugin.configure(&genesis, producers: signers.sorted(), period: record.blockTime)
        if let weights = record.weights, let why = plugin.weigh(signers, by: weights, in: &genesis) {
            throw .options("--weights: \(why)")
        }
        guard let fork = Fork(name: record.forkName) else {
            throw .options("--fork \(record.forkName): this binary supports only \(Fork.namesOfNewChains)")
        }
        genesis.begin(with: fork)
        if let (next, time) = options.hardFork { genesis.schedule(next, at: time) }
        if let limit = record.gasLimit { genesis.gasLimit = limit }
        do throws(ApplicationSetupError) {
            try genesis.addApplications(record.applications ?? [])
        } catch {
            throw .options("\(error)")
        }
        return NetworkDefinition(name: "devnet", genesis: genesis)
    }

    /// Checks options that depend on each other.
    private static func check(
        _ options: ClusterOptions, _ record: ClusterRecord, _ folder: ClusterFolder
    ) throws(ClusterError) {
        if let manifest = options.manifest, UserPath(manifest).absolute == folder.path + "/" + ClusterRecord.name {
            throw .options(
                "--json \(manifest) is the file in which the cluster stores its parameters; choose another name")
        }
        guard options.geth == nil || record.applications == nil else {
            throw .options("go-ethereum can't follow a chain with applications")
        }
        guard options.baseTorrentPort == nil || record.address.isV4 else {
            throw .options("the nodes can't use BitTorrent with --ipv6, because its DHT needs IPv4")
        }
        let neighbours = try record.wiring.checkedNeighbours(nodes: record.nodes, seed: record.seed ?? 1)
        guard neighbours == nil || options.bootnodes.isEmpty else {
            throw .options("--bootnodes: with --topology \(record.wiring) discovery is disabled")
        }
        let degrees = neighbours?.map(\.count)
        if neighbours != nil, options.nodeOptionNames.contains("--maxpeers") {
            throw .options(
                "with --topology \(record.wiring), set --maxpeers before the '--', as an option of the cluster")
        }
        if let maxPeers = options.maxPeers, let most = degrees?.max(), most > maxPeers {
            throw .options(
                "--maxpeers \(maxPeers): with --topology \(record.wiring) a node has \(most) peers; use --maxpeers \(most) "
                    + "or more")
        }
        let fixed: Int? = try record.sentryPlan()?.sentries(of: 0)?.count ?? degrees?.min()
        let possible = fixed ?? min(record.nodes - 1, options.maxPeers ?? .max)
        if let wanted = options.untilPeered, wanted > possible {
            throw .options(
                "--until-peered \(wanted) can't be reached: with \(record.nodes) nodes and --topology \(record.wiring), "
                    + "some node has at most \(possible) peers")
        }
    }

    private static func nodes(
        _ options: ClusterOptions, _ record: ClusterRecord, _ ports: PortPlan, _ root: String
    ) throws(ClusterError) -> [Node] {
        let neighbours = try record.wiring.checkedNeighbours(nodes: record.nodes, seed: record.seed ?? 1)
        let plugin = options.plugins.first { $0.title == record.consensusName }
        let signerKey = plugin?.usesNodeKey == true ? DevAccounts.nodeKey : DevAccounts.signerKey
        var nodes: [Node] = []
        for index in 0..<record.nodes {
            let name = "node\(index + 1)"
            let datadir = "\(root)/\(name)"
            let sidecars = options.sidecars.map { capability in
                (capability, "\(datadir)/\(capability.prefix { $0 != "/" }).sock")
            }
            if let long = sidecars.first(where: { $0.1.utf8.count > maxSocketPath }) {
                throw .options(
                    "--sidecar \(long.0): the path \(long.1) exceeds the limit for Unix sockets (\(maxSocketPath) bytes); "
                        + "use a shorter --datadir")
            }
            nodes.append(
                Node(
                    name: name, key: DevAccounts.nodeKey(index),
                    signerKey: index < record.signerCount ? signerKey(index) : nil, datadir: datadir,
                    log: "\(root)/\(name).log",
                    ip: options.hasPublicAddresses ? Scenario.publicAddress(of: index) : record.address,
                    port: ports.p2p[index], httpPort: ports.rpc[index],
                    sidecars: sidecars, neighbours: neighbours?[index], hasQUIC: options.transport.hasQUIC(index),
                    torrentPort: ports.torrent?[index]))
        }
        return nodes
    }

    private func makeFiles() throws {
        let files = FileManager.default
        try AtomicFile.write(network.genesisJSON.utf8, to: genesisPath)
        for node in nodes {
            try files.createDirectory(atPath: node.datadir, withIntermediateDirectories: true)
            let keys = [(node.keyPath, node.key)] + (node.signerKey.map { [(node.signerKeyPath, $0)] } ?? [])
            for (path, key) in keys {
                let text = Hex.encode(key.bytes).utf8
                // Waiting for the disk twice for each public key is worth it only for a cluster that is kept.
                if folder.isTemporary {
                    try Data(text).write(to: URL(filePath: path, directoryHint: .notDirectory))
                } else {
                    try AtomicFile.write(text, to: path, mode: 0o600)
                }
            }
        }
    }

    /// The command line arguments of `starling` that run a node.
    func arguments(of node: Node, _ options: ClusterOptions) -> [String] {
        var arguments = [
            "node", "--genesis", genesisPath, "--networkid", "\(network.networkID)", "--datadir", node.datadir,
            "--identity", node.name, "--port", "\(node.port)", "--addr", "\(node.ip)", "--http.port",
            "\(node.httpPort)", "--until-stdin-closes",
        ]
        let index = nodes.firstIndex { $0.name == node.name } ?? 0
        let sentries: [Int]? = sentryPlan?.sentries(of: index)
        if sentries == nil { arguments += ["--nat", "extip:\(node.ip)"] }
        if node.hasQUIC { arguments += ["--quic.port", "\(node.httpPort)"] }
        if node.signerKey != nil { arguments += ["--mine", "--miner.key", node.signerKeyPath] }
        for sidecar in node.sidecars { arguments += ["--capability", "\(sidecar.capability)@\(sidecar.socket)"] }
        var own = [("--verbosity", "\(options.verbosity)")]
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
            let first: Int = sentryPlan?.publicNodes.lowerBound ?? 0
            let entries = Topology.bootnodes(of: index - first, among: nodes.count - first).map { first + $0 }
            let bootnodes = options.bootnodes + entries.compactMap { try? nodes[$0].record().description }
            if !bootnodes.isEmpty { arguments += ["--bootnodes", bootnodes.joined(separator: ",")] }
            if let maxPeers = options.maxPeers { own.append(("--maxpeers", "\(maxPeers)")) }
        }
        let names = options.nodeOptionNames
        for (name, value) in own where !names.contains(name) { arguments += [name, value] }
        if options.metrics, !names.contains("--metrics") { arguments.append("--metrics") }
        arguments += (options.optionsByNode.dropFirst(index).first ?? []) + options.nodeOptions
        guard let torrentPort = node.torrentPort else { return arguments }
        let bootstrap: [String] = options.dhtBootstrap + nodes.prefix(3).compactMap(\.torrentEndpoint)
        // The port comes last, to override the one in `nodeOptions`. The node ignores repeated bootstrap addresses.
        return arguments + ["--torrent.port", "\(torrentPort)", "--dht.bootstrap", bootstrap.joined(separator: ",")]
    }
}
