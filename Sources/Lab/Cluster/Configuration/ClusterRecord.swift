import Foundation
import StarlingBlocks
import StarlingEngines
import StarlingFiles
import StarlingGenesis
import StarlingLab
import StarlingPrimitives
import StarlingVirtualNetwork

/// The parameters of a cluster, which are stored as `cluster.json` in its directory so that it can be resumed.
struct ClusterRecord: Codable, Equatable {
    /// The number of nodes at creation.
    private(set) var nodes: Int
    let blockTime: UInt64
    /// The number of validators at genesis. This and the following properties are nil in files of early releases; see
    /// `signerCount` for the default.
    var signers: Int?
    var consensus: String?
    var topology: String?
    var seed: UInt64?
    var ports: PortPlan?
    var isIPv6: Bool?
    var fork: String?
    /// The validators' weights; nil if they have none.
    var weights: [UInt64]?
    /// Nil if the chain has none.
    var applications: [String]?
    /// Nil for the default.
    var gasLimit: UInt64?
    /// The funded addresses of the mnemonic; nil in clusters of earlier releases.
    var accounts: [String]?
    /// The result of `fingerprints` for the options with which the cluster was created.
    var genesisOptions: [String: String]?
    /// The settings of the nodes that were added, removed or restarted, by index.
    var members: [Int: NodeSettings]?
    /// The `ClusterOptions.runOptions` of the last run, so that the next run keeps the restrictions, and reports the rest.
    var runOptions: [String: String]?
    /// The seconds by which `advance-time` has set all clocks forward; nil for none.
    var clockOffset: UInt64?

    static let name = "cluster.json"

    /// The parameters for a new cluster.
    init(_ options: ClusterOptions) throws(ClusterError) {
        let hasSentries: Bool = options.shape == .sentries
        nodes = options.nodes ?? (hasSentries ? min(3 * (options.signers ?? 4), ClusterOptions.maxNodes) : 4)
        blockTime = options.blockTime ?? options.recipe.period.map { max(1, $0) } ?? 2
        let signers = options.signers ?? min(hasSentries ? max(1, nodes / 3) : nodes, ClusterOptions.maxSigners)
        guard signers <= nodes else {
            throw .options(
                "--validators \(signers): there \(nodes == 1 ? "is only 1 node" : "are only \(nodes) nodes"); use --nodes \(signers), or fewer validators"
            )
        }
        self.signers = signers
        weights = options.weights
        let template = options.recipe.template
        gasLimit = options.recipe.gasLimit ?? template?.header(stateRoot: .zero).gasLimit
        accounts = try Self.mnemonicAccounts(of: options.recipe)
        genesisOptions = try Self.fingerprints(of: options.recipe)
        consensus = options.consensus
        if consensus == nil { consensus = try NewGenesis.consensus(of: options.recipe, among: options.plugins) }
        topology = (options.shape ?? .discovery).description
        seed = options.seed ?? 1
        isIPv6 = options.isIPv6 ?? false
        let base = options.fork ?? (options.geth == nil || isProofOfStake ? options.recipe.baseFork : .london)
        fork = (template.map { $0.config.fork(number: 0, time: $0.timestamp) } ?? base).name
        applications = options.applications.isEmpty ? nil : options.applications
        for node in signers..<nodes where options.playbook?.hasValidatorKey(node) == true {
            self[node: node] = NodeSettings(isValidator: true)
        }
    }

    /// Reads `cluster.json` from a directory; nil if there is no such file.
    init?(folder: String) throws(ClusterError) {
        let path = folder + "/" + Self.name
        guard let data = FileManager.default.contents(atPath: path) else { return nil }
        guard let record = try? JSONDecoder().decode(Self.self, from: data), record.nodes > 0,
            (try? ChainControl.checkOffset(record.clockOffset ?? 0)) != nil,
            (record.members ?? [:]).keys.allSatisfy((0..<ClusterOptions.maxNodes).contains)
        else {
            throw .folder("\(path) is not a valid cluster file: move it, or use another --datadir")
        }
        self = record
    }

    /// Reads the record in the options' `datadir`; nil for a new cluster.
    static func stored(_ options: ClusterOptions) throws(ClusterError) -> ClusterRecord? {
        guard let datadir = options.datadir else { return nil }
        return try ClusterRecord(folder: UserPath(datadir).absolute)
    }

    /// The number of nodes that the cluster has ever had. Names aren't reused.
    var slotCount: Int { max(nodes, (members?.keys.max() ?? 0) + 1) }

    subscript(node index: Int) -> NodeSettings {
        get { members?[index] ?? NodeSettings(isValidator: index < signerCount) }
        set { members = (members ?? [:]).merging([index: newValue]) { $1 } }
    }

    var sharedSettings: SharedSettings { SharedSettings((0..<slotCount).map { self[node: $0] }) }

