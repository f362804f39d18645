// swift-tools-version: 6.3.1
import PackageDescription

/// Tools/Fuzz sets this, to build with libFuzzer's coverage and AddressSanitizer.
let isFuzzing = Context.environment["FUZZ"] != nil

/// The settings of every Swift target. SwiftPM ignores the warning setting in a package that is a dependency by URL.
let strict: [SwiftSetting] =
    [
        .swiftLanguageMode(.v6),
        .enableUpcomingFeature("ExistentialAny"),
        .enableUpcomingFeature("MemberImportVisibility"),
        .enableUpcomingFeature("InternalImportsByDefault"),
        .treatAllWarnings(as: .error),
    ] + (isFuzzing ? [.unsafeFlags(["-sanitize=fuzzer,address"])] : [])

/// Debug builds optimize only these modules: encodings, cryptography and other loops over single bytes.
let alwaysOptimized: Set<String> = [
    "CKeccak", "CFields", "Primitives", "KeyValue", "RLP", "EthCrypto", "Curves", "Trie",
]

/// The commit that `starling --version` prints. Tools/build and Tools/package set it.
let commit: [CSetting] =
    (Context.environment["STARLING_COMMIT"]).map { [.define("STARLING_COMMIT", to: "\"\($0)\"")] } ?? []

/// The package of each external module.
let packages = [
    "HeapModule": "swift-collections", "DequeModule": "swift-collections", "Logging": "swift-log",
    "NIOCore": "swift-nio", "NIOPosix": "swift-nio", "NIOHTTP1": "swift-nio", "NIOWebSocket": "swift-nio",
    "NIOEmbedded": "swift-nio", "ArgumentParser": "swift-argument-parser",
    "CoreMetrics": "swift-metrics", "MetricsTestKit": "swift-metrics", "ServiceLifecycle": "swift-service-lifecycle",
    "Tracing": "swift-distributed-tracing", "InMemoryTracing": "swift-distributed-tracing",
]

/// - Parameter names: module names, separated by spaces.
func dependencies(_ names: String) -> [Target.Dependency] {
    names.split(separator: " ").map(String.init).map { name in
        packages[name].map { .product(name: name, package: $0) } ?? .target(name: name)
    }
}

/// A layer is a directory in Sources.
func layer(_ name: String, _ modules: [Target]) -> [Target] {
    for module in modules {
        module.path = "Sources/\(name)/\(module.name)"
        guard alwaysOptimized.contains(module.name) else { continue }
        if module.swiftSettings == nil {
            module.cSettings = [.unsafeFlags(["-O2"], .when(configuration: .debug))]
        } else {
            module.swiftSettings?.append(.unsafeFlags(["-O"], .when(configuration: .debug)))
        }
    }
    return modules
}

/// A Swift module, with every module that it imports. Tools/lint compares the list with the source.
///
/// - Parameter publicOnly: whether it may use only public API, like a module of another package.
func module(_ name: String, _ imports: String = "", publicOnly: Bool = false, exclude: [String] = []) -> Target {
    .target(
        name: name, dependencies: dependencies(imports), exclude: exclude, packageAccess: !publicOnly,
        swiftSettings: strict)
}

/// In a release build, only the code under test needs optimization.
let testSettings: [SwiftSetting] = strict + [.unsafeFlags(["-Onone"], .when(configuration: .release))]

/// A test target. List only the highest modules that it imports; their dependencies are available too.
func tests(_ name: String, _ imports: String = "", publicOnly: Bool = false, exclude: [String] = []) -> Target {
    .testTarget(
        name: name, dependencies: dependencies(imports), exclude: exclude, packageAccess: !publicOnly,
        swiftSettings: testSettings)
}

func fixtures(_ name: String, _ imports: String = "") -> Target {
    .target(name: name, dependencies: dependencies(imports), swiftSettings: strict)
}

/// A program that uses only the public API.
///
/// Don't declare a product for it: SwiftPM would prefer that product to a dependent package's own executable of the same name.
/// The implicit product of an executable target exists only in this package.
func example(_ directory: String, executable: String, _ imports: String) -> Target {
    .executableTarget(
        name: executable, dependencies: dependencies(imports), path: "Examples/\(directory)",
        exclude: ["README.md"], packageAccess: false, swiftSettings: strict)
}

func system(_ name: String, pkgConfig: String, apt: String) -> Target {
    .systemLibrary(name: name, pkgConfig: pkgConfig, providers: [.apt([apt])])
}

