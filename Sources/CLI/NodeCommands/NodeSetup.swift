import StarlingBlocks
import StarlingCapabilityPlugins
import StarlingCommandSupport
import StarlingDiscovery
import StarlingEngines
import StarlingEthCrypto
import StarlingEthNode
import StarlingFiles
import StarlingGenesis
import StarlingNodeCore
package import StarlingNodeRecord
import StarlingPeerBook
import StarlingPlugins
import StarlingPrimitives
import StarlingRocksStore
import StarlingRuntime
import StarlingStorage

/// Turns the options of `starling node` into a node's configuration.
package struct NodeSetup {
    let network: NetworkDefinition
    let node: NodeServiceConfiguration
    let chain: EthConfiguration
    /// The validator key; nil for a node that produces no blocks.
    let signer: PrivateKey?
    /// The path of the validator key, or `-` if it has none. Nil for the devnet's key, and on a node that doesn't sign.
    let signerSource: String?
    /// Whether no node has run in the data directory yet.
    let isNew: Bool
    /// The data directory.
    let folder: String
    let chainFolder: String
    /// Whether a consensus client is expected.
    let hasEngine: Bool
    /// The file that keeps transactions from JSON-RPC until they are in a block.
    let transactionFile: String
    /// Whether `--addr` is set.
    let isAddressGiven: Bool
    /// Warnings about settings that are valid, but probably unintended.
    let warnings: [String]
    /// The socket of the external consensus plugin; nil if there is none.
    let consensusProgram: String?
    /// The capabilities of `--capability`, which sidecar processes serve.
    let reservations: [SidecarReservation]
    /// Nil for a node that admits everyone and has no credential.
    let admission: AdmissionSetup?
    /// The allowed senders; nil for a node that accepts everyone's transactions.
    let accounts: AllowlistFile<Address>?
    /// The keys of Besu's permissions file that the node enforces.
    let allowlistKeys: [String]

    init(_ command: NodeCommand) throws {
        network = try Self.network(command.network, updatesCache: true)
        folder = command.network.folder
        try DataDirectoryCopy.checkComplete(folder)
        do throws(FileError) {
            try Folder.makePrivate(folder)
        } catch {
            throw SetupError("\(error); choose another directory with --datadir")
        }
        chainFolder = folder + "/chain"
        transactionFile = folder + "/transactions"
        let peers = command.peers
        let password = try command.sealing.password.read()
        let (key, keyWarning) = try Self.key(command, folder: folder, password: password)
        signer = try Self.sealingKey(command, network, nodeKey: key, password: password)
        isNew = !NodeFiles(directory: folder).hasHadDatabase
        signerSource = command.sealing.key ?? (signer?.publicKey == key.publicKey ? peers.keySource(in: folder) : nil)
        let choice = try ConsensusChoice(
            network, key: signer, executor: try command.executor(of: network),
            keepsUnexecuted: !command.following.executes && command.programs.executorPath == nil)
        consensusProgram = command.programs.consensusPath
        isAddressGiven = peers.addr != nil
        var node: NodeConfiguration = try Self.node(command, key: key)
        admission = try command.admission.setup(for: network, key: key.publicKey)
        node.admission = admission?.options
        var chain = EthConfiguration(
            genesis: network.genesis, networkID: network.networkID, consensus: choice.consensus,
            executor: choice.executor)
        chain.trust = try Self.trust(command.following, choice, network)
        guard command.following.givenSync != .headers || choice.isFollowing else {
            throw SetupError("--sync headers: \(network.name) needs block bodies for execution; use --sync full")
        }
        chain.sync = command.following.sync(isFollowing: choice.isFollowing)
        // `--history-fetch` implies all history, including the pre-merge blocks that the node skips by default.
        chain.history = command.history.length ?? (command.sharing.historyFetch == nil ? nil : .max)
        chain.stateHistory = command.history.states.length ?? chain.stateHistory
        chain.newestEth = peers.ethVersion
        hasEngine = try command.engine.isWanted(chain.trust)
        (chain.pool, chain.hasPrivateTransactions) = (command.poolLimits, command.reach.hasPrivateTransactions)
        if let path = command.pool.blobVerifier { chain.blobVerifier = try Self.blobVerifier(path) }
        command.sealing.apply(to: &chain)
        accounts = try command.admission.accounts()
        allowlistKeys = command.admission.allowlistKeys
        chain.allowedSenders = accounts.map { Set($0.entries) }
        let fileWarnings = (admission?.warnings ?? []) + (accounts?.warnings(enforced: allowlistKeys) ?? [])
        self.chain = chain
        var configuration = NodeServiceConfiguration(node: node)
        try Self.setSockets(command, network, in: &configuration)
        try Self.setNodes(peers, network, in: &configuration)
        try command.sentry.apply(to: &configuration)
        self.node = configuration
        let merge: String? = try Self.mergeWarning(network, choice, hasChain: RocksStore.isPresent(at: chainFolder))
        warnings =
            [
                keyWarning, merge, Self.bootnodeWarning(peers, configuration.node),
                command.programs.warning(for: choice.consensus), command.history.warning(on: command.network),
            ]
            .compactMap(\.self) + fileWarnings
        reservations = try peers.capability.map(Self.reservation)
    }

    private static func node(_ command: NodeCommand, key: PrivateKey) throws -> NodeConfiguration {
        let peers: PeerOptions = command.peers
        var node: NodeConfiguration = NodeConfiguration(
            key: key, clientID: Version.clientID(identity: peers.identity),
            udpPort: command.usesDiscovery ? peers.discoveryPort ?? peers.port : 0, tcpPort: peers.port)
        (node.maxPeers, node.minNodeIDWork, node.timeoutScale) = (
            peers.maxpeers, peers.minNodeIDWork, peers.timeoutScale
        )
        (node.uploadLimits, node.browsers) = try (peers.uploadLimits(), command.transports.browserOptions())
        guard key.publicKey.nodeID.work >= peers.minNodeIDWork else {
            throw SetupError(
                "this node's ID has \(key.publicKey.nodeID.work) bits of proof of work, less than --min-node-id-work "
                    + "\(peers.minNodeIDWork): generate a key with '\(Program.name) key generate --work "
                    + "\(peers.minNodeIDWork) FILE', and use it with --nodekey")
        }
        if let path = peers.reputationTable { node.reputation = try reputationTable(path) }
        return node
    }

    /// Refuses a new Clique chain that would change to proof of stake. An existing one continues, with a warning.
    private static func mergeWarning(
        _ network: NetworkDefinition, _ choice: ConsensusChoice, hasChain: Bool
    ) throws(SetupError) -> String? {
        // go-ethereum requires the field, so Clique genesis files often set an unreachable value. Those are accepted.
        guard choice.consensus is Clique, let total = network.genesis.config.terminalTotalDifficulty,
            total < UInt256(UInt64(1) << 32)
        else { return nil }
        let text: String =
            "\(network.name) has terminalTotalDifficulty \(total), at which other clients leave Clique for proof of stake, "
            + "and this node can't: remove the field to stay with Clique, or add shanghaiTime to follow a consensus client"
        guard hasChain else { throw SetupError(text) }
        return text
    }

    private static func reservation(_ text: String) throws -> SidecarReservation {
        guard let reservation = SidecarReservation(text) else {
            throw SetupError("--capability \(text): use NAME/VERSION/COUNT@PATH, such as chat/1/4@/run/chat.sock")
        }
        return reservation
    }

    static func network(_ options: NetworkOptions, updatesCache: Bool = false) throws -> NetworkDefinition {
        let cache = GenesisCache(directory: options.folder, isWritable: updatesCache)
        var network: NetworkDefinition
        if let path = options.genesis {
            let (genesis, notes) = try cache.load(path)
            network = NetworkDefinition(name: path, genesis: genesis)
            network.notes = notes
        } else if options.isDevnet {
            network = try options.devnet()
        } else {
            network = try cache.network(named: options.network)
        }
        guard options.fork == nil || options.isDevnet else {
            throw SetupError(
                "--fork is for the devnet only; the genesis file of \(network.name) defines its fork schedule")
        }
        if let id = options.networkid { network.networkID = id }
        try options.overrides.apply(to: &network)
        return network
    }

    /// A warning if the chain began with another base fee than new nodes compute from the same genesis file.
    func baseFeeWarning(_ chain: ChainStore) -> String? {
        guard let earlier = network.genesis.ofEarlierReleases, let first = try? chain.header(number: 0),
            earlier.header(stateRoot: first.stateRoot) == first
        else { return nil }
        let difference =
            first.baseFeePerGas == nil
            ? "no base fee: remove baseFeePerGas from" : "a base fee: set londonBlock to 0 in"
        return "this chain was created by an earlier release, which gave its genesis block \(difference) the "
            + "genesis file, so that new nodes can join"
    }

    private static func trust(
        _ options: FollowOptions, _ choice: ConsensusChoice, _ network: NetworkDefinition
    ) throws -> TrustSource? {
        guard choice.isFollowing else {
            guard options.checkpoint == nil, !options.unsafeFollow, !options.transfersOnly else {
                throw SetupError(
                    "--checkpoint, --unsafe-follow and --transfers-only apply only to proof-of-stake and "
                        + "proof-of-work networks, and the consensus of \(network.name) runs inside the node; remove "
                        + "them")
            }
            return nil
        }
        if let text = options.checkpoint {
            guard let hash = Hash32(hex: text) else {
                throw SetupError("--checkpoint \(text): use a block hash of 64 hexadecimal digits")
            }
            return .block(hash)
        }
        return options.unsafeFollow ? .peers : .nobody
    }

    private static func blobVerifier(_ path: String) throws -> any BlobVerifier {
        let verifier = SocketBlobVerifier(path: path)
        do throws(BlobVerifierError) {
            try verifier.probe()
        } catch {
            throw SetupError("--blob-verifier: \(error); start the plugin first")
        }
        return verifier
    }

    private static func key(_ command: NodeCommand, folder: String, password: [UInt8]?) throws -> (
        key: PrivateKey, warning: String?
    ) {
        let options = command.peers
        if let text = options.nodekeyhex { return (try KeyFile.parse(text, from: "--nodekeyhex"), nil) }
        if let path = options.nodekey { return (try KeyFile.read(path, password: password), nil) }
        let files = NodeFiles(directory: folder)
        let isValidator = command.sealing.mine || command.sealing.key != nil
        if let trial = try files.trialKey(isValidator: isValidator) { return trial }
        let isNew = !files.hasKey
        let key = try KeyFile.readOrMake(folder + "/nodekey", work: options.minNodeIDWork, password: password)
        return (key, files.check(key, isNew: isNew))
    }

    private static func reputationTable(_ path: String) throws -> ReputationTable {
        let text = try InputFile.text(path, .reputationTable)
        do throws(ReputationTableError) {
            return try ReputationTable(text: text)
        } catch {
            throw SetupError("the reputation table \(path): \(error)")
        }
    }

    /// The key to seal with; nil if the node doesn't seal.
    ///
    /// The devnet has one signer, whose key is public. A node of the devnet seals by default, unless it is configured
    /// to connect to others: one of them seals already, and a second one would produce a competing block at each
    /// height.
    private static func sealingKey(
        _ command: NodeCommand, _ network: NetworkDefinition, nodeKey: PrivateKey, password: [UInt8]?
    ) throws -> PrivateKey? {
        if let path = command.sealing.key { return try KeyFile.read(path, password: password) }
        let isFirst =
            command.peers.bootnodes == nil && command.peers.staticnodes == nil && !command.hearsay.isGiven
        if command.network.isDevnet, isFirst || command.sealing.mine { return DevAccounts.signerKey(0) }
        return command.sealing.mine ? nodeKey : nil
    }

    /// Sets where the node listens, how it finds others, and how they find it.
    private static func setSockets(
        _ command: NodeCommand, _ network: NetworkDefinition, in configuration: inout NodeServiceConfiguration
    ) throws {
        let peers = command.peers
        configuration.bindHost = peers.addr ?? (command.sentry.sentries == nil ? network.listenAddress : "127.0.0.1")
        configuration.node.discovery = command.usesDiscovery ? peers.discovery.versions : []
        configuration.node.peerSources = try command.hearsay.options(
            for: network, isDiscovering: command.usesDiscovery && !command.reach.hidesAddress)
        try command.reach.apply(to: &configuration)
    }

    /// A warning if the bootnodes aren't used, or may not support the chosen discovery version.
    private static func bootnodeWarning(_ options: PeerOptions, _ node: NodeConfiguration) -> String? {
        if !node.discoveryEnabled, options.bootnodes != nil, !node.bootnodes.isEmpty {
            return "--bootnodes has no effect with --nodiscover; list the peers to connect to in --staticnodes"
        }
        guard node.discoveryEnabled, node.discovery == .v5, options.bootnodes != nil, !node.bootnodes.isEmpty,
            node.bootnodes.allSatisfy({ $0.contact?.record == nil })
        else { return nil }
        return
            "with --discovery v5, only bootnodes that support discv5 respond, and an enode URL doesn't show "
            + "whether a node does: use ENRs (enr:…), or --discovery both"
    }

    /// The bootnodes of a network by its name.
    package static func bootnodes(of network: String) throws -> [EnodeURL] {
        try NetworkDefinition.named(network).bootnodes
    }

    private static func setNodes(
        _ peers: PeerOptions, _ network: NetworkDefinition, in configuration: inout NodeServiceConfiguration
    ) throws {
        let bootnodes =
            try peers.bootnodes.map { try nodes($0, "--bootnodes") } ?? network.bootnodeReferences
        let staticNodes = try dialableNodes(peers.staticnodes, "--staticnodes")
        if let why = bootnodes.lazy.compactMap(\.discoveryObstacle).first { throw SetupError("--bootnodes: \(why)") }
        configuration.node.bootnodes = bootnodes
        configuration.node.staticPeers = staticNodes
        configuration.trustedNodes = try nodes(peers.trustednodes, "--trustednodes")
        configuration.node.trustedPeers = configuration.trustedNodes.map(\.publicKey)
        let names = (bootnodes + staticNodes).count { $0.name != nil }
        guard names <= NodeConfiguration.maxNames else {
            throw SetupError(
                "--bootnodes and --staticnodes have \(names) host names; use at most "
                    + "\(NodeConfiguration.maxNames), and IP addresses for the other nodes")
        }
    }

    static func dialableNodes(_ list: String?, _ option: String) throws -> [NodeReference] {
        let nodes: [NodeReference] = try nodes(list, option)
        if let why = nodes.lazy.compactMap(\.dialObstacle).first { throw SetupError("\(option): \(why)") }
        return nodes
    }

    private static func nodes(_ list: String?, _ option: String) throws -> [NodeReference] {
        do throws(NodeReferenceError) {
            return try NodeReference.list(list ?? "")
        } catch {
            throw SetupError("\(option): \(error)")
        }
    }
}

