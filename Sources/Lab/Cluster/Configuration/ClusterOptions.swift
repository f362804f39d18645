package import StarlingBlocks
package import StarlingEngines
import StarlingEthRuntime
package import StarlingGenesis
import StarlingLab
package import StarlingPrimitives
package import StarlingVirtualNetwork

/// The options of `starling cluster`.
///
/// If a parameter of the chain or topology is nil, a cluster that resumes from `datadir` keeps its stored value, and a
/// new cluster gets the default.
package struct ClusterOptions: Sendable {
    /// The number of nodes, each in a separate process. The default is 4, or three per validator with sentries.
    package var nodes: Int?
    /// The time between blocks in seconds. The default is 2.
    package var blockTime: UInt64?
    /// The user's choices for the genesis of a new cluster.
    package var recipe: GenesisRecipe = .init()
    /// The address on which the nodes listen for peers; nil for loopback.
    package var address: IPAddress?
    /// The address on which the nodes serve JSON-RPC.
    package var httpAddress: IPAddress = .loopback
    /// The first node's ports for options such as `--browser.port`. The other nodes have the following ports.
    package var countedPorts: [String: Int] = [:]
    /// The binary on which a node restarts after a fault has killed it; nil for the same binary.
    package var upgrade: String?
    /// The number of validators, which are the first nodes. By default all nodes are validators, or a third of them
    /// with sentries, up to `maxSigners`.
    package var signers: Int?
    /// The weights of the validators, in the order of the nodes. By default there are none.
    package var weights: [UInt64]?
    /// The fault bound of an external consensus plugin, for a new genesis.
    package var faultBound: FaultBound?
    /// The name of the consensus. The default is Clique.
    package var consensus: String?
    /// The fork whose rules apply from the first block on. The default is the newest.
    package var fork: Fork?
    /// A hard fork of a new cluster's chain, with its time in seconds since the Unix epoch.
    var hardFork: (fork: Fork, unixTime: UInt64)?
    /// The consensus implementations that `consensus` may name.
    package var plugins: [any ConsensusPlugin.Type] = [Clique.self]
    /// The names of the applications that a new cluster's chain has.
    package var applications: [String] = []
    /// Which nodes are connected. The default is `discovery`.
    package var shape: NetworkShape?
    /// The seed of a random topology. The default is 1.
    package var seed: UInt64?
    /// Whether the nodes connect over IPv6 (::1). The default is IPv4.
    package var isIPv6: Bool?
    /// The enode URLs and ENRs of bootnodes that every node uses in addition to those within the cluster.
    package var bootnodes: [String] = []
    /// The maximum number of peers of each node; nil for the node's default.
    package var maxPeers: Int?
    /// Whether the nodes serve metrics, and the cluster writes configuration files for Prometheus.
    package var metrics = false
    /// The capabilities that external plugins serve, as `NAME/VERSION/COUNT`. Each node has one socket per capability.
    package var sidecars: [String] = []
    /// Further options of `starling node` for each node.
    package var nodeOptions: [String] = []
    /// The playbook that the cluster runs, which has the settings of single nodes.
    var playbook: Scenario?
    /// Whether each node has its own public IP address. This requires the network namespace of `PublicAddresses`.
    var hasPublicAddresses: Bool = false
    /// Stop with success as soon as every node has this block with the same hash.
    package var untilBlock: UInt64?
    /// Stop with success as soon as every node has had at least this many peers. If `untilBlock` is set as well, both
    /// must be true.
    package var untilPeered: Int?
    /// The maximum time in seconds until all nodes have started, and until `untilBlock` and `untilPeered` are true.
    /// Nil for 120, or 4 per node if that is more.
    package var timeout: Double?
    /// The cluster's directory; nil for a temporary one, which is removed on exit unless there was a failure.
    package var datadir: String?
    /// Whether to start a node again after it has died.
    package var restart = false
    /// Whether `Background` has started this process.
    package var isDetached = false
    /// The path for a copy of `manifest.json`, for scripts.
    package var manifest: String?
    /// The first node's p2p port. The other nodes have the following ports. Nil or 0 for the ports that the cluster
    /// had before, or free ones.
    package var basePort: Int?
    /// The first node's JSON-RPC port, like `basePort`. If this is nil, a new cluster has 8545 if that port is free.
    package var baseHTTPPort: Int?
    /// The first node's BitTorrent port, like `basePort`; nil if the nodes don't use BitTorrent.
    package var baseTorrentPort: Int?
    /// DHT nodes outside the cluster, as `HOST:PORT`. The nodes join through these and through the cluster's first
    /// nodes.
    package var dhtBootstrap: [String] = []
    /// The `--verbosity` of each node.
    package var verbosity = 3
    /// The executable that runs a node: `starling` itself.
    package var executable: String
    /// How another terminal starts `starling`, for the commands that the cluster prints.
    package var command = "starling"
    /// The delays, jitter and loss between the nodes; nil for none.
    package var links: LinkModel?
    package var transport: ClusterTransport = .tcp
    /// The executable of a go-ethereum that runs beside the nodes.
    package var geth: String?
    /// The command-line options that apply only to this run, by name. A resumed cluster reports those that it lacks.
    var runOptions: [String: String] = [:]
    /// The part of `nodeOptions` that `keepRestrictions` has taken from the previous run.
    var keptOptions: [String] = []
    /// Whether the cluster prints nothing while it runs.
    var isQuiet = false

    /// Creates the default options.
    package init(executable: String) { self.executable = executable }

    /// The maximum number of nodes. Each is a process with two ports, and few machines can run more.
    package static let maxNodes: Int = ClusterEnvironment.maxNodes
    /// The maximum number of validators, unless `signers` is higher.
    ///
    /// The keys of this many validators are recognized as publicly known (`NetworkDefinition.hasPublicSigners`).
    package static let maxSigners = 64

    /// The options of `starling node` that the cluster sets itself.
    package static let ownOptions: Set<String> = [
        "--genesis", "--network", "--networkid", "--datadir", "--port", "--discovery.port", "--addr", "--http.port",
        "--rpc.jwtsecret", "--http.addr", "--no-http", "--http", "--nodekey", "--nodekeyhex", "--nat", "--bootnodes",
        "--staticnodes",
        "--trustednodes", "--nodiscover", "--mine", "--miner.key", "--until-stdin-closes", "--capability", "--identity",
        "--fork", "--sentries", "--private-peers", "--quic.port",
    ]

    /// The names of the options in `nodeOptions`, without values.
    var nodeOptionNames: Set<String> {
        Set(nodeOptions.filter { $0.hasPrefix("--") }.map { String($0.prefix { $0 != "=" }) })
    }
}
