import ArgumentParser
import Chain
import Cluster
import EthNode
import Files
import Foundation
import StarlingAssets
import Storage

struct NodeCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "node",
        abstract: "Run a node.",
        usage: "\(StarlingProgram.name) node [<options>]",
        discussion: """
            Most option names match go-ethereum's; --sepolia, --hoodi, --mainnet, --gcmode and --ws work too. \
            Ctrl-C stops the node. The next start with the same --datadir resumes the chain, even if the process \
            was killed.
            """)

    @OptionGroup(title: "Network") var network: NetworkOptions
    @OptionGroup(title: "Sync") var following: FollowOptions
    @OptionGroup(title: "Consensus client (Engine API)") var engine: EngineOptions
    @OptionGroup(title: "External plugins") var programs: ProgramOptions
    @OptionGroup(title: "Peers") var peers: PeerOptions
    @OptionGroup(title: "Transports") var transports: TransportFlags
    @OptionGroup(title: "Admission") var admission: AdmissionFlags
    @OptionGroup(title: "Sentries") var sentry: SentryFlags
    @OptionGroup(title: "DNS discovery") var hearsay: HearsayFlags
    @OptionGroup(title: "NAT traversal and proxies") var reach: ReachFlags
    @OptionGroup(title: "History") var history: HistoryOptions
    @OptionGroup(title: "History over BitTorrent") var sharing: HistorySharingFlags
    @OptionGroup(title: "BitTorrent") var torrent: TorrentFlags
    @OptionGroup(title: "Database") var database: CacheOptions
    @OptionGroup(title: "Transaction pool") var pool: PoolOptions
    @OptionGroup(title: "JSON-RPC") var http: HTTPOptions
    @OptionGroup(title: "Metrics") var metrics: MetricsOptions
    @OptionGroup(title: "Sealing") var sealing: SealingOptions
    @OptionGroup(title: "Recording") var recording: RecordingOptions
    @OptionGroup var config: ConfigOptions

    @Option(
        help: ArgumentHelp("Log level: 0=none, 1=error, 2=warning, 3=info, 4=debug, 5=trace.", valueName: "level"))
    var verbosity = 3

    @Option(
        name: .customLong("log-format"),
        help: ArgumentHelp("Log format. json writes one object per line.", valueName: "format"))
    var logFormat = LogFormat.text

    @Flag(
        name: .customLong("until-stdin-closes"),
        help: ArgumentHelp(
            "Stop when standard input is closed, so that the node doesn't outlive its parent process.",
            visibility: .hidden))
    var untilStandardInputCloses = false

    @Option(
        name: .customLong(FaultReceiver.option),
        help: ArgumentHelp(
            "Accept injected faults from the cluster that runs this node.", valueName: "index/count",
            visibility: .hidden))
    var clusterMember: String?

    func validate() throws {
        guard (0...5).contains(verbosity) else { throw ValidationError("--verbosity must be 0 to 5") }
        try recording.validate(self)
        try sentry.validate(self)
        try transports.validate(self)
        guard !usesTorrents || reach.proxy == nil else {
            throw ValidationError("--proxy can't be used with BitTorrent, which would bypass it")
        }
        guard http.isEnabled || !metrics.metrics || metrics.ownPort != nil else {
            throw ValidationError("--metrics needs the JSON-RPC server; remove --no-http, or add --metrics.port")
        }
    }

    var usesDiscovery: Bool { !peers.nodiscover && sentry.sentries == nil }

    var usesTorrents: Bool { torrent.port != nil || torrent.bootstrap != nil || sharing.isEnabled }

    /// The ports without which the node doesn't start, in the order in which it opens them.
    var ports: [ChosenPort] {
        var ports = [ChosenPort(option: "--port", port: peers.port)]
        if usesDiscovery {
            let option = peers.discoveryPort == nil ? "--port" : "--discovery.port"
            ports.append(ChosenPort(option: option, port: peers.discoveryPort ?? peers.port, isUDP: true))
        }
        if let port = transports.quicPort { ports.append(ChosenPort(option: "--quic.port", port: port, isUDP: true)) }
        if let port = transports.browserPort { ports.append(ChosenPort(option: "--browser.port", port: port)) }
        if let port = engine.port { ports.append(ChosenPort(option: "--engine-port", port: port)) }
        if let port = metrics.ownPort?.port { ports.append(ChosenPort(option: "--metrics.port", port: port)) }
        if http.isEnabled { ports.append(ChosenPort(option: "--http.port", port: http.port)) }
        return ports
    }

    func run() async throws {
        let signals = SignalTrap(alsoWhenStandardInputCloses: untilStandardInputCloses)
        // The node continues if the reader of its log closes the pipe.
        signal(SIGPIPE, SIG_IGN)
        FileDescriptors.raiseLimit()
        do {
            let node = try NodeRun(self)
            try await node.run(until: signals)
        } catch let status as ExitCode {
            throw status
        } catch {
            throw CleanExit.failure("starling: \(error)")
        }
    }
}

