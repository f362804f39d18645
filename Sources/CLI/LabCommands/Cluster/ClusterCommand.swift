import ArgumentParser
import Foundation
import StarlingBlocks
import StarlingCapabilityPlugins
package import StarlingCluster
import StarlingCommandSupport
import StarlingNodeCommands
import StarlingNodeRecord
import StarlingPrimitives
import StarlingRuntime
import StarlingVirtualNetwork

package struct ClusterCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "cluster",
        abstract: "Run a local cluster: a devnet of several nodes on this machine.",
        usage: """
            \(Program.name) cluster [<options>] [-- <node options> ...]
            \(Program.name) cluster <subcommand>
            """,
        discussion: """
            Each node is a separate process. By default, it listens on loopback, \
            uses a few earlier nodes as bootnodes and finds the rest through discovery.

            The command prints the JSON-RPC and dashboard URLs and funded test accounts, and then \
            shows a live status. Ctrl-C stops the cluster. The subcommands control it from another terminal.

            A cluster that is resumed with --datadir keeps its chain, nodes and ports. The defaults below apply to a \
            new cluster. Options after -- are passed to all nodes; see '\(Program.name) node --help'.
            """,
        subcommands: [
            Up.self, Status.self, Info.self, Logs.self, Stop.self, Start.self, Pause.self, Resume.self,
            Add.self, Remove.self, Restart.self, Disrupt.self,
            Reorg.self, AdvanceTime.self, Fund.self, Assert.self, Run.self,
            Join.self, Down.self, Export.self,
        ])

    @Option(
        "nodes", value: "count", help: "Number of nodes. Default: 4, or three per validator with --topology sentries.")
    var nodes: Int?

    @Option(
        "block-time", value: "seconds",
        help: "Time between blocks, in whole seconds, such as 2 or 2s. Default: that of --genesis, or 2."
    )
    var blockTime: String?

    @OptionGroup(section: nil) var chain: GenesisOptions

    @Option(
        "validators", value: "count",
        help:
            "Number of validators, which are the first nodes. Default: all nodes, at most \(ClusterOptions.maxSigners); "
            + "with --topology sentries, a third of the nodes, or 4.")
    var validators: Int?

    @Option("weights", value: "weight,…", help: WeightsOption.help)
    var weights: WeightsOption?

    @Option(
        "consensus", value: "name",
        help:
            "Consensus: \(Program.pluginNames.joined(separator: ", ")). Default: that of --genesis, or clique.",
        completion: .list(Program.pluginNames))
    var consensus: String?

    @Option("fork", value: "name", help: Fork.help(), completion: Fork.completion, transform: Fork.option)
    var fork: Fork?

    @Option(
        "topology", value: "form",
        help: "Network topology: \(NetworkShape.forms). With discovery, the default, nodes choose their own peers.",
        completion: .list(Completions.topologies))
    var topology: String?

    @Option("seed", value: "number", help: "Seed of a random topology. Default: 1.")
    var seed: UInt64?

    @OptionGroup(section: nil) var laboratory: LaboratoryOptions

    @Flag("ipv6", help: "Connect the nodes over IPv6 only.")
    var ipv6 = false

    @Option(
        "bootnodes", value: "enode,…",
        help: "Comma-separated enode URLs or ENRs of additional bootnodes for all nodes, for example a node of "
            + "another cluster.")
    var bootnodes: String?

    @Option("maxpeers", value: "count", help: "Maximum number of peers of each node.")
    var maxpeers: Int?

    @Flag(
        "metrics",
        help: "Serve metrics on each node, and write a Prometheus configuration to the cluster's data directory.")
    var metrics = false

    @Option(
        "sidecar", value: "name/version/count",
        help: "Subprotocol that sidecar processes serve, with its number of message IDs. Each node opens a Unix "
            + "socket for it. Can be repeated.")
    var sidecar: [String] = []

    @Option(
        "until-block", value: "number",
        help: "Exit with status 0 once all nodes have this block with the same hash, or with 1 after --timeout.")
    var untilBlock: UInt64?

    @Option(
        "until-peered", value: "count",
        help: "Exit with status 0 once all nodes have had this number of peers, or with 1 after --timeout. With "
            + "--until-block, both conditions must be met.")
    var untilPeered: Int?

    @Option(
        "timeout", value: "seconds",
        help: "Time limit for the start of all nodes, and for --until-block and --until-peered. Default: 120, or 4 per "
            + "node if that is more.", transform: { try Double($0) ?? DurationArgument.seconds($0) })
    var timeout: Double?

    @Option(
        "datadir", value: "directory",
        help: "Data directory of the cluster, so that it can be resumed later. Default: a temporary directory.",
        completion: .directory)
    var datadir: String?

    @Flag("restart", help: "Restart nodes that crash.")
    var restart = false

    @OptionGroup(section: nil) var background: BackgroundOptions

    @Option(
        "json-file", value: "file",
        help: "Write URLs, enodes, process IDs and test accounts to this file as JSON once all nodes are up.",
        completion: .file())
    var jsonFile: String?

    @Option(
        "port", value: "port",
        help: "TCP and UDP port of the first node. The other nodes use consecutive ports. Default: free ports.")
    var port: Int?

    @Option(
        "http.port", value: "port",
        help: "JSON-RPC port of the first node. The other nodes use consecutive ports; 0 for free ports. Default: "
            + "8545 if it is free, otherwise free ports.")
    var httpPort: Int?

    @Option(
        "addr", value: "ip",
        help: "Private address of this host on which the nodes listen for peers. Default: loopback.",
        transform: IPAddress.option)
    var address: IPAddress?

    @Option(
        "http.addr", value: "ip",
        help:
            "Address for JSON-RPC, such as 0.0.0.0 for containers. The dashboard stays on loopback. Default: 127.0.0.1.",
        transform: IPAddress.option)
    var httpAddress: IPAddress?

    @OptionGroup(section: nil) var verbosity: VerbosityOption

    @Option(
        "executable", value: "file",
        help: "Binary that runs the nodes, for example another release. Default: this binary.", completion: .file())
    var executable: String?

    @OptionGroup(section: nil) var config: ConfigOptions

    @Option(
        "node-option", value: "option", parsing: .unconditionalSingleValue,
        help: """
            Option passed to every node, such as --max-upload=1MB/s. Unlike options after --, it also works in a \
            config file. Can be repeated.
            """)
    var namedNodeOptions: [String] = []

    @Option(name: .customLong(TrailingOptions.name), help: .private)
    var nodeOptions: [String] = []

    var forwardedNodeOptions: PassedNodeOptions { PassedNodeOptions(arguments: namedNodeOptions + nodeOptions) }

    func validate() throws {
        try chain.validate(fork: fork)
        if let nodes, !(1...ClusterOptions.maxNodes).contains(nodes) {
            throw ValidationError("--nodes must be 1 to \(ClusterOptions.maxNodes)")
        }
        _ = try period
        if let validators, !(1...ClusterOptions.maxNodes).contains(validators) {
            throw ValidationError("--validators must be 1 to \(ClusterOptions.maxNodes)")
        }
        if let consensus { try Program.validate(consensus: consensus) }
        if let topology, NetworkShape(topology) == nil {
            throw ValidationError("--topology \(topology) is unknown; use \(NetworkShape.forms)")
        }
        _ = try parsedBootnodes
        for (option, value) in [("--maxpeers", maxpeers), ("--until-peered", untilPeered)] {
            if let value, value < 0 { throw ValidationError("\(option) must not be negative") }
        }
        for capability in sidecar where SidecarReservation(capability + "@/s") == nil || capability.contains("@") {
            throw ValidationError("--sidecar \(capability): use NAME/VERSION/COUNT, such as chat/1/4")
        }
        if let timeout, !(timeout > 0) { throw ValidationError("--timeout must be more than 0 seconds") }
        for (option, port) in [("--port", port), ("--http.port", httpPort)] {
            if let port, !(0...65535).contains(port) { throw ValidationError("\(option) must be 0 to 65535") }
        }
        try forwardedNodeOptions.validate()
    }

    /// The nodes of `--bootnodes`.
    private var parsedBootnodes: [String] {
        get throws {
            do throws(NodeReferenceError) {
                _ = try NodeReference.list(bootnodes ?? "")
            } catch {
                throw ValidationError("--bootnodes: \(error)")
            }
            return HTTPOptions.list(bootnodes ?? "")
        }
    }

    /// The seconds of `--block-time`.
    private var period: UInt64? {
        get throws {
            guard let blockTime else { return nil }
            guard let seconds: UInt64 = try? DurationArgument.wholeSeconds(blockTime), (1...86_400).contains(seconds)
            else {
                throw ValidationError(
                    "--block-time \(blockTime): use 1 to 86400 whole seconds; block timestamps have a resolution of 1 s"
                )
            }
            return seconds
        }
    }

    /// One signal trap shared by all steps, so that no signal is missed. Initialize it before spawning children.
    static let signals: SignalTrap = SignalTrap(alsoAtHangUp: true)

    /// - Parameter isForExport: whether `--executable` is for other machines, and so may not run on this one.
    package func clusterOptions(isForExport: Bool = false) throws -> ClusterOptions {
        var options = ClusterOptions(executable: try executablePath)
        options.nodes = nodes
        options.blockTime = try period
        options.recipe = try chain.recipe()
        options.address = address
        options.httpAddress = httpAddress ?? .loopback
        options.signers = validators
        options.weights = weights?.values
        options.consensus = consensus
        options.faultBound = try declaredFaultBound(of: consensus)
        options.fork = fork
        options.plugins = Program.plugins
        options.shape = topology.flatMap { NetworkShape($0) }
        options.seed = seed
        options.isIPv6 = ipv6 ? true : nil
        options.bootnodes = try parsedBootnodes
        options.maxPeers = maxpeers
        options.metrics = metrics
        options.sidecars = sidecar
        try forwardedNodeOptions.apply(to: &options)
        options.untilBlock = untilBlock
        options.untilPeered = untilPeered
        options.timeout = timeout
        options.datadir = datadir
        options.restart = restart
        options.manifest = jsonFile
        options.basePort = port
        options.baseHTTPPort = httpPort
        options.verbosity = verbosity.level
        options.command = ProgramPath.typed
        if let executable, !isForExport { _ = try NodeBinary.checked(executable, option: "--executable") }
        try laboratory.apply(to: &options)
        options.isDetached = background.detached
        options.describeRun(executable: executable, regions: laboratory.regions)
        return options
    }

    func run() async throws {
        try forwardedNodeOptions.checkSharedPaths(nodes: nodes)
        let options = try clusterOptions()
        let stored = datadir.flatMap { StoredCluster(in: $0) }
        try requirePlugin(of: consensus ?? stored?.consensus)
        if executable == nil, let count = nodes ?? stored?.nodes { DebugBuild.warnAboutSpeed(ofClusterWith: count) }
        let signals = Self.signals
        if background.isWanted { throw try background.start(options, signals) }
        var cluster: LocalCluster
        do {
            cluster = try LocalCluster(options)
            try await cluster.run { signals.wasCaught }
        } catch {
            throw CleanExit.failure("cluster: \(error)")
        }
        guard let goal = cluster.unmetGoal else { return }
        let status = CleanExit.failure(
            "cluster: \(signals.wasCaught ? "interrupted" : "the output was closed") before \(goal) was met")
        throw signals.wasCaught ? ExitCode.interrupted : status
    }

    private var executablePath: String {
        get throws {
            if let executable {
                guard FileManager.default.isExecutableFile(atPath: executable) else {
                    throw ValidationError("--executable \(executable) is not an executable file")
                }
                return executable
            }
            guard let path = Bundle.main.executablePath else {
                throw ValidationError("can't determine the path of this binary; set --executable")
            }
            return path
        }
    }
}

extension IPAddress {
    fileprivate static func option(_ text: String) throws -> IPAddress {
        guard let ip = text == "localhost" ? .loopback : IPAddress(text) else {
            throw ValidationError("use an IP address")
        }
        return ip
    }
}
