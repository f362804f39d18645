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

/// A Swift module is `Starling` plus its directory's name, so that it can't collide with a user's. This file names modules by directory.
/// C modules, programs and the umbrella module have no prefix.
func moduleName(_ directory: String) -> String {
    let isC = directory.first == "C" && directory.dropFirst().first?.isUppercase == true
    return isC || directory == "Starling" || directory.first?.isLowercase == true ? directory : "Starling" + directory
}

/// - Parameter names: module names, separated by spaces.
func dependencies(_ names: String) -> [Target.Dependency] {
    names.split(separator: " ").map(String.init).map { name in
        packages[name].map { .product(name: name, package: $0) } ?? .target(name: moduleName(name))
    }
}

/// A layer is a directory in Sources.
func layer(_ name: String, _ modules: [Target]) -> [Target] {
    for module in modules {
        module.path = "Sources/\(name)/\(module.name)"
        let isOptimized = alwaysOptimized.contains(module.name)
        module.name = moduleName(module.name)
        guard isOptimized else { continue }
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

/// In a release build, only the code under test needs optimization. Tools/swiftpm explains the second option.
let testSettings: [SwiftSetting] =
    strict + [.unsafeFlags(["-Onone", "-no-emit-module-separately-wmo"], .when(configuration: .release))]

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
        module("LibC"),
        module("Primitives", "CText"),
        module("SansIO", "CText DequeModule HeapModule"),
        module("JSONText"),
        module("KeyValue", "Primitives"),
        module("RLP", "Primitives"),
        module("EthCrypto", "CSecp256k1 CLibCrypto CKeccak Primitives"),
        module("Files", "CSpawn LibC Primitives"),
        .target(name: "CEmbedded", exclude: ["WordLists"], cSettings: commit),
        module("Assets", "CEmbedded"),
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
        module("Messaging", "Primitives SansIO RLP EthCrypto NodeRecord DevP2P DequeModule"),
        module("CapabilityPlugins", "Primitives DevP2P"),
        module("PeerBook", "Primitives SansIO RLP EthCrypto NodeRecord DevP2P Admission"),
        module("NAT", "Primitives SansIO RLP EthCrypto NodeRecord DevP2P Discovery PeerBook"),
        module("Admission", "Primitives SansIO KeyValue RLP EthCrypto NodeRecord DevP2P"),
        module("Faults", "SansIO DequeModule"),
        module(
            "NodeCore",
            """
            Primitives SansIO KeyValue EthCrypto NodeRecord DevP2P Discovery NodeLists Topics PeerBook NAT Admission \
            DequeModule
            """),
        .target(name: "CResolver", linkerSettings: [.linkedLibrary("resolv")]),
        .target(name: "CRouters"),
        .target(name: "CCurl"),
        module(
            "Runtime",
            """
            LibC Primitives SansIO KeyValue EthCrypto Files NodeRecord DevP2P Discovery NodeLists CapabilityPlugins \
            NAT Admission Faults NodeCore CResolver CRouters CCurl DequeModule Logging NIOCore NIOPosix
            """),
    ])

/// Blocks and states, and how they are stored and executed.
let chain = layer(
    "Chain",
    [
        .target(name: "CFields"),
        // The file is compiled into the binary.
        .target(name: "CTrustedSetup", exclude: ["README.md", "trusted-setup"]),
        module("Curves", "Primitives EthCrypto CFields CTrustedSetup"),
        module("Blocks", "Primitives RLP EthCrypto Curves"),
        module("Trie", "Primitives RLP EthCrypto Blocks"),
        module("Storage", "Primitives KeyValue RLP EthCrypto Blocks Trie"),
        module("EVM", "Primitives RLP EthCrypto Curves Blocks"),
        module("Execution", "Primitives KeyValue RLP EthCrypto Blocks Trie Storage EVM"),
        module("Applications", "Primitives EthCrypto Blocks Execution"),
        system("CRocksDB", pkgConfig: "rocksdb", apt: "librocksdb-dev"),
        module("RocksStore", "LibC KeyValue Files CRocksDB"),
        module("Genesis", "Primitives JSONText RLP EthCrypto Files Assets NodeRecord NodeLists Blocks Execution"),
    ])