struct NetworkOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "Network: devnet (a private chain with one signer), mainnet, sepolia, hoodi, holesky, or another "
                + "directory in Genesis/ that has a genesis.json.",
            valueName: "name"), completion: .list(knownNetworks))
    var network = "devnet"

    @Option(
        help: ArgumentHelp("Genesis file in go-ethereum's format. Overrides --network.", valueName: "file"),
        completion: .file())
    var genesis: String?

    @Option(
        help: Fork.help(" Only for the devnet; an existing data directory keeps the fork that it was created with."),
        completion: Fork.completion,
        transform: Fork.option)
    var fork: Fork?

    @Option(help: ArgumentHelp("Network ID in the eth handshake. Default: the chain ID.", valueName: "id"))
    var networkid: UInt64?

    @OptionGroup var overrides: ForkOptions

    @OptionGroup var applications: ApplicationOptions

    @Option(
        name: .customLong("datadir"),
        help: ArgumentHelp(
            "Data directory for the database and the node key. Default: \(DefaultDirectory.root), or \(DefaultDirectory.root)/NETWORK "
                + "for a public network.", valueName: "directory"), completion: .directory)
    var givenDatadir: String?

    var datadir: String { givenDatadir ?? DefaultDirectory.path(of: isPublic ? network : nil) }

    /// Whether it is a public network that is built in, such as Sepolia.
    var isPublic: Bool { genesis == nil && !isDevnet && Self.knownNetworks.contains(network) }

    /// The networks inside of the program.
    private static var knownNetworks: [String] {
        EmbeddedFiles.paths.filter { $0.hasPrefix("Genesis/") && $0.hasSuffix("/genesis.json") }
            .map { String($0.split(separator: "/")[1]) }
    }

    /// Whether it is the network that the program makes by itself.
    var isDevnet: Bool { genesis == nil && network == "devnet" }

    /// The folder of `--datadir`.
    var folder: String { UserPath.expandingTilde(datadir) }
}

struct FollowOptions: ParsableArguments {
    @Option(
        name: [.customLong("sync"), .customLong("syncmode")],
        help: ArgumentHelp(
            "Sync mode. full: download and execute every block from genesis. snap: download blocks and "
                + "receipts, and a recent state from peers, which is faster. headers: no bodies and no state. "
                + "Default: snap with a consensus client, otherwise full. With --checkpoint or --unsafe-follow, full "
                + "doesn't execute blocks unless --transfers-only is set.", valueName: "mode"),
        completion: .list(SyncMode.allCases.map(\.rawValue)),
        transform: { text in
            guard let mode = SyncMode(rawValue: text) else {
                throw ValidationError("use \(SyncMode.allCases.map(\.rawValue).joined(separator: ", "))")
            }
            return mode
        })
    var givenSync: SyncMode?

    @Option(
        help: ArgumentHelp(
            "Hash of a trusted block. The node downloads the chain that leads to it.", valueName: "hash"))
    var checkpoint: String?

    @Flag(
        name: .customLong("unsafe-follow"),
        help: "Follow the head that most peers report. Unsafe: colluding peers can feed the node a fake chain.")
    var unsafeFollow = false

    @Flag(
        name: .customLong("transfers-only"),
        help:
            """
            With --checkpoint or --unsafe-follow, execute every block from genesis. Despite the name, this includes \
            contract calls.
            """
    )
    var transfersOnly = false

    /// Whether a person or the peers say which blocks to trust, and no consensus client.
    private var isTold: Bool { checkpoint != nil || unsafeFollow }

    /// Whether the blocks of a chain that is decided elsewhere are executed.
    var executes: Bool { givenSync != .headers && (!isTold || transfersOnly || givenSync == .snap) }

    /// - Parameter isFollowing: whether the chain is decided elsewhere.
    func sync(isFollowing: Bool) -> SyncMode { givenSync ?? (isFollowing && !isTold && !transfersOnly ? .snap : .full) }
}

struct SealingOptions: ParsableArguments {
    @Flag(
        help:
            "Seal blocks. On the devnet this is the default, unless --bootnodes, --staticnodes, --dns or --lan is set.")
    var mine = false

    @Option(
        name: .customLong("miner.key"),
        help: ArgumentHelp(
            "File with the validator's private key. Implies --mine. Default: the node key, or the devnet's signer key.",
            valueName: "file"), completion: .file())
    var key: String?

    @Option(
        name: .customLong("miner.gaslimit"),
        help: ArgumentHelp(
            "Target gas limit of this node's blocks. Default: the network's current limit, or 30000000 if that is more.",
            valueName: "gas"))
    var gasLimit: UInt64?

    @Flag(
        name: .customLong("miner.blobs"),
        help: "Accept and mine blob transactions without a consensus client. For test networks; set it on every node.")
    var buildsWithBlobs: Bool = false
}