// A module imports only from its own layer and from the layers above it in this file.

/// Primitive types, encodings, cryptography and files.
let core = layer(
    "Core",
    [
        system("CSecp256k1", pkgConfig: "libsecp256k1", apt: "libsecp256k1-dev"),
        system("CLibCrypto", pkgConfig: "libcrypto", apt: "libssl-dev"),
        system("CSnappy", pkgConfig: "snappy", apt: "libsnappy-dev"),
        .target(name: "CKeccak"),
        .target(name: "CSpawn"),
        .target(name: "CText"),
        module("StarlingLibC"),
        module("Primitives", "CText"),
        module("SansIO", "CText HeapModule DequeModule"),
        module("JSONText"),
        module("KeyValue", "Primitives"),
        module("RLP", "Primitives"),
        module("EthCrypto", "CSecp256k1 CLibCrypto CKeccak Primitives"),
        module("Files", "Primitives CSpawn StarlingLibC"),
    ])

/// The networking stack, which needs no chain.
let p2p = layer(
    "P2P",
    [
        module("NodeRecord", "Primitives SansIO RLP EthCrypto"),
        module("RLPx", "Primitives SansIO RLP EthCrypto"),
        module("DevP2P", "CSnappy Primitives SansIO KeyValue RLP EthCrypto NodeRecord RLPx DequeModule"),
        module("Discovery", "Primitives SansIO RLP EthCrypto NodeRecord"),
        module("NodeLists", "Primitives SansIO EthCrypto NodeRecord"),
        module("Topics", "Primitives SansIO RLP EthCrypto DevP2P DequeModule"),
        module("StarlingMessaging", "Primitives SansIO RLP EthCrypto NodeRecord DevP2P DequeModule"),
        module("Sidecar", "Primitives DevP2P"),
        module("StarlingSockets", "Primitives SansIO KeyValue DevP2P"),
        module("PeerBook", "Primitives SansIO RLP EthCrypto NodeRecord DevP2P StarlingAdmission"),
        module("Reach", "Primitives SansIO RLP EthCrypto NodeRecord DevP2P Discovery PeerBook"),
        module("StarlingAdmission", "Primitives SansIO KeyValue RLP EthCrypto NodeRecord DevP2P"),
        module("Faults", "SansIO DequeModule"),
        module(
            "NodeCore",
            """
            Primitives SansIO KeyValue EthCrypto NodeRecord DevP2P Discovery NodeLists Topics PeerBook Reach \
            StarlingAdmission StarlingSockets DequeModule
            """),
        .target(name: "CResolver", linkerSettings: [.linkedLibrary("resolv")]),
        .target(name: "CRouters"),
        .target(name: "CCurl"),
        module(
            "StarlingRuntime",
            """
            Primitives SansIO KeyValue EthCrypto NodeRecord DevP2P Discovery NodeLists Sidecar Reach CResolver \
            StarlingAdmission StarlingSockets CRouters CCurl Faults NodeCore Files Logging NIOCore NIOPosix \
            StarlingLibC DequeModule
            """),
    ])

/// Blocks and states, and how they are stored and executed.
let chain = layer(
    "Chain",
    [
        .target(name: "CFields"),
        // The file is compiled into the binary.
        .target(name: "CTrustedSetup", exclude: ["README.md", "trusted-setup"]),
        module("Curves", "CFields CTrustedSetup Primitives EthCrypto"),
        module("Chain", "Primitives RLP EthCrypto Curves"),
        module("Trie", "Primitives RLP EthCrypto Chain"),
        module("Storage", "Primitives KeyValue RLP EthCrypto Chain Trie"),
        module("EVM", "Primitives RLP EthCrypto Curves Chain"),
        module("Execution", "Primitives KeyValue RLP EthCrypto Chain Trie Storage EVM"),
        module("Applications", "Primitives EthCrypto Chain Execution"),
    ])

/// Block production, validation and fork choice.
let consensus = layer(
    "Consensus",
    [
        module("ConsensusPort", "Primitives SansIO KeyValue RLP EthCrypto Chain Storage Execution DevP2P"),
        module("BlockImport", "Primitives SansIO KeyValue RLP EthCrypto Chain Trie Storage Execution ConsensusPort"),
        module(
            "Clique", "Primitives SansIO KeyValue RLP EthCrypto Chain Storage DevP2P ConsensusPort", publicOnly: true),
        module(
            "QBFT", "Primitives SansIO KeyValue RLP EthCrypto Chain Storage DevP2P ConsensusPort BlockImport",
            publicOnly: true),
        module(
            "Consensus",
            """
            Primitives SansIO JSONText KeyValue RLP EthCrypto Chain Storage Execution DevP2P ConsensusPort BlockImport \
            Clique QBFT
            """),
    ])

