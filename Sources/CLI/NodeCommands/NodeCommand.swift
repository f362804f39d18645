package import ArgumentParser
import StarlingAssets
import StarlingBlocks
package import StarlingCommandSupport
import StarlingEthNode
import StarlingEthRuntime
import StarlingFiles
import StarlingGenesis
import StarlingSansIO

package struct NodeCommand: AsyncParsableCommand {
    package static let configuration = CommandConfiguration(
        commandName: "node",
        abstract: "Run a node.",
        usage: "\(Program.name) node [<options>]",
        discussion: """
            Most option names match go-ethereum's; --sepolia, --hoodi, --mainnet, --gcmode and --ws work too. \
            Ctrl-C stops the node. The next start with the same --datadir resumes the chain, even if the process \
            was killed.
            """)

    @OptionGroup(section: "Network") package var network: NetworkOptions
    @OptionGroup(section: "Sync") var following: FollowOptions
    @OptionGroup(section: "Consensus client (Engine API)") var engine: EngineOptions
    @OptionGroup(section: "External plugins") package var programs: ProgramOptions
    @OptionGroup(section: "Peers") var peers: PeerOptions
    @OptionGroup(section: "Transports") package var transports: TransportFlags
    @OptionGroup(section: "Admission") var admission: AdmissionFlags
    @OptionGroup(section: "Sentries") var sentry: SentryFlags
    @OptionGroup(section: "DNS discovery") var hearsay: HearsayFlags
    @OptionGroup(section: "NAT traversal and proxies") var reach: ReachFlags
    @OptionGroup(section: "History") var history: HistoryOptions
    @OptionGroup(section: "History over BitTorrent") var sharing: HistorySharingFlags
    @OptionGroup(section: "BitTorrent") package var torrent: TorrentFlags
    @OptionGroup(section: "Database") var database: CacheOptions
    @OptionGroup(section: "Transaction pool") var pool: PoolOptions
    @OptionGroup(section: "JSON-RPC") package var http: HTTPOptions
    @OptionGroup(section: "WebSocket") package var webSocket: WebSocketOptions
    @OptionGroup(section: "Metrics") package var metrics: MetricsOptions
    @OptionGroup(section: "Sealing") var sealing: SealingOptions
    @OptionGroup(section: "Recording") package var recording: RecordingOptions
    @OptionGroup(section: nil) package var config: ConfigOptions
    @OptionGroup(section: nil) package var log: LogOptions
    @OptionGroup var shutdown: ShutdownOption

    @Option(
        name: .customLong(FaultReceiver.option),
        help: ArgumentHelp(
            "Accept injected faults from the cluster that runs this node.", valueName: "index/count",
            visibility: .hidden))
    var clusterMember: String?

    package init() {}

    package func validate() throws {
        try recording.validate(self)
        try sentry.validate(self)
        try webSocket.validate(beside: http)
        try transports.validate(self)
        try admission.validate(self)
        guard !usesTorrents || reach.proxy == nil else {
            throw ValidationError("--proxy can't be used with BitTorrent, which would bypass it")
        }
        guard http.isEnabled || !metrics.metrics || metrics.ownPort != nil else {
            throw ValidationError("--metrics needs the JSON-RPC server; remove --no-http, or add --metrics.port")
        }
    }

    var usesDiscovery: Bool { !peers.nodiscover && sentry.sentries == nil }

    package var usesTorrents: Bool { torrent.port != nil || torrent.bootstrap != nil || sharing.isEnabled }

    /// The ports that the node must bind to start, in the order in which it binds them.
    var ports: [ChosenPort] {
        var ports = [ChosenPort(option: "--port", port: peers.port)]
        if usesDiscovery {
            let option = peers.discoveryPort == nil ? "--port" : "--discovery.port"
            ports.append(ChosenPort(option: option, port: peers.discoveryPort ?? peers.port, isUDP: true))
        }
        if let port = transports.quicPort { ports.append(ChosenPort(option: "--quic.port", port: port, isUDP: true)) }
        if let port = transports.browserPort { ports.append(ChosenPort(option: "--browser.port", port: port)) }
        if usesTorrents {
            let port = torrent.port ?? TorrentFlags.defaultPort
            ports += [false, true].map { ChosenPort(option: "--torrent.port", port: port, isUDP: $0) }
        }
        if let port = engine.port { ports.append(ChosenPort(option: "--engine-port", port: port)) }
        if let port = metrics.ownPort?.port { ports.append(ChosenPort(option: "--metrics.port", port: port)) }
        if let port = webSocket.ownPort(beside: http) { ports.append(ChosenPort(option: "--ws.port", port: port)) }
        if http.isEnabled { ports.append(ChosenPort(option: "--http.port", port: http.port)) }
        return ports
    }

    package func run() async throws {
        let signals = shutdown.trapSignals()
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

package struct NetworkOptions: ParsableArguments {
    @Option(
        "network", value: "name",
        help: "Network: devnet (a private chain with one signer), mainnet, sepolia, hoodi, holesky, or another "
            + "directory in Genesis/ that has a genesis.json.", completion: .list(knownNetworks))
    var network = "devnet"

    @Option(
        "genesis", value: "file", help: "Genesis file in go-ethereum's format. Overrides --network.",
        completion: .file())
    var genesis: String?

    @Option(
        "fork", value: "name",
        help: Fork.help(" Only for the devnet; an existing data directory keeps the fork that it was created with."),
        completion: Fork.completion, transform: Fork.option)
    var fork: Fork?

    @Option("networkid", value: "id", help: "Network ID in the eth handshake. Default: the chain ID.")
    var networkid: UInt64?

    @OptionGroup(section: nil) var overrides: ForkOptions
    @OptionGroup(section: nil) package var applications: ApplicationOptions

    @Option(
        "datadir", value: "directory",
        help:
            "Data directory for the database and the node key. Default: \(DefaultDirectory.root), or \(DefaultDirectory.root)/NETWORK "
            + "for a public network.", completion: .directory)
    var givenDatadir: String?

    package init() {}

    /// As in go-ethereum, `--override.genesis` alone selects a proof-of-stake network.
    package mutating func validate() {
        guard isDevnet, let path = overrides.newerGenesis, let (file, _) = try? GenesisFile.loadWithNotes(path) else {
            return
        }
        if file.config.terminalTotalDifficulty != nil { genesis = path }
    }

    var datadir: String { givenDatadir ?? DefaultDirectory.path(of: isPublic ? network : nil) }

    /// Whether it is a public network that is built in, such as Sepolia.
    var isPublic: Bool { genesis == nil && !isDevnet && Self.knownNetworks.contains(network) }

    /// The networks whose genesis files are embedded in the binary.
    private static var knownNetworks: [String] {
        EmbeddedFiles.paths.filter { $0.hasPrefix("Genesis/") && $0.hasSuffix("/genesis.json") }
            .map { String($0.split(separator: "/")[1]) }
    }

    /// Whether the network is the built-in devnet, whose genesis is generated.
    var isDevnet: Bool { genesis == nil && network == "devnet" }

    /// The data directory, with `~` expanded.
    var folder: String { UserPath.expandingTilde(datadir) }
}

struct FollowOptions: ParsableArguments {
    @Option(
        "sync", "syncmode", value: "mode",
        help: "Sync mode. full: download and execute every block from genesis. snap: download blocks and "
            + "receipts, and a recent state from peers, which is faster. headers: no bodies and no state. "
            + "Default: snap with a consensus client, otherwise full. With --checkpoint or --unsafe-follow, the "
            + "default is to download blocks without executing them.",
        completion: .list(SyncMode.allCases.map(\.rawValue)),
        transform: { text in
            guard let mode = SyncMode(rawValue: text) else {
                throw ValidationError("use \(SyncMode.allCases.map(\.rawValue).joined(separator: ", "))")
            }
            return mode
        })
    var givenSync: SyncMode?

    @Option(
        "checkpoint", value: "hash", help: "Hash of a trusted block. The node downloads the chain that leads to it.")
    var checkpoint: String?

    @Flag(
        "unsafe-follow",
        help: "Follow the head that most peers report. Unsafe: colluding peers can feed the node a fake chain.")
    var unsafeFollow = false

    @Flag("transfers-only", help: "An older name of --sync full.")
    var transfersOnly = false

    /// Whether the fork choice source is `--checkpoint` or `--unsafe-follow`, and not a consensus client.
    private var isTold: Bool { checkpoint != nil || unsafeFollow }

    /// Whether the node executes blocks on a chain whose fork choice comes from outside the node.
    var executes: Bool { givenSync != .headers && (!isTold || transfersOnly || givenSync != nil) }

    /// - Parameter isFollowing: whether the fork choice comes from outside the node (`ConsensusChoice.isFollowing`).
    func sync(isFollowing: Bool) -> SyncMode { givenSync ?? (isFollowing && !isTold && !transfersOnly ? .snap : .full) }
}

struct SealingOptions: ParsableArguments {
    @Flag(
        "mine",
        help:
            "Seal blocks. On the devnet this is the default, unless --bootnodes, --staticnodes, --dns or --lan is set.")
    var mine = false

    @Option(
        "miner.key", value: "file",
        help:
            "File with the validator's private key or keystore. Implies --mine. Default: the node key, or the devnet's signer key.",
        completion: .file())
    var key: String?

    @OptionGroup(section: nil) var password: PasswordOption

    @Option(
        "miner.gaslimit", value: "gas",
        help:
            "Target gas limit of this node's blocks. Default: the network's current limit, or 30000000 if that is more. "
            + "From Amsterdam on, a consensus client sets the target instead."
    )
    var gasLimit: UInt64?

    @Option(
        "miner.time-limit", value: "time",
        help:
            "Time limit for executing a new block's transactions, such as 5s. Default: half the block period, at least 1s."
    )
    var timeLimit: String?

    @Option(
        "miner.resume-after", value: "block",
        help:
            "Let a waiting validator sign if no node has a block after this one. Prefer 'validators resume', which acts once."
    )
    var resumeBlock: UInt64?

    @Option(
        "miner.height-dir", value: "directory",
        help:
            "Further directory for the highest signed height. Required if the validator key has no writable directory.",
        completion: .directory)
    var heightDirectory: String?

    @Flag(
        "miner.blobs",
        help: "Accept and mine blob transactions without a consensus client. For test networks; set it on every node.")
    var buildsWithBlobs: Bool = false

    func apply(to chain: inout EthConfiguration) {
        chain.chosenGasLimit = gasLimit
        chain.buildsWithBlobs = buildsWithBlobs
        chain.buildTime = buildTime
    }

    private var buildTime: Duration? { timeLimit.flatMap { Duration(goText: DurationArgument.withUnit($0)) } }

    func validate() throws {
        guard heightDirectory != "" else { throw ValidationError("--miner.height-dir needs the name of a directory") }
        guard timeLimit == nil || (Duration.milliseconds(10)...Duration.seconds(3_600)).contains(buildTime ?? .zero)
        else {
            throw ValidationError("--miner.time-limit must be from 10ms to 1h, such as 5s")
        }
    }
}