/// Block production, validation and fork choice.
let consensus = layer(
    "Consensus",
    [
        module("ConsensusAPI", "Primitives SansIO KeyValue RLP EthCrypto DevP2P Blocks Storage Execution"),
        module("BlockImport", "Primitives SansIO KeyValue RLP EthCrypto Blocks Trie Storage Execution ConsensusAPI"),
        module(
            "Clique", "Primitives SansIO KeyValue RLP EthCrypto DevP2P Blocks Storage ConsensusAPI", publicOnly: true),
        module(
            "QBFT", "Primitives SansIO KeyValue RLP EthCrypto DevP2P Blocks Storage ConsensusAPI BlockImport",
            publicOnly: true),
        module(
            "Engines",
            """
            Primitives SansIO JSONText KeyValue RLP EthCrypto DevP2P Blocks Storage Execution ConsensusAPI \
            BlockImport Clique QBFT
            """),
    ])

/// The execution client: gossip, sync and the database.
let client = layer(
    "Client",
    [
        module("EthWire", "Primitives RLP EthCrypto DevP2P Blocks"),
        module("Gossip", "Primitives SansIO RLP EthCrypto DevP2P Topics Blocks Execution EthWire DequeModule"),
        module(
            "Sync",
            """
            Primitives SansIO KeyValue RLP EthCrypto DevP2P Blocks Trie Storage Execution ConsensusAPI BlockImport \
            EthWire DequeModule
            """),
        module(
            "EthNode",
            """
            Primitives SansIO KeyValue RLP EthCrypto NodeRecord DevP2P Topics NodeCore Blocks Storage Execution \
            Engines EthWire Gossip Sync DequeModule
            """),
        module(
            "Plugins",
            """
            LibC Primitives SansIO RLP EthCrypto CapabilityPlugins NodeCore Runtime Blocks Storage Execution \
            Applications Engines EthNode NIOCore NIOPosix
            """),
        module(
            "EthRuntime",
            """
            LibC Primitives SansIO KeyValue EthCrypto Files NodeRecord DevP2P Discovery PeerBook Faults NodeCore \
            Runtime Blocks Storage Execution EthWire Gossip EthNode NIOCore
            """),
    ])

/// The JSON-RPC server and its methods, metrics and the dashboard.
let rpc = layer(
    "RPC",
    [
        module("HTTP", "LibC Primitives SansIO Runtime DequeModule Logging NIOCore NIOHTTP1 NIOPosix NIOWebSocket"),
        module(
            "JSONRPC",
            """
            LibC Primitives SansIO JSONText KeyValue EthCrypto Files NodeRecord DevP2P NodeCore Runtime Blocks \
            Storage Execution Applications Gossip Sync EthNode HTTP NIOCore NIOHTTP1 NIOPosix
            """),
        module(
            "EthRPC",
            """
            Primitives SansIO KeyValue RLP EthCrypto Files NodeRecord NodeCore Runtime Blocks Trie Storage \
            EVM Execution Applications Engines Gossip Sync EthNode Plugins EthRuntime HTTP JSONRPC Logging NIOPosix
            """),
        module("TraceRPC", "Primitives SansIO KeyValue RLP EthCrypto Blocks Storage EVM Execution JSONRPC EthRPC"),
        module(
            "EngineAPI",
            """
            Primitives SansIO KeyValue RLP EthCrypto Assets Blocks Trie Storage Execution Engines Gossip EthNode \
            Plugins EthRuntime HTTP JSONRPC EthRPC NIOHTTP1 NIOPosix
            """),
        module(
            "DevChain",
            """
            LibC Primitives KeyValue EthCrypto Runtime Blocks Storage Execution Engines Gossip EthNode EthRuntime JSONRPC \
            EthRPC DequeModule
            """),
        module(
            "Monitoring",
            """
            LibC Primitives SansIO KeyValue RLP EthCrypto Files Assets NodeRecord DevP2P Discovery PeerBook NAT \
            Admission NodeCore Runtime Blocks Storage EthWire Gossip Sync EthNode HTTP JSONRPC \
            DequeModule Logging NIOCore NIOHTTP1
            """, exclude: ["Dashboard/Page"]),
        module(
            "NodeRPC",
            """
            Primitives SansIO Runtime Blocks Engines Plugins HTTP JSONRPC EthRPC TraceRPC EngineAPI \
            DevChain Monitoring Logging NIOCore NIOHTTP1
            """),
    ])