/// The execution client: gossip, sync and the database.
let client = layer(
    "Client",
    [
        module("EthWire", "Primitives RLP EthCrypto Chain DevP2P"),
        module("Gossip", "Primitives SansIO RLP EthCrypto Chain Execution DevP2P EthWire Topics DequeModule"),
        module(
            "Sync",
            """
            Primitives SansIO KeyValue RLP EthCrypto DevP2P Chain Trie Storage Execution ConsensusPort BlockImport \
            EthWire DequeModule
            """),
        module(
            "EthNode",
            """
            Primitives SansIO KeyValue RLP EthCrypto Chain Storage Execution NodeRecord DevP2P EthWire Topics \
            Consensus Gossip Sync NodeCore DequeModule
            """),
        system("CRocksDB", pkgConfig: "rocksdb", apt: "librocksdb-dev"),
        module("RocksStore", "CRocksDB KeyValue Files StarlingLibC"),
        module(
            "BlockFiles",
            """
            CLibCrypto CSnappy StarlingLibC Primitives KeyValue RLP EthCrypto Files Chain Trie Storage ConsensusPort \
            BlockImport
            """),
        module("StarlingSnapshots", "Primitives KeyValue RLP EthCrypto Chain Trie Storage EthWire Sync Files"),
        .target(name: "CEmbedded", exclude: ["WordLists"], cSettings: commit),
        module("StarlingAssets", "CEmbedded"),
        module(
            "Networks",
            """
            Primitives JSONText RLP EthCrypto Chain Execution NodeRecord NodeLists Files StarlingAssets
            """),
        module("NodeNIO", "Primitives NodeRecord DevP2P EthWire StarlingRuntime"),
        module(
            "StarlingPlugins",
            """
            StarlingLibC Primitives SansIO RLP EthCrypto DevP2P Sidecar NodeCore StarlingRuntime Chain Storage \
            Execution Applications Consensus EthNode NIOCore NIOPosix
            """),
        module(
            "EthService",
            """
            StarlingLibC Primitives SansIO KeyValue EthCrypto Files NodeRecord DevP2P Discovery PeerBook Faults \
            NodeCore StarlingRuntime Chain Storage Execution Consensus Gossip EthNode NIOCore
            """),
    ])

/// The JSON-RPC server and its methods, metrics and the dashboard.
let rpc = layer(
    "RPC",
    [
        module(
            "StarlingHTTP",
            """
            Primitives SansIO StarlingRuntime DequeModule Logging NIOCore NIOHTTP1 NIOPosix NIOWebSocket StarlingLibC
            """),
        module(
            "StarlingBrowserPeers", "Primitives StarlingAssets StarlingRuntime StarlingHTTP NIOCore NIOHTTP1",
            exclude: ["Browser"]),
        module(
            "StarlingJSONRPC",
            """
            StarlingLibC Primitives SansIO JSONText KeyValue EthCrypto Files NodeRecord StarlingSockets NodeCore \
            StarlingRuntime Chain Storage Execution Applications Gossip Sync EthNode StarlingHTTP NIOCore NIOPosix \
            NIOHTTP1
            """),
        module(
            "StarlingEthRPC",
            """
            Primitives SansIO KeyValue RLP EthCrypto Files NodeRecord DevP2P NodeCore StarlingRuntime Chain Trie \
            Storage EVM Execution Applications Consensus Gossip Sync EthNode StarlingPlugins EthService StarlingHTTP \
            StarlingJSONRPC Logging NIOPosix
            """),
        module(
            "StarlingTraceRPC",
            """
            Primitives SansIO RLP EthCrypto KeyValue Chain Storage EVM Execution StarlingJSONRPC StarlingEthRPC
            """),
        module(
            "StarlingEngineAPI",
            """
            Primitives SansIO KeyValue RLP EthCrypto Chain Trie Storage Execution Consensus Gossip EthNode \
            StarlingAssets StarlingPlugins EthService StarlingHTTP StarlingJSONRPC StarlingEthRPC NIOHTTP1 NIOPosix
            """),
        module(
            "StarlingDevChain",
            """
            Primitives KeyValue EthCrypto StarlingRuntime Chain Storage Execution Consensus Gossip EthNode EthService \
            StarlingJSONRPC StarlingEthRPC DequeModule
            """),
        module(
            "StarlingMonitoring",
            """
            Primitives SansIO KeyValue RLP EthCrypto Chain Storage NodeRecord DevP2P PeerBook Reach Gossip Sync \
            Discovery StarlingAdmission NodeCore EthNode Files StarlingAssets NodeNIO StarlingHTTP StarlingJSONRPC DequeModule \
            StarlingRuntime EthWire Logging NIOCore NIOHTTP1 StarlingLibC
            """, exclude: ["Dashboard/Page"]),
        module(
            "NodeRPC",
            """
            Primitives SansIO StarlingRuntime Chain Consensus StarlingPlugins EthService StarlingHTTP StarlingJSONRPC \
            StarlingEthRPC StarlingTraceRPC StarlingEngineAPI StarlingDevChain StarlingMonitoring Logging NIOCore \
            NIOHTTP1
            """),
    ])

