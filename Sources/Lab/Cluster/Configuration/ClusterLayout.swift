import Foundation
import StarlingBlocks
import StarlingEngines
import StarlingEthCrypto
import StarlingEthRuntime
import StarlingFiles
import StarlingGenesis
import StarlingJSONRPC
import StarlingLab
import StarlingNodeRecord
import StarlingPrimitives
import StarlingQUIC
import StarlingVirtualNetwork

/// The nodes of a cluster with their keys, ports and files: a genesis file, and a data directory for each node.
///
///     DIR/cluster.json   DIR/genesis.json   DIR/manifest.json   DIR/node1/   DIR/node1.log   …
struct ClusterLayout {
    struct Node {
        let name: String
        let key: PrivateKey
        /// The node's validator key; nil if it has none.
        let signerKey: PrivateKey?
        let datadir: String
        let log: String
        /// The address on which the node listens for peers.
        let ip: IPAddress
        let port: UInt16
        let httpPort: UInt16
        /// The Unix socket of each capability that an external plugin serves.
        let sidecars: [(capability: String, socket: String)]
        let wiring: Wiring
        /// Whether the node accepts QUIC. The UDP port for QUIC has the same number as the JSON-RPC port.
        var hasQUIC: Bool = false
        /// The TCP and UDP port of BitTorrent and its DHT; nil if the node doesn't use them.
        var torrentPort: UInt16?
        var settings: NodeSettings = .init()
        /// The address at which this host reaches the node's JSON-RPC server.
        var httpHost: IPAddress = .loopback
        /// The path of its IPC socket.
        var socket: String?

        var isRemoved: Bool { settings.isRemoved }
        var client: RPCClient? { URL(string: rpcURL).map { RPCClient(url: $0, socket: socket) } }

        /// The ports through which other nodes reach this one.
        var peerPorts: [UInt16] { [port, torrentPort].compactMap(\.self) }
        var torrentEndpoint: String? { torrentPort.map { "\(Endpoint(ip: ip, port: $0))" } }

        var enode: String { enode(port: port) }

        /// The node's own binary if it still exists, otherwise the cluster's.
        func executable(_ options: ClusterOptions) -> String {
            settings.executable.flatMap { access($0, X_OK) == 0 ? $0 : nil } ?? options.executable
        }

        func enode(port: UInt16) -> String {
            EnodeURL(publicKey: key.publicKey, host: .address(ip), tcpPort: port).description
        }

        /// The enode URL with which other nodes dial this one, or the ENR for QUIC, whose port an enode URL can't
        /// contain.
        var reference: String { hasQUIC ? (try? record())?.description ?? enode : enode }

        /// Returns an ENR for other nodes' options. Its sequence number is 1, so the node's own record supersedes it.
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
        var rpcURL: String { "http://\(Endpoint(ip: httpHost, port: httpPort))" }
    }

    let folder: ClusterFolder
    /// The index of each node in `nodes`, by its node ID in hexadecimal.
    private(set) var ids: [String: Int]
    private(set) var record: ClusterRecord
    /// A removed node stays in the list, so indices are stable.
    private(set) var nodes: [Node]
    /// The settings that are stored in place of unproven ones, by node. See `ControlRequest.fallback`.
    private(set) var fallbacks: [Int: NodeSettings] = [:]
    /// Whether the directory already contained the cluster.
    let isResumed: Bool
    let network: NetworkDefinition
    let mnemonicAccounts: [(address: Address, key: PrivateKey?)]
    /// The first JSON-RPC port of the previous run that the cluster had to give up; nil if there is none.
    let lostPort: UInt16?
    let previousRunOptions: [String: String]
    private let standardPorts: StandardPorts?

    var presentNodes: [Node] { nodes.filter { !$0.isRemoved } }
    var usedPorts: Set<UInt16> { Set(nodes.flatMap { $0.peerPorts + [$0.httpPort] }) }
    var root: String { folder.path }
    var genesisPath: String { root + "/genesis.json" }
    var manifestPath: String { root + "/manifest.json" }

    /// The maximum length of a Unix socket's path that every system allows.
    private static let maxSocketPath = 103