/// Optional features.
let extensions = layer(
    "Extensions",
    [
        module("BrowserPeers", "Primitives Assets Runtime HTTP NIOCore NIOHTTP1", exclude: ["Browser"]),
        .target(name: "CQUIC"),
        module(
            "QUIC",
            "CLibCrypto Primitives SansIO RLP EthCrypto NodeRecord DevP2P Runtime CQUIC Logging NIOCore NIOPosix"),
        module("Bencode", "CLibCrypto Primitives"),
        module("Torrent", "Primitives SansIO KeyValue NodeRecord DevP2P Bencode DequeModule"),
        module("DHT", "CLibCrypto Primitives SansIO NodeRecord DevP2P Discovery Bencode DequeModule"),
        module("BitTorrent", "Primitives SansIO KeyValue EthCrypto Files DevP2P NodeCore Runtime Bencode Torrent DHT"),
        system("CISAL", pkgConfig: "libisal", apt: "libisal-dev"),
        module(
            "Archives",
            """
            CLibCrypto CSnappy LibC Primitives KeyValue RLP EthCrypto Files NodeRecord Blocks Trie Storage \
            ConsensusAPI BlockImport EthWire Sync CISAL
            """),
        module(
            "History",
            """
            Primitives SansIO KeyValue EthCrypto Files DevP2P Runtime Blocks Storage ConsensusAPI BlockImport \
            Bencode Torrent DHT BitTorrent Archives
            """),
        module("Crypto", "CSecp256k1 CLibCrypto Primitives EthCrypto Curves"),
        module(
            "Services",
            """
            Primitives SansIO Runtime Storage EthNode HTTP JSONRPC EthRPC Monitoring NodeRPC CoreMetrics \
            ServiceLifecycle Tracing
            """),
        module(
            "Recording",
            """
            LibC Primitives SansIO KeyValue RLP EthCrypto Files NodeRecord RLPx DevP2P Discovery NodeLists PeerBook \
            NAT Admission NodeCore Runtime Blocks Storage Execution Genesis Engines Gossip EthNode Bencode \
            Torrent DHT BitTorrent
            """),
    ])