/// Optional features.
let extensions = layer(
    "Extensions",
    [
        .target(name: "CQUIC"),
        module(
            "StarlingQUIC",
            """
            CQUIC CLibCrypto Primitives SansIO RLP EthCrypto NodeRecord DevP2P StarlingRuntime Logging NIOCore NIOPosix
            """),
        module("StarlingBencode", "CLibCrypto Primitives"),
        module(
            "StarlingTorrent",
            "Primitives SansIO KeyValue NodeRecord DevP2P StarlingSockets StarlingBencode DequeModule"),
        module(
            "StarlingDHT",
            "CLibCrypto Primitives SansIO NodeRecord DevP2P Discovery StarlingSockets StarlingBencode DequeModule"),
        module(
            "StarlingContent", "Primitives SansIO DevP2P StarlingSockets StarlingBencode StarlingTorrent StarlingDHT"),
        module(
            "StarlingBitTorrent",
            """
            Primitives KeyValue EthCrypto DevP2P StarlingBencode StarlingTorrent StarlingDHT \
            StarlingContent NodeCore Files StarlingRuntime
            """),
        system("CISAL", pkgConfig: "libisal", apt: "libisal-dev"),
        module("StarlingArchives", "CISAL CLibCrypto Primitives EthCrypto NodeRecord Files StarlingLibC"),
        module(
            "StarlingHistory",
            """
            Primitives SansIO KeyValue EthCrypto Files DevP2P StarlingSockets StarlingRuntime Chain Storage \
            ConsensusPort BlockImport BlockFiles StarlingSnapshots StarlingBencode StarlingTorrent StarlingDHT \
            StarlingBitTorrent StarlingArchives
            """),
        module("StarlingCrypto", "CSecp256k1 CLibCrypto Primitives EthCrypto Curves"),
        module(
            "StarlingServices",
            """
            Primitives SansIO StarlingRuntime Storage EthNode StarlingHTTP StarlingJSONRPC StarlingEthRPC \
            StarlingMonitoring NodeRPC CoreMetrics ServiceLifecycle Tracing
            """),
    ])

/// Nodes on virtual links, and replay of recorded nodes.
let simulation = layer(
    "Simulation",
    [
        module("Links", "SansIO Faults HeapModule"),
        module("Swarm", "Primitives SansIO EthCrypto NodeRecord DevP2P Discovery Topics PeerBook Gossip Faults Links"),
        module(
            "StarlingLab",
            """
            Primitives SansIO JSONText KeyValue RLP EthCrypto Discovery PeerBook Reach StarlingAdmission Faults \
            NodeCore Curves Chain Storage ConsensusPort Clique QBFT Consensus Gossip EthNode Networks Links \
            DequeModule
            """),
        module(
            "Simulator",
            """
            Primitives SansIO KeyValue RLP EthCrypto NodeRecord DevP2P Discovery NodeLists Topics StarlingSockets \
            PeerBook Reach Faults NodeCore Chain Trie Storage EthWire Gossip Sync EthNode Links DequeModule
            """),
        .target(name: "CGuard"),
        module(
            "Trials",
            """
            Primitives SansIO KeyValue RLP EthCrypto Chain Storage Execution DevP2P Consensus EthNode Links \
            Simulator CGuard DequeModule
            """),
        module(
            "Scenarios",
            """
            Primitives SansIO KeyValue EthCrypto Files NodeRecord DevP2P Discovery PeerBook Reach StarlingAdmission \
            Faults NodeCore Chain Storage Execution Consensus Gossip Sync EthNode StarlingAssets Networks Links \
            StarlingLab Simulator Trials
            """),
        module(
            "Recording",
            """
            StarlingLibC Primitives SansIO KeyValue RLP EthCrypto Files NodeRecord RLPx DevP2P Discovery NodeLists \
            StarlingSockets PeerBook Reach StarlingAdmission NodeCore StarlingRuntime Chain Storage Execution \
            Consensus Gossip Sync EthNode Networks StarlingBencode StarlingTorrent StarlingDHT StarlingContent
            """),
    ])