extension NodeSetup {
    /// Validates the files, addresses and node URLs that startup reads, without changing anything.
    package static func review(_ command: NodeCommand) throws {
        let (network, peers) = (try network(command.network), command.peers)
        var random = SystemRandomNumberGenerator()
        let password = try command.sealing.password.read()
        let isKeyGiven = peers.nodekey != nil || peers.nodekeyhex != nil
        let key =
            isKeyGiven ? try key(command, folder: "", password: password).key : PrivateKey.generate(using: &random)
        if let path = command.sealing.key { _ = try KeyFile.read(path, password: password) }
        let choice = try ConsensusChoice(network, key: nil)
        _ = try command.engine.isWanted(try trust(command.following, choice, network))
        var configuration = NodeServiceConfiguration(
            node: NodeConfiguration(key: key, clientID: "", udpPort: 0, tcpPort: 0))
        try setNodes(peers, network, in: &configuration)
        try setSockets(command, network, in: &configuration)
        try command.sentry.apply(to: &configuration)
        _ = try command.admission.setup(for: network, key: isKeyGiven ? key.publicKey : nil)
        if let path = peers.reputationTable { _ = try reputationTable(path) }
        _ = try command.admission.accounts()
        _ = try peers.capability.map(reservation)
    }
}

extension PeerOptions {
    /// The path of the node key, or `-` if it has none.
    fileprivate func keySource(in folder: String) -> String { nodekeyhex == nil ? nodekey ?? folder + "/nodekey" : "-" }
}