/// Nodes on virtual links, and replay of recorded nodes.
let lab = layer(
    "Lab",
    [
        module("VirtualNetwork", "SansIO Faults HeapModule"),
        module(
            "Models",
            "Primitives SansIO EthCrypto NodeRecord DevP2P Discovery Topics PeerBook Faults Gossip VirtualNetwork"),
        module(
            "Lab",
            """
            Primitives SansIO JSONText KeyValue RLP EthCrypto Discovery PeerBook NAT Admission Faults NodeCore \
            Curves Blocks Storage Genesis ConsensusAPI Clique QBFT Engines Gossip EthNode VirtualNetwork DequeModule
            """),
        module(
            "Simulator",
            """
            Primitives SansIO KeyValue RLP EthCrypto NodeRecord DevP2P Discovery NodeLists Topics PeerBook NAT \
            Faults NodeCore Blocks Trie Storage EthWire Gossip Sync EthNode VirtualNetwork DequeModule
            """),
        .target(name: "CGuard"),
        module(
            "Fuzzer",
            """
            Primitives SansIO KeyValue RLP EthCrypto DevP2P Blocks Storage Execution Engines EthNode VirtualNetwork \
            Simulator CGuard DequeModule
            """),
        module(
            "Scenarios",
            """
            Primitives SansIO KeyValue EthCrypto Files Assets NodeRecord DevP2P Discovery PeerBook NAT Admission \
            Faults NodeCore Blocks Storage Execution Genesis Engines Gossip Sync EthNode VirtualNetwork Lab \
            Simulator Fuzzer
            """),
        module(
            "Cluster",
            """
            LibC Primitives SansIO EthCrypto Files Assets NodeRecord Discovery PeerBook Admission Faults NodeCore \
            Runtime Blocks Storage EVM Execution Applications Genesis Engines EthNode EthRuntime JSONRPC EthRPC \
            Monitoring NodeRPC QUIC VirtualNetwork Lab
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
            "CommandSupport",
            """
            Primitives SansIO EthCrypto Files Assets DevP2P Applications Engines Sync Plugins JSONRPC CSodium \
            ArgumentParser
            """),
        module(
            "NodeCommands",
            """
            Primitives SansIO KeyValue RLP EthCrypto Files Assets NodeRecord DevP2P Discovery NodeLists \
            CapabilityPlugins PeerBook NAT Admission NodeCore Runtime Blocks Storage Execution Applications \
            RocksStore Genesis ConsensusAPI Engines Gossip Sync EthNode Plugins EthRuntime HTTP JSONRPC EthRPC \
            EngineAPI DevChain Monitoring NodeRPC BrowserPeers QUIC BitTorrent Archives History Recording \
            CommandSupport ArgumentParser Logging
            """),
        module(
            "LabCommands",
            """
            Primitives SansIO KeyValue EthCrypto Files NodeRecord DevP2P CapabilityPlugins Faults NodeCore \
            Runtime Blocks Storage Genesis Engines EthNode Plugins EthRuntime QUIC Recording VirtualNetwork Models \
            Lab Simulator Fuzzer Scenarios Cluster CommandSupport NodeCommands ArgumentParser Logging
            """),
        module(
            "ToolCommands",
            """
            Primitives SansIO RLP EthCrypto Files Assets NodeRecord DevP2P Discovery NodeLists PeerBook \
            Admission NodeCore Runtime Blocks Storage Execution Applications RocksStore Genesis Engines EthWire Sync \
            EthNode EthRuntime JSONRPC EngineAPI Monitoring BitTorrent Archives Cluster CommandSupport \
            NodeCommands ArgumentParser
            """),
        module(
            "Commands",
            """
            Files DevP2P CResolver Runtime Applications Engines JSONRPC Cluster CAllocator CHostLookups \
            CommandSupport NodeCommands LabCommands ToolCommands ArgumentParser Logging
            """),
        .executableTarget(name: "Main", dependencies: dependencies("Commands"), swiftSettings: strict),
    ])

/// The modules that users import.
let products = layer(
    "Products",
    [
        module("P2PService", "P2P ServiceLifecycle"),
        module(
            "P2P",
            """
            Primitives SansIO KeyValue RLP EthCrypto Files NodeRecord DevP2P Discovery NodeLists Messaging \
            CapabilityPlugins PeerBook NAT Admission NodeCore Runtime Logging
            """),
        module(
            "Chain",
            """
            Blocks Storage Execution Applications RocksStore Genesis Engines EthWire Gossip EthNode Plugins \
            EthRuntime P2P
            """),
        module("RPC", "HTTP JSONRPC EthRPC TraceRPC EngineAPI DevChain Monitoring NodeRPC BrowserPeers Chain"),
        module("Testing", "Faults VirtualNetwork Lab Simulator Fuzzer P2P"),
        module("Starling", "CommandSupport Commands P2P Chain RPC Testing"),
    ])

let examples = [
    example("Calculator", executable: "starling-calculator", "P2P"),
    example("Chat", executable: "chat", "P2P ArgumentParser"),
    example("Cheques", executable: "starling-cheques", "Chain ArgumentParser"),
    example("Crawler", executable: "crawler", "Starling ArgumentParser"),
    example("GroupChat", executable: "starling-group-chat", "P2P"),
    example("HotStuff", executable: "hotstuff", "Starling"),
    example("KeyValue", executable: "key-value", "Starling ArgumentParser"),
    example("Lottery", executable: "lottery", "Starling"),
    example("Membership", executable: "starling-membership", "P2P Crypto ArgumentParser"),
    example("Names", executable: "names", "Starling"),
    example("Onion", executable: "starling-onion", "P2P Crypto ArgumentParser"),
    example("OwnChain", executable: "own-chain", "Starling"),
    example("Rotation", executable: "rotation", "Starling"),
    example("SecretSum", executable: "starling-secret-sum", "P2P"),
    example("Stake", executable: "stake", "Starling"),
    example("StoreAndForward", executable: "starling-courier", "P2P ArgumentParser"),
    example("UnixSocket", executable: "starling-unix-socket", "P2P NIOCore NIOPosix"),
]

/// A program for the scripts in Tools and Tests.
func tool(_ name: String, path: String, _ imports: String, publicOnly: Bool = false) -> Target {
    .executableTarget(
        name: name, dependencies: dependencies(imports), path: path, packageAccess: !publicOnly, swiftSettings: strict)
}

/// The programs that the test tiers run.
let tools: [Target] = [
    tool("starling-bench-messaging", path: "Tools/Benchmarks/Messaging", "P2P"),
    tool(
        "starling-bench-state", path: "Tools/Benchmarks/State",
        "Primitives SansIO KeyValue RLP EthCrypto Blocks Trie Storage Execution RocksStore Genesis"),
    tool(
        "starling-bench-floor", path: "Tools/Benchmarks/Floor",
        "Primitives KeyValue RLP Blocks Storage Execution Genesis"),
    tool("starling-exchange", path: "Tests/Library/Exchange", "P2P", publicOnly: true),
]

/// The program of Tools/bench, and its baselines in C.
let benchmarks: [Target] = [
    .target(
        name: "CBench", dependencies: dependencies("CKeccak CLibCrypto CSecp256k1 CSnappy"),
        path: "Tools/Benchmarks/Sources/CBench"),
    tool("bench", path: "Tools/Benchmarks/Sources/bench", "CBench NodeRPC RocksStore QUIC TestTries TestChains"),
]

/// The directories of Tests match those of Sources.
let testDirectories: KeyValuePairs<String, [Target]> = [
    "Support": [
        fixtures("TestIO"),
        fixtures("TestKernel", "NodeCore"),
        fixtures("TestVectors", "JSONText TestIO"),
        fixtures("TestTries", "Trie"),
        fixtures("TestChains", "Engines"),
        fixtures("EthereumTests", "Engines TestVectors"),
        fixtures(
            "FuzzTargets",
            "Messaging CapabilityPlugins EthNode HTTP QUIC History TestIO TestTries TestChains NIOEmbedded"),
    ],
    "Core": [
        tests("EthCryptoTests", "EthCrypto TestVectors"),
        tests("FilesTests", "Files Assets TestVectors"),
        tests("KeyValueTests", "SansIO RocksStore TestIO"),
        tests("PrimitivesTests", "Primitives SansIO"),
        tests("RLPTests", "SansIO RLP TestVectors"),
    ],
    "P2P": [
        tests("AdmissionTests", "Admission"),
        tests("CapabilityPluginsTests", "CapabilityPlugins"),
        tests("DevP2PTests", "DevP2P TestVectors"),
        tests("DiscoveryTests", "Discovery TestVectors"),
        tests("FaultsTests", "Faults"),
        tests("NATTests", "NAT"),
        tests("NodeCoreTests", "NodeCore TestKernel"),
        tests("NodeListsTests", "NodeLists TestVectors"),
        tests("NodeRecordTests", "NodeRecord TestVectors"),
        tests("PeerBookTests", "PeerBook TestVectors"),
        tests("RLPxTests", "RLPx TestVectors"),
        tests(
            "RuntimeTests",
            "EthRuntime Plugins BrowserPeers QUIC TestVectors NIOEmbedded"),
        tests("TopicsTests", "Topics"),
    ],
    "Chain": [
        tests("ApplicationsTests", "Applications"),
        tests("BlocksTests", "SansIO Trie TestVectors"),
        tests("CurvesTests", "Curves CFields"),
        tests("EVMTests", "EVM"),
        tests("ExecutionTests", "EthereumTests"),
        tests("GenesisTests", "Genesis TestChains TestVectors"),
        tests("StorageTests", "SansIO Storage TestTries"),
        tests("TrieTests", "SansIO TestTries TestVectors"),
    ],
    "Consensus": [
        tests("ChainImportTests", "Engines Genesis TestVectors"),
        tests("ConsensusTests", "TestChains"),
        tests("ProgramTests", "EthRuntime Plugins Simulator TestVectors"),
        tests("VotingTests", "hotstuff rotation stake", publicOnly: true),
    ],
    "Client": [
        tests("EthNodeTests", "EthNode Genesis Simulator TestVectors TestKernel"),
        tests("EthWireTests", "EthWire TestVectors"),
        tests("FormatTests", "Commands TestVectors"),
        tests("FuzzReplayTests", "FuzzTargets TestVectors"),
        tests("GossipTests", "Gossip"),
        tests("SigningTests", "EthRuntime TestIO"),
        tests("SyncTests", "Sync TestTries TestChains"),
    ],
    "RPC": [
        tests("NodeRPCTests", "Genesis NodeRPC TestTries TestChains TestVectors")
    ],
    "Extensions": [
        tests("ArchivesTests", "SansIO Archives TestIO"),
        tests("BencodeTests", "SansIO Bencode"),
        tests("BitTorrentTests", "Simulator BitTorrent TestIO"),
        tests("BlockFilesTests", "Archives Engines Genesis TestVectors"),
        tests("CryptoTests", "Crypto"),
        tests("DHTTests", "Simulator DHT"),
        tests("HistoryTests", "History TestChains TestIO"),
        tests("QUICTests", "QUIC"),
        tests("RecordingTests", "Main TestChains TestIO"),
        tests("SnapshotTests", "Archives RocksStore TestIO"),
        tests("TorrentTests", "Simulator Torrent"),
    ],
    "Lab": [
        tests("FuzzerTests", "Fuzzer"),
        tests("ModelsTests", "Models"),
        tests("ScenarioTests", "Scenarios TestChains TestVectors"),
        tests("VirtualNetworkTests", "Primitives VirtualNetwork"),
    ],
    "CLI": [
        tests("ClusterTests", "Main TestVectors")
    ],
    "Products": [
        tests(
            "ExamplesTests",
            """
            starling-calculator starling-secret-sum crawler key-value lottery Services P2PService \
            starling-unix-socket BitTorrent CoreMetrics MetricsTestKit InMemoryTracing TestIO
            """,
            publicOnly: true
        ),
        tests("NamesTests", "names TestVectors", publicOnly: true),
        tests("OwnChainTests", "own-chain", publicOnly: true),
        tests("P2PTests", "Testing Faults Logging TestIO"),
        tests(
            "TechniquesTests",
            """
            starling-cheques starling-membership starling-onion starling-courier \
            Testing TestVectors
            """,
            publicOnly: true
        ),
    ],
]

let allTests = testDirectories.flatMap { directory, targets in
    for target in targets {
        target.path = "Tests/\(directory)/\(target.name)"
        if target.type != .test { target.name = moduleName(target.name) }
    }
    return targets
}

let modules = [core, p2p, chain, consensus, client, rpc, extensions, lab, cli, products].flatMap { $0 }
let developmentTargets: [Target] = examples + tools + benchmarks + allTests

func library(_ name: String) -> Product { .library(name: name, targets: [name]) }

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
        .library(name: "EthereumTests", targets: ["StarlingEthereumTests"]),
        .executable(name: "starling", targets: ["StarlingMain"]),
    ] + (isFuzzing ? [.library(name: "FuzzTargets", targets: ["StarlingFuzzTargets"])] : []),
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