/// The `starling` command.
let cli = layer(
    "CLI",
    [
        system("CSodium", pkgConfig: "libsodium", apt: "libsodium-dev"),
        .target(name: "CAllocator"),
        .target(name: "CHostLookups"),
        module(
            "Cluster",
            """
            StarlingLibC Primitives SansIO EthCrypto Files NodeRecord Discovery PeerBook StarlingAdmission Faults \
            NodeCore StarlingRuntime Chain Storage EVM Execution Applications Consensus EthNode StarlingAssets \
            Networks EthService StarlingJSONRPC StarlingEthRPC StarlingMonitoring NodeRPC StarlingQUIC Links \
            StarlingLab
            """),
        module(
            "CommandSupport",
            """
            Primitives SansIO EthCrypto Files DevP2P Applications Consensus Sync StarlingAssets StarlingPlugins \
            StarlingJSONRPC CSodium ArgumentParser
            """),
        module(
            "NodeCommands",
            """
            Primitives SansIO KeyValue RLP EthCrypto Files NodeRecord DevP2P Discovery NodeLists Sidecar PeerBook \
            Reach StarlingAdmission Faults NodeCore StarlingRuntime Chain Storage Execution Applications ConsensusPort \
            Consensus Gossip Sync EthNode RocksStore BlockFiles StarlingSnapshots StarlingAssets Networks \
            StarlingPlugins EthService StarlingHTTP StarlingBrowserPeers StarlingJSONRPC StarlingEthRPC \
            StarlingEngineAPI StarlingDevChain StarlingMonitoring NodeRPC StarlingQUIC StarlingBitTorrent \
            StarlingArchives StarlingHistory Recording CommandSupport ArgumentParser Logging
            """),
        module(
            "ClusterCommands",
            """
            Primitives SansIO Files NodeRecord Sidecar Faults StarlingRuntime Chain Consensus StarlingPlugins \
            EthService StarlingQUIC Links StarlingLab Trials Scenarios Cluster CommandSupport NodeCommands \
            ArgumentParser
            """),
        module(
            "LabCommands",
            """
            Primitives SansIO KeyValue EthCrypto Files DevP2P PeerBook Faults NodeCore StarlingRuntime Chain Storage \
            Consensus EthNode Networks EthService Links Swarm StarlingLab Simulator Trials Scenarios Recording Cluster \
            CommandSupport NodeCommands ClusterCommands ArgumentParser Logging
            """),
        module(
            "ToolCommands",
            """
            Primitives SansIO KeyValue RLP EthCrypto Files NodeRecord DevP2P Discovery NodeLists PeerBook \
            StarlingAdmission NodeCore StarlingRuntime Chain Storage Execution Applications Consensus EthWire Sync \
            EthNode RocksStore StarlingAssets Networks NodeNIO EthService StarlingJSONRPC StarlingEngineAPI \
            StarlingMonitoring StarlingBitTorrent StarlingArchives Trials Cluster CommandSupport NodeCommands \
            ArgumentParser
            """),
        module(
            "Commands",
            """
            Files DevP2P CResolver StarlingRuntime Applications Consensus EthService StarlingJSONRPC CAllocator \
            CHostLookups Cluster CommandSupport NodeCommands ClusterCommands LabCommands ToolCommands ArgumentParser \
            Logging
            """),
        .executableTarget(name: "StarlingMain", dependencies: ["Commands"], swiftSettings: strict),
    ])