    /// Creates the directory, or resumes the cluster in it. If this fails, a temporary directory is removed.
    init(
        _ options: ClusterOptions, probe: (UInt16, IPAddress) -> FreePorts.Refusal? = FreePorts.probe
    ) throws(ClusterError) {
        folder = try ClusterFolder(datadir: options.datadir)
        do throws(ClusterError) {
            let kept = try Self.kept(options, folder)
            isResumed = kept != nil
            var record = if let kept { kept } else { try ClusterRecord(options) }
            try Self.check(options, record, folder)
            try ClusterBeacon.check(record, nodeOptions: options.nodeOptions)
            if options.geth != nil { try GethNode.check(record) }
            var random = SystemRandomNumberGenerator()
            let ip: IPAddress = options.hasPublicAddresses ? .v4(0) : options.address ?? record.address
            let counted = try options.checkCountedPorts(of: 0..<record.slotCount)
            standardPorts = (options.baseHTTPPort ?? 0) == 0 ? StandardPorts() : nil
            let ports = try PortPlan(
                nodes: record.slotCount, base: options.basePort, rpcBase: options.baseHTTPPort,
                torrentBase: options.baseTorrentPort, kept: record.ports, hasStandard: standardPorts != nil,
                random: &random
            ) { port in
                if counted.contains(port) { return .inUse }
                return probe(port, options.httpAddress) ?? (ip == options.httpAddress ? nil : probe(port, ip))
            }
            let changed = zip(record.ports?.rpc ?? [], ports.rpc).first { $0 != $1 }
            lostPort = (options.baseHTTPPort ?? 0) == 0 ? changed?.0 : nil
            record.ports = ports
            previousRunOptions = record.runOptions ?? [:]
            record.runOptions = options.runOptions
            mnemonicAccounts = record.mnemonicAccounts
            self.record = record
            nodes = try Self.nodes(options, record, ports, folder.path)
            ids = Dictionary(nodes.enumerated().map { ($1.key.publicKey.nodeID.hex, $0) }) { first, _ in first }
            let signers = nodes.prefix(record.signerCount).compactMap(\.signerKey?.publicKey.address)
            let genesis =
                try kept == nil
                ? record.genesis(options, signers: signers) : ClusterRecord.storedGenesis(in: folder.path)
            guard options.geth == nil || record.isProofOfStake || genesis.config.shanghaiTime == nil else {
                throw ClusterError.options(
                    "--with geth: go-ethereum supports forks after London only with --consensus pos")
            }
            network = NetworkDefinition(name: "devnet", genesis: genesis)
            do {
                if kept == nil {
                    try AtomicFile.write(network.genesisJSON.utf8, to: genesisPath)
                    try makeFiles(of: nodes)
                }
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

    /// Returns the stored parameters of the cluster in the directory; nil if the directory is empty.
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

    /// Checks options that depend on each other.
    private static func check(
        _ options: ClusterOptions, _ record: ClusterRecord, _ folder: ClusterFolder
    ) throws(ClusterError) {
        try options.checkAddresses(isIPv6: record.isIPv6 == true)
        if let manifest = options.manifest, UserPath(manifest).absolute == folder.path + "/" + ClusterRecord.name {
            throw .options(
                "--json-file \(manifest) is the file in which the cluster stores its parameters; choose another name")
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
        let possible = fixed ?? min(record.slotCount - 1, options.maxPeers ?? .max)
        if let wanted = options.untilPeered, wanted > possible {
            throw .options(
                "--until-peered \(wanted) can't be reached: with \(record.nodes) nodes and --topology \(record.wiring), "
                    + "some node has at most \(possible) \(possible == 1 ? "peer" : "peers")")
        }
    }

    private static func nodes(
        _ options: ClusterOptions, _ record: ClusterRecord, _ ports: PortPlan, _ root: String
    ) throws(ClusterError) -> [Node] {
        let wiring = try record.nodeWiring(options.playbook)
        let plugin = try record.plugin(in: options)
        let usesNodeKey = options.playbook?.separatesKeys.map(!) ?? plugin.usesNodeKey
        let signerKey = usesNodeKey ? DevAccounts.nodeKey : DevAccounts.signerKey
        var nodes: [Node] = []
        for index in 0..<record.slotCount {
            let settings = record[node: index]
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
                    signerKey: settings.isValidator ? signerKey(index) : nil, datadir: datadir,
                    log: "\(root)/\(name).log",
                    ip: options.hasPublicAddresses
                        ? DevAccounts.nodeIP(index) : options.address ?? record.address,
                    port: ports.p2p[index], httpPort: ports.rpc[index],
                    sidecars: sidecars, wiring: wiring.dropFirst(index).first ?? Wiring(),
                    hasQUIC: options.transport.hasQUIC(index) || options.playbook?.members[index]?.hasQUIC == true,
                    torrentPort: ports.torrent?[index], settings: settings, httpHost: options.httpHost,
                    socket: socket(in: datadir, options.nodeOptions + settings.options)))
        }
        return nodes
    }

    /// The path of a node's IPC socket: in its data directory, unless that is too long for a socket.
    private static func socket(in datadir: String, _ arguments: [String]) -> String {
        let words = arguments.flatMap { $0.split(separator: "=", maxSplits: 1) }
        if let name = zip(words, words.dropFirst()).filter({ $0.0 == "--ipcpath" }).last?.1 {
            return name.contains("/") ? UserPath(String(name)).absolute : "\(datadir)/\(name)"
        }
        let path = datadir + "/starling.ipc"
        guard path.utf8.count > maxSocketPath, UnixSocket.isOwnFolder else { return path }
        return "\(UnixSocket.folder)/\(Keccak256.hash(path.utf8).hex.suffix(16)).ipc"
    }

    /// Returns the layout with new settings for a node, and stores it. An `index` equal to the node count adds a node.
    ///
    /// If there is a `fallback`, it is stored in place of `settings`; see `ControlRequest.fallback`.
    func changing(_ index: Int, to settings: NodeSettings, _ options: ClusterOptions, fallback: NodeSettings? = nil)
        throws(ClusterError)
        -> ClusterLayout
    {
        try ClusterBeacon.check(record, nodeOptions: settings.options)
        guard var ports = record.ports else { preconditionFailure("the initializer assigns the ports") }
        if index == nodes.count {
            let counted = try options.checkCountedPorts(of: index..<index + 1)
            try ports.addNode { port in
                !counted.contains(port)
                    && [options.httpAddress, nodes[0].ip].allSatisfy { FreePorts.probe(port, on: $0) == nil }
            }
        }
        var next = self
        next.record.ports = ports
        next.record[node: index] = settings
        next.fallbacks[index] = fallback
        next.nodes = try Self.nodes(options, next.record, ports, root)
        next.ids[next.nodes[index].key.publicKey.nodeID.hex] = index
        do {
            try makeFiles(of: Array(next.nodes[nodes.count...]))
            try next.storeRecord()
        } catch {
            throw .folder("\(root) can't be written: \(error)")
        }
        return next
    }

    func settingClockOffset(_ seconds: UInt64) throws(ClusterError) -> ClusterLayout {
        var next = self
        next.record.clockOffset = seconds
        do { try next.storeRecord() } catch { throw .folder("\(root) can't be written: \(error)") }
        return next
    }

    /// Writes the record, with the proven settings of each node.
    private func storeRecord() throws {
        var stored = record
        for (node, proven) in fallbacks { stored[node: node] = proven }
        try stored.write(to: root)
    }

    private func makeFiles(of nodes: [Node]) throws {
        for node in nodes {
            try Folder.make(node.datadir, mode: 0o700)
            let keys = [(node.keyPath, node.key)] + (node.signerKey.map { [(node.signerKeyPath, $0)] } ?? [])
            for (path, key) in keys {
                let text = Hex.encode(key.bytes).utf8
                // An atomic write syncs to disk twice. These keys are publicly known, so a temporary cluster uses a
                // plain write.
                if folder.isTemporary {
                    try Data(text).write(to: URL(filePath: path, directoryHint: .notDirectory))
                } else {
                    try AtomicFile.write(text, to: path, mode: 0o600)
                }
            }
        }
    }
}
