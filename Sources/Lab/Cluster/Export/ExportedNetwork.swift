import Foundation
import StarlingBlocks
import StarlingEngines
import StarlingEthCrypto
import StarlingFiles
import StarlingGenesis
import StarlingJSONRPC
import StarlingNodeCore
import StarlingNodeRPC
import StarlingPrimitives
import StarlingStorage
import StarlingVirtualNetwork

/// A cluster's network, prepared for deployment: its keys, its genesis, and the command line of each node.
package struct ExportedNetwork {
    struct Node {
        let index: Int
        let key: PrivateKey
        let signerKey: PrivateKey?

        var name: String { "node\(index + 1)" }
        /// The contents of its secret files, by their names.
        var secrets: [(name: String, text: String)] {
            [("nodekey", key.fileText)] + (signerKey.map { [("signerkey", $0.fileText)] } ?? [])
        }
    }

    let options: ClusterOptions
    let export: ExportOptions
    let nodes: [Node]
    let genesis: String
    let chainID: UInt64
    private let record: ClusterRecord
    private let shared: SharedSettings
    /// The restrictions that each node has in addition to the shared ones.
    private let ownRestrictions: [[String]]
    private let accounts: [PrivateKey]
    private let neighbours: [[Int]]?
    private let sentryPlan: SentryPlan?
    private let declaredQuorum: Int?
    /// The number of funded accounts whose keys everyone has.
    private let publicAccountCount: Int

    /// - Parameter given: the cluster options. If `datadir` holds a cluster, its stored parameters are used.
    package init(_ given: ClusterOptions, _ export: ExportOptions) throws(ClusterError) {
        try export.check()
        var options = given
        let stored = try Self.record(&options)
        let record = stored.withPresentNodes
        shared = stored.sharedSettings
        var current = given
        current.keepRestrictions(of: stored)
        current.nodeOptions += shared.options
        ownRestrictions = Self.ownRestrictions(in: stored)
        self.options = current
        self.export = export
        self.record = record
        neighbours = try record.wiring.checkedNeighbours(nodes: record.nodes, seed: record.seed ?? 1)
        sentryPlan = try record.sentryPlan()
        var random = SystemRandomNumberGenerator()
        func key(_ known: PrivateKey) -> PrivateKey { export.hasTestKeys ? known : .generate(using: &random) }
        let plugin = options.plugins.first { $0.title == record.consensusName }
        let usesNodeKey = plugin?.usesNodeKey == true
        nodes = (0..<record.nodes).map { index in
            let own = key(DevAccounts.nodeKey(index))
            let signerKey = usesNodeKey ? own : key(DevAccounts.signerKey(index))
            return Node(index: index, key: own, signerKey: index < record.signerCount ? signerKey : nil)
        }
        accounts = DevAccounts.funded.map(key)
        let owners = Dictionary(
            uniqueKeysWithValues: zip(DevAccounts.funded, accounts).map { ($0.publicKey.address, $1.publicKey.address) }
        )
        let validators: [Address] = nodes.compactMap(\.signerKey?.publicKey.address)
        var genesis = try record.genesis(options, signers: validators)
        let isChosen: Bool =
            given.recipe.chainID != nil || ["--chain-id", "--genesis"].contains { record.genesisOptions?[$0] != nil }
        if !isChosen, genesis.config.chainID == Genesis.devnetChainID {
            genesis.config.chainID = NewGenesis.chainID(of: validators)
        }
        chainID = genesis.config.chainID
        let publicAccounts = Set(record.mnemonicAccounts.filter { $0.key != nil }.map(\.address))
        let requested = Set((given.recipe.template?.alloc ?? []).map(\.address) + given.recipe.balances.keys)
        let omitted = export.hasTestKeys ? [] : publicAccounts.subtracting(requested)
        genesis.setAlloc(genesis.alloc.filter { !omitted.contains($0.address) })
        genesis.setAlloc(
            genesis.alloc.map { GenesisAllocation(address: owners[$0.address] ?? $0.address, account: $0.account) })
        publicAccountCount = genesis.alloc.count { NetworkDefinition.isPublic($0.address) }
        declaredQuorum = plugin.flatMap { Self.quorum(of: $0, in: genesis) }
        self.genesis = NetworkDefinition(name: export.name, genesis: genesis).genesisJSON
        try check()
    }

    /// Returns the parameters. A stored cluster's genesis becomes the template in `options`.
    private static func record(_ options: inout ClusterOptions) throws(ClusterError) -> ClusterRecord {
        guard let folder = options.datadir.map({ UserPath($0).absolute }), let kept = try ClusterRecord(folder: folder)
        else {
            return try ClusterRecord(options)
        }
        try kept.check(options, folder: folder)
        options.recipe = GenesisRecipe()
        options.recipe.template = try ClusterRecord.storedGenesis(in: folder)
        return kept
    }

    private static func ownRestrictions(in record: ClusterRecord) -> [[String]] {
        let shared: SharedSettings = record.sharedSettings
        let present: [NodeSettings] = (0..<record.slotCount).map { record[node: $0] }.filter { !$0.isRemoved }
        // An export has its validators first.
        return (present.filter(\.isValidator) + present.filter { !$0.isValidator }).map { node in
            node.restrictions.filter { shared.partial.contains($0[0]) }.map { $0.joined(separator: "=") }
        }
    }

    /// Returns the user's options for a node.
    ///
    /// A list of namespaces also enables their control methods. One that was given for a local cluster must not expose
    /// them in a deployment, so the node is then read-only.
    private func userOptions(of node: Node) -> [String] {
        var inherited = NodeSettings()
        inherited.options = options.keptOptions + ownRestrictions[node.index]
        let names: [Substring] = inherited.optionGroups.filter { $0[0].hasSuffix(".api") }.flatMap {
            $0.dropFirst().joined().split(separator: ",")
        }
        let words: [String] = options.nodeOptions + ownRestrictions[node.index]
        let isOpen: Bool = names.allSatisfy { RPCMethod.openNamespaces.contains(String($0)) }
        return isOpen || words.contains("--rpc.readonly") ? words : words + ["--rpc.readonly"]
    }

    private func check() throws(ClusterError) {
        guard !record.isProofOfStake else {
            throw .options(
                "--consensus pos can't be exported, because its beacon chain is simulated; use clique or qbft")
        }
        let choosesAccounts: Bool = options.recipe.accountCount != nil || options.recipe.mnemonic != nil
        guard export.hasTestKeys || !choosesAccounts || record.mnemonicAccounts.first?.key == nil else {
            throw .options("anvil's keys are public; pass a --mnemonic of your own, or --test-keys")
        }
        let programs = [External.title, QuorumSealing.title, AuthorSealing.title, DynamicSealing.title]
        guard options.sidecars.isEmpty, !programs.contains(record.consensusName),
            !options.nodeOptionNames.contains("--application")
        else {
            throw .options(
                "external plugins can't be exported; omit --sidecar, --application and --consensus "
                    + programs.joined(separator: ", "))
        }
        guard options.nodeOptionNames.isDisjoint(with: ["--metrics.addr", "--metrics.port"]) else {
            throw .options("omit --metrics.addr and --metrics.port: the export sets them for its probes")
        }
        guard neighbours == nil || options.bootnodes.isEmpty else {
            throw .options("--bootnodes: with --topology \(record.wiring) discovery is disabled")
        }
        guard (neighbours?.map(\.count).max() ?? 0) <= NodeConfiguration.maxNames else {
            throw .options(
                "an exported node has at most \(NodeConfiguration.maxNames) static peers; use another --topology")
        }
        let bases = [basePort, baseRPCPort, Self.baseMetricsPort, 65_536].sorted()
        guard zip(bases, bases.dropFirst()).allSatisfy({ $0 + nodes.count <= $1 }) else {
            throw .ports(
                "--port and --http.port each need \(nodes.count) ports that overlap neither each other nor the metrics ports from 6060"
            )
        }
    }

    /// The first ports of the ranges that nodes on the same host use.
    var basePort: Int { options.basePort.flatMap { $0 == 0 ? nil : $0 } ?? 30_303 }
    var baseRPCPort: Int { options.baseHTTPPort.flatMap { $0 == 0 ? nil : $0 } ?? 8_545 }
    static let baseMetricsPort = 6_060

    /// The number of validators that must run for the chain to advance; all of them if the consensus doesn't say.
    var quorum: Int {
        switch record.consensusName {
        case Clique.title: record.signerCount / 2 + 1
        case QBFT.title: BFTExtraData.quorum(of: record.signerCount)
        case ProofOfWork.title: 1
        default: declaredQuorum ?? record.signerCount
        }
    }

    /// Returns how many validators of a custom consensus must run, even if they are the lightest; nil if its rules don't say.
    static func quorum(of plugin: any ConsensusPlugin.Type, in genesis: Genesis) -> Int? {
        let header = genesis.header(stateRoot: .zero)
        let head = ChainHead(hash: header.hash, header: header, totalDifficulty: header.difficulty)
        guard let validators = GenesisValidators(genesis, title: plugin.title),
            let rules = plugin.init(genesis: genesis, key: nil)?.rules,
            let producers = try? rules.producers(after: head, chain: ChainPort().store)
        else { return nil }
        // A chain that grows with fewer validators still needs a quorum for finality.
        return max(producers.needed, validators.quorumCount(by: <))
    }

    /// Returns a node's arguments for `starling`.
    ///
    /// - Parameter literal: escapes user-supplied text, so that the engine doesn't expand variables in it.
    func arguments(of node: Node, place: (Node) -> NodePlace, literal: (String) -> String) -> [String] {
        func enodes(_ indices: some Sequence<Int>) -> [String] {
            indices.map { index in
                let place = place(nodes[index])
                let host = place.host.contains(":") ? "[\(place.host)]" : place.host
                return "enode://\(Hex.encode(nodes[index].key.publicKey.bytes))@\(host):\(place.port)"
            }
        }
        func list(_ texts: [String]) -> String? { texts.isEmpty ? nil : texts.joined(separator: ",") }
        let (own, fixed) = (place(node), neighbours?[node.index])
        // Use several bootnodes, because any host may be down.
        let others: [Int] = (sentryPlan?.publicNodes ?? nodes.indices).filter { $0 != node.index }
        let bootnodes = options.bootnodes.map(literal) + enodes(others.prefix(3))
        let sentries: [Int]? = sentryPlan?.sentries(of: node.index)
        let hidden: [String] = sentryPlan?.validators(behind: node.index).map { nodes[$0].key.publicKey.hex } ?? []
        // A validator behind sentries only dials, so it keeps its default of listening on loopback.
        let omitted: Set<String> = sentries == nil ? [] : ["--addr", "--nat", "--maxpeers", "--bootnodes"]
        let values: KeyValuePairs<String, String?> = [
            "--genesis": own.genesis, "--datadir": own.datadir, "--identity": node.name, "--nodekey": own.key,
            "--miner.key": node.signerKey == nil ? nil : own.signerKey,
            "--miner.height-dir": node.signerKey == nil ? nil : own.heightDirectory, "--addr": own.address,
            "--port": "\(own.port)",
            "--nat": own.announced.map { "extip:" + $0 }, "--http.addr": own.serviceAddress,
            "--http.port": "\(own.rpcPort)",
            "--http.vhosts": list(own.rpcNames), "--metrics.addr": own.serviceAddress,
            "--metrics.port": "\(own.metricsPort)", "--miner.gaslimit": record.gasLimit?.description,
            "--verbosity": "\(options.verbosity)", "--maxpeers": fixed == nil ? options.maxPeers?.description : "0",
            "--bootnodes": fixed == nil ? list(bootnodes) : nil,
            // Both sides dial, because engines start nodes in any order.
            "--staticnodes": list(enodes(fixed ?? [])), "--trustednodes": list(enodes(fixed ?? [])),
            "--sentries": list(enodes(sentries ?? [])), "--private-peers": list(hidden),
        ]
        let flags = (node.signerKey == nil ? [] : ["--mine"]) + (fixed == nil ? [] : ["--nodiscover"])
        let given = options.nodeOptionNames.union(omitted)
        let words = values.compactMap { name, value in given.contains(name) ? nil : value.map { "\(name)=\($0)" } }
        return ["node"] + flags + words + userOptions(of: node).map(literal)
    }

    private var format: any ExportFormat {
        switch export.engine {
        case .compose: ComposeFormat(network: self)
        case .kubernetes: KubernetesFormat(network: self)
        case .systemd: SystemdFormat(network: self)
        }
    }

    /// The contents of all files by their paths.
    var files: [String: String] {
        var files = format.files
        files["genesis.json"] = genesis
        files[".gitignore"] = "accounts/\nkeys/\nsecrets.yaml\n"
        for (index, key) in accounts.enumerated() { files["accounts/account\(index + 1).key"] = key.fileText }
        return files
    }

    /// Writes the files to a new directory that only its owner can enter. On failure, the directory is removed.
    package func write(to folder: String) throws(ClusterError) {
        guard mkdir(folder, 0o700) == 0 else {
            let why = errno == EEXIST ? "already exists" : "can't be created: \(String(cString: strerror(errno)))"
            throw .folder("\(folder) \(why); choose another --output")
        }
        do {
            for (name, text) in files {
                let path = folder + "/" + name
                let parent = NSString(string: path).deletingLastPathComponent
                try Folder.make(parent)
                try AtomicFile.write(text.utf8, to: path, mode: 0o600)
                let isKey = parent.hasSuffix("/keys") && name.contains("/") || name.hasPrefix("accounts/")
                if isKey { chmod(parent, 0o700) }
                // Compose mounts a key with its permissions into a container that runs as another user, so the key must
                // be world-readable. Its private parent directories protect it.
                let isMounted = name.hasPrefix("keys/")
                if isMounted || !isKey && name != "secrets.yaml" { chmod(path, 0o644) }
            }
        } catch {
            try? FileManager.default.removeItem(atPath: folder)
            throw .folder("\(error)")
        }
    }

    /// Warnings about options that are valid, but may be unintended.
    package var warnings: [String] {
        var warnings: [String] = []
        if export.hasTestKeys {
            warnings.append("the keys are public: anyone who can reach this network can control it")
        } else if publicAccountCount > 0 {
            warnings.append(
                "the keys of \(publicAccountCount) of the funded accounts are public, so anyone can spend their ether")
        }
        let partial: [String] = shared.partial.filter { !ClusterOptions.restrictingOptions.contains($0) }
        if !partial.isEmpty {
            warnings.append("the nodes differ in \(partial.joined(separator: ", ")), which isn't exported")
        }
        if !options.keptOptions.isEmpty {
            warnings.append("the nodes keep the cluster's restrictions: \(options.keptOptions.joined(separator: " "))")
        }
        let lost: [String] = ClusterOptions.restrictingOptions.subtracting(options.nodeOptionNames).sorted()
        for name in lost where record.runOptions?["-- " + name] != nil {
            warnings.append("the cluster ran with \(name), but didn't store its value; pass it again after --")
        }
        if let path = shared.executable { warnings.append("the cluster runs \(path); deploy that version") }
        if export.engine == .kubernetes, quorum == record.signerCount {
            warnings.append(
                "the quorum needs every validator, so the PodDisruptionBudget blocks draining any host that runs one")
        }
        return warnings
    }

    /// Returns a summary of the export, with the commands that start it.
    package func instructions(folder: String) -> String {
        """
        Wrote \(folder). Chain ID: \(chainID); nodes: \(nodes.count); consensus: \(record.consensusName); signers that must run: \(quorum) of \(record.signerCount).
        The folder has private keys; those of the funded accounts are in accounts/. To start the network, in that folder:

        """ + format.commands.map { "  " + $0 }.joined(separator: "\n")
    }
}

extension PrivateKey {
    fileprivate var fileText: String { Hex.encode(bytes) + "\n" }
}