/// The modules that users import.
let products = layer(
    "Products",
    [
        module("StarlingP2PService", "StarlingP2P ServiceLifecycle"),
        module(
            "StarlingP2P",
            """
            Primitives SansIO KeyValue RLP EthCrypto NodeRecord DevP2P Discovery NodeLists StarlingMessaging Sidecar \
            PeerBook Reach StarlingAdmission NodeCore Files StarlingRuntime Logging
            """),
        module(
            "StarlingChain",
            """
            Chain Storage Execution Applications Consensus EthWire Gossip EthNode RocksStore Networks NodeNIO \
            StarlingPlugins EthService StarlingP2P
            """),
        module(
            "StarlingRPC",
            """
            StarlingHTTP StarlingBrowserPeers StarlingJSONRPC StarlingEthRPC StarlingTraceRPC StarlingEngineAPI \
            StarlingDevChain StarlingMonitoring NodeRPC StarlingChain
            """),
        module("StarlingTesting", "Faults Links StarlingLab Simulator Trials StarlingP2P"),
        module("Starling", "CommandSupport Commands StarlingP2P StarlingChain StarlingRPC StarlingTesting"),
    ])

let examples = [
    example("Calculator", executable: "starling-calculator", "StarlingP2P"),
    example("Chat", executable: "chat", "StarlingP2P ArgumentParser"),
    example("Cheques", executable: "starling-cheques", "StarlingChain ArgumentParser"),
    example("Crawler", executable: "crawler", "Starling ArgumentParser"),
    example("GroupChat", executable: "starling-group-chat", "StarlingP2P"),
    example("HotStuff", executable: "hotstuff", "Starling"),
    example("KeyValue", executable: "key-value", "Starling ArgumentParser"),
    example("Lottery", executable: "lottery", "Starling"),
    example("Membership", executable: "starling-membership", "StarlingP2P StarlingCrypto ArgumentParser"),
    example("Names", executable: "names", "Starling"),
    example("Onion", executable: "starling-onion", "StarlingP2P StarlingCrypto ArgumentParser"),
    example("OwnChain", executable: "own-chain", "Starling"),
    example("Rotation", executable: "rotation", "Starling"),
    example("SecretSum", executable: "starling-secret-sum", "StarlingP2P"),
    example("Stake", executable: "stake", "Starling"),
    example("StoreAndForward", executable: "starling-courier", "StarlingP2P ArgumentParser"),
    example("UnixSocket", executable: "starling-unix-socket", "StarlingP2P NIOCore NIOPosix"),
]

/// A program for the scripts in Tools and Tests.
func tool(_ name: String, path: String, _ imports: String, publicOnly: Bool = false) -> Target {
    .executableTarget(
        name: name, dependencies: dependencies(imports), path: path, packageAccess: !publicOnly, swiftSettings: strict)
}

/// The programs that the test tiers run.
let tools: [Target] = [
    tool("starling-bench-messaging", path: "Tools/Benchmarks/Messaging", "StarlingP2P"),
    tool(
        "starling-bench-state", path: "Tools/Benchmarks/State",
        "Primitives SansIO KeyValue RLP EthCrypto Chain Trie Storage Execution RocksStore Networks"),
    tool(
        "starling-bench-floor", path: "Tools/Benchmarks/Floor",
        "Primitives KeyValue RLP Chain Storage Execution Networks"),
    tool("starling-exchange", path: "Tests/Library/Exchange", "StarlingP2P", publicOnly: true),
]

/// The program of Tools/bench, and its baselines in C.
let benchmarks: [Target] = [
    .target(
        name: "CBench", dependencies: dependencies("CKeccak CLibCrypto CSecp256k1 CSnappy"),
        path: "Tools/Benchmarks/Sources/CBench"),
    tool("bench", path: "Tools/Benchmarks/Sources/bench", "CBench NodeRPC RocksStore StarlingQUIC"),
]