    /// Returns the parameters of a new cluster that has as many nodes and validators as this one has now.
    var withPresentNodes: ClusterRecord {
        let present = (0..<slotCount).filter { !self[node: $0].isRemoved }
        var record = self
        record.nodes = present.count
        record.signers = present.count { self[node: $0].isValidator }
        record.weights = weights.map { weights in present.filter(weights.indices.contains).map { weights[$0] } }
        record.members = nil
        record.clockOffset = nil
        return record
    }

    var isProofOfStake: Bool { consensusName == NewGenesis.proofOfStake }
    /// The number of validators at genesis.
    var signerCount: Int { signers ?? min(nodes, ClusterOptions.maxSigners) }
    var consensusName: String { consensus ?? Clique.title }
    /// Clusters of earlier releases have the rules of London.
    var forkName: String { fork ?? Fork.london.name }
    /// The parsed `topology`.
    var wiring: NetworkShape { topology.flatMap { NetworkShape($0) } ?? .discovery }

    /// Nil unless the topology is `sentries`.
    func sentryPlan() throws(ClusterError) -> SentryPlan? {
        do { return try wiring.sentryPlan(nodes: nodes, validators: signerCount) } catch {
            throw .topology("--topology \(error)")
        }
    }

    /// The wiring of the nodes that the cluster was created with.
    func nodeWiring(_ playbook: Scenario?) throws(ClusterError) -> [Wiring] {
        do {
            if let playbook, playbook.topology == wiring { return try playbook.wiring(seed: seed ?? 1) }
            return try [Wiring](wiring, nodes: nodes, validators: signerCount, seed: seed ?? 1)
        } catch {
            throw .topology("--topology \(error)")
        }
    }

    /// The loopback address on which the nodes listen for peers by default.
    var address: IPAddress { isIPv6 == true ? .v6(0, 1) : .loopback }

    /// Throws if an option differs from the cluster's parameters.
    func check(_ options: ClusterOptions, folder: String) throws(ClusterError) {
        let binaries = (0..<slotCount).map { self[node: $0] }.filter { !$0.isRemoved }.map(\.executable)
        if let earlier = runOptions, let path = options.runOptions["--executable"], path != earlier["--executable"],
            binaries.allSatisfy({ $0 != path && access($0 ?? "", X_OK) == 0 })
        {
            throw .options(
                "--executable: each node in \(folder) has a binary of its own; resume without it, and use 'cluster restart all --executable'"
            )
        }
        var given = NodeSettings()
        given.options = options.nodeOptions
        let stored = sharedSettings.optionGroups
        for group in given.optionGroups where stored.last(where: { $0[0] == group[0] }) ?? group != group {
            throw .options(
                "\(group[0]): each node in \(folder) has another value; resume without it, and use 'cluster restart all -- \(group[0]) VALUE'"
            )
        }
        var asked: [(option: String, has: String, wanted: String?)] = [
            ("--nodes", "\(nodes)", options.nodes.map { "\($0)" }),
            ("--block-time", "\(blockTime)", options.blockTime.map { "\($0)" }),
            ("--gas-limit", "\(gasLimit ?? 30_000_000)", options.recipe.gasLimit.map { "\($0)" }),
            ("--validators", "\(signerCount)", options.signers.map { "\($0)" }),
            ("--weights", weights.map(Self.text) ?? "none", options.weights.map(Self.text)),
            ("--consensus", consensusName, options.consensus),
            ("--topology", "\(wiring)", options.shape.map { "\($0)" }),
            ("--seed", "\(seed ?? 1)", options.seed.map { "\($0)" }),
            ("--ipv6", "\(isIPv6 ?? false)", options.isIPv6.map { "\($0)" }),
            ("--fork", forkName, options.fork?.name),
        ]
        var defaults = ["--accounts": "\(accounts?.count ?? 0)"]
        if genesisOptions?["--genesis"] == nil { defaults["--chain-id"] = "\(Genesis.devnetChainID)" }
        let first = accounts?.first.flatMap { Address(hex: $0) }
        for (option, wanted) in try Self.fingerprints(of: options.recipe, storedFirst: first).sorted(by: <) {
            asked.append((option, genesisOptions?[option] ?? defaults[option] ?? "unset", wanted))
        }
        for (option, has, wanted) in asked {
            if let wanted, wanted != has {
                throw .otherCluster(folder: folder, option: option, has: has, wanted: wanted)
            }
        }
    }

    private static func text(_ weights: [UInt64]) -> String { weights.map { "\($0)" }.joined(separator: ",") }

    func write(to folder: String) throws {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.prettyPrinted, .sortedKeys]
        try AtomicFile.write(encoder.encode(self), to: folder + "/" + Self.name, mode: 0o600)
    }
}