/// The directories of Tests match those of Sources.
let testDirectories: KeyValuePairs<String, [Target]> = [
    "Support": [
        fixtures("StarlingTestIO"),
        fixtures("StarlingTestKernel", "NodeCore"),
        fixtures("TestVectors", "JSONText StarlingTestIO"),
        fixtures("TestChains", "Consensus"),
        fixtures("EthereumTests", "Consensus TestVectors"),
        fixtures(
            "FuzzTargets",
            "StarlingMessaging Sidecar EthNode StarlingHTTP StarlingQUIC StarlingHistory StarlingTestIO NIOEmbedded"),
    ],
    "Core": [
        tests("EthCryptoTests", "EthCrypto TestVectors"),
        tests("FilesTests", "Files StarlingAssets TestVectors"),
        tests("KeyValueTests", "SansIO RocksStore StarlingTestIO"),
        tests("PrimitivesTests", "Primitives SansIO"),
        tests("RLPTests", "SansIO RLP TestVectors"),
    ],
    "P2P": [
        tests("AdmissionTests", "StarlingAdmission"),
        tests("DevP2PTests", "DevP2P TestVectors"),
        tests("DiscoveryTests", "Discovery TestVectors"),
        tests("FaultsTests", "Faults"),
        tests("NodeCoreTests", "NodeCore StarlingTestKernel"),
        tests("NodeListsTests", "NodeLists TestVectors"),
        tests(
            "NodeNIOTests",
            "NodeNIO StarlingPlugins EthService StarlingBrowserPeers StarlingQUIC TestVectors NIOEmbedded"),
        tests("NodeRecordTests", "NodeRecord TestVectors"),
        tests("PeerBookTests", "PeerBook TestVectors"),
        tests("RLPxTests", "RLPx TestVectors"),
        tests("ReachTests", "Reach"),
        tests("SidecarTests", "Sidecar"),
        tests("TopicsTests", "Topics"),
    ],
    "Chain": [
        tests("ApplicationsTests", "Applications"),
        tests("ChainTests", "SansIO Trie TestVectors"),
        tests("CurvesTests", "Curves CFields"),
        tests("EVMTests", "EVM"),
        tests("ExecutionTests", "EthereumTests"),
        tests("StorageTests", "SansIO Storage"),
        tests("TrieTests", "SansIO Trie TestVectors"),
    ],
    "Consensus": [
        tests("ChainImportTests", "Consensus Networks TestVectors"),
        tests("ConsensusTests", "TestChains"),
        tests("ProgramTests", "EthService StarlingPlugins Simulator TestVectors"),
        tests("VotingTests", "hotstuff rotation stake", publicOnly: true),
    ],
    "Client": [
        tests("BlockFilesTests", "BlockFiles Consensus Networks TestVectors"),
        tests("EthNodeTests", "EthNode Networks Simulator TestVectors StarlingTestKernel"),
        tests("EthWireTests", "EthWire TestVectors"),
        tests("FormatTests", "Commands TestVectors"),
        tests("FuzzReplayTests", "FuzzTargets TestVectors"),
        tests("GossipTests", "Gossip"),
        tests("NetworksTests", "Consensus Networks TestVectors"),
        tests("SigningTests", "EthService StarlingTestIO"),
        tests("SnapshotTests", "StarlingSnapshots RocksStore StarlingTestIO"),
        tests("SyncTests", "Sync TestChains"),
    ],
    "RPC": [
        tests("NodeRPCTests", "Networks NodeRPC TestChains TestVectors")
    ],
    "Extensions": [
        tests("ArchivesTests", "SansIO StarlingArchives StarlingTestIO"),
        tests("BencodeTests", "SansIO StarlingBencode"),
        tests("ContentTests", "Simulator StarlingBitTorrent StarlingTestIO"),
        tests("DHTTests", "Simulator StarlingDHT"),
        tests("HistoryTests", "StarlingHistory TestChains StarlingTestIO"),
        tests("QUICTests", "StarlingQUIC"),
        tests("StarlingCryptoTests", "StarlingCrypto"),
        tests("TorrentTests", "Simulator StarlingTorrent"),
    ],
    "Simulation": [
        tests("LinksTests", "Primitives Links"),
        tests("RecordingTests", "StarlingMain TestChains StarlingTestIO"),
        tests("ScenarioTests", "Scenarios TestChains TestVectors"),
        tests("SwarmTests", "Swarm"),
        tests("TrialsTests", "Trials"),
    ],
    "CLI": [
        tests("ClusterTests", "StarlingMain TestVectors")
    ],
    "Products": [
        tests(
            "ExamplesTests",
            """
            starling-calculator starling-secret-sum crawler key-value lottery StarlingServices StarlingP2PService \
            starling-unix-socket StarlingBitTorrent CoreMetrics MetricsTestKit InMemoryTracing StarlingTestIO
            """,
            publicOnly: true
        ),
        tests("NamesTests", "names TestVectors", publicOnly: true),
        tests("OwnChainTests", "own-chain", publicOnly: true),
        tests("P2PTests", "StarlingTesting Logging StarlingTestIO"),
        tests(
            "TechniquesTests",
            """
            starling-cheques starling-membership starling-onion starling-courier \
            StarlingTesting TestVectors
            """,
            publicOnly: true
        ),
    ],
]

let allTests = testDirectories.flatMap { directory, targets in
    for target in targets { target.path = "Tests/\(directory)/\(target.name)" }
    return targets
}

let modules = [core, p2p, chain, consensus, client, rpc, extensions, simulation, cli, products].flatMap { $0 }
let developmentTargets: [Target] = examples + tools + benchmarks + allTests

/// A library product that lists every Swift module that it needs. SwiftPM 6.3 applies a user's module alias to only some
/// of a product's indirect dependencies.
@MainActor
func library(_ name: String) -> Product {
    var names = [name]
    var next = 0
    while next < names.count {
        for case .targetItem(let dependency, _) in modules.first(where: { $0.name == names[next] })?.dependencies ?? []
        {
            let isSwift = modules.contains { $0.name == dependency && $0.swiftSettings != nil }
            if isSwift, !names.contains(dependency) { names.append(dependency) }
        }
        next += 1
    }
    return .library(name: name, targets: names)
}

let package = Package(
    name: "starling",
    platforms: [.macOS(.v15)],
    products: [
        // docs/reference/library.md describes these ten.
        library("StarlingP2P"),
        library("StarlingChain"),
        library("StarlingRPC"),
        library("StarlingTesting"),
        library("Starling"),
        library("StarlingServices"),
        library("StarlingP2PService"),
        library("StarlingCrypto"),
        library("StarlingQUIC"),
        library("StarlingBitTorrent"),
        // For Tools/Conformance: the EVM with what it needs, and the public tests.
        .library(name: "EthereumTests", targets: ["EthereumTests"]),
        .executable(name: "starling", targets: ["StarlingMain"]),
    ] + (isFuzzing ? [.library(name: "FuzzTargets", targets: ["FuzzTargets"])] : []),
    // Version ranges, so that other packages can share these dependencies. Tools/versions pins them for this checkout.
    dependencies: [
        .package(url: "https://github.com/apple/swift-nio", from: "2.101.2"),
        .package(url: "https://github.com/apple/swift-log", from: "1.16.2"),
        .package(url: "https://github.com/apple/swift-collections", from: "1.6.0"),
        .package(url: "https://github.com/apple/swift-argument-parser", from: "1.8.2"),
        // For StarlingServices and StarlingP2PService.
        .package(url: "https://github.com/apple/swift-metrics", from: "2.13.0"),
        .package(url: "https://github.com/apple/swift-distributed-tracing", from: "1.7.3"),
        .package(url: "https://github.com/swift-server/swift-service-lifecycle", from: "2.13.0"),
    ],
    targets: modules + developmentTargets
)

/// The modules of this package that a target names.
func directDependencies(of target: Target) -> [String] {
    target.dependencies.compactMap { if case .targetItem(let name, _) = $0 { name } else { nil } }
}

// SwiftPM recompiles a target only if a direct dependency has changed. Tests and examples also use indirect ones, so after a change
// of a type's layout, an incremental build would link stale code.
let targetsByName = Dictionary(uniqueKeysWithValues: package.targets.map { ($0.name, $0) })
for target in developmentTargets {
    var pending = directDependencies(of: target)
    var known = Set(pending)
    while let next = pending.popLast().flatMap({ targetsByName[$0] }) {
        let indirect = directDependencies(of: next).filter { known.insert($0).inserted }
        target.dependencies += indirect.map { .target(name: $0) }
        pending += indirect
    }
}

// SwiftPM links all test targets into one executable, and builds either one product or all of them. Tools/test sets, for example,
// STARLING_TESTS=GossipTests,lottery to compile only these tests and programs, and the fixtures and programs that they import.
// The name `programs` selects all examples and tools.
if let only = Context.environment["STARLING_TESTS"]?.split(separator: ",").map(String.init) {
    let selected = only.flatMap { $0 == "programs" ? examples + tools : targetsByName[$0].map { [$0] } ?? [] }
    let exported = package.products.flatMap { ($0 as? Product.Library)?.targets ?? [] }.compactMap { targetsByName[$0] }
    let needed = (selected + exported).flatMap { [$0.name] + directDependencies(of: $0) }
    let unused = Set(developmentTargets.map(\.name)).subtracting(needed)
    package.targets.removeAll { unused.contains($0.name) }
}
