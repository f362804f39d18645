// swift-tools-version: 6.2
import PackageDescription

/// Tools/Fuzz sets this, to build with libFuzzer's coverage and AddressSanitizer.
let isFuzzing = Context.environment["FUZZ"] != nil

/// Whether another package depends on this one by URL. SwiftPM then allows no unsafe flags, and suppresses warnings.
let isDependency = Context.packageDirectory.contains("/checkouts/")

/// STARLING_PLAIN=1 restores SwiftPM's defaults for use with a debugger: debug information, and no optimization in debug builds.
let hasCustomFlags = !isDependency && !isFuzzing && Context.environment["STARLING_PLAIN"] == nil

/// Tools/test sets this. Whole-module compilation takes less CPU time in a clean debug build, but isn't incremental.
let compilesWholeModules = Context.environment["STARLING_WHOLE_MODULES"] != nil

let wholeModuleFlags = ["-whole-module-optimization", "-num-threads", "2", "-disable-batch-mode"]

/// The compiler's checks of its own intermediate code, which don't change the output. Debug builds still run them.
let skipVerifiers = ["-disable-llvm-verify", "-sil-verify-none", "-disable-sil-ownership-verifier"]

/// With one object file per module, its shared helper functions are compiled only once. Hashing that file's code to skip
/// an unchanged one would rarely pay off.
let singleObjectFile = ["-enable-single-module-llvm-emission", "-disable-incremental-llvm-codegen"]

/// Tools/swift-frontend passes the same flags to dependencies.
let releaseFlags = (skipVerifiers + singleObjectFile).flatMap { ["-Xfrontend", $0] }

/// Flags that shorten the build.
let fastBuild: [SwiftSetting] =
    hasCustomFlags
    ? [.unsafeFlags(["-Xfrontend", "-gnone"]), .unsafeFlags(releaseFlags, .when(configuration: .release))]
        + (compilesWholeModules ? [.unsafeFlags(wholeModuleFlags, .when(configuration: .debug))] : []) : []

/// The settings of every Swift target, in one place.
let strict: [SwiftSetting] =
    [
        .swiftLanguageMode(.v6),
        .enableUpcomingFeature("ExistentialAny"),
        .enableUpcomingFeature("MemberImportVisibility"),
        .enableUpcomingFeature("InternalImportsByDefault"),
    ] + (isDependency ? [] : [.treatAllWarnings(as: .error)]) + fastBuild
    + (isFuzzing ? [.unsafeFlags(["-sanitize=fuzzer,address"])] : [])

/// Debug builds are optimized too, which makes the tests eight times faster.
let optimized: [SwiftSetting] = hasCustomFlags ? [.unsafeFlags(["-O"], .when(configuration: .debug))] : []

/// Layers with tight inner loops, such as field arithmetic and the EVM.
let computeLayers: Set = ["Ground", "Chain"]

/// Swift's loop optimizations for invariant code, bounds checks and reference counts.
let loopPassFlags = ["-sil-disable-pass=loop-invariant-code-motion,bcopts", "-enable-loop-arc=false"]

/// Disables those passes outside `computeLayers`, where they take about 8% of the compile time for almost no gain.
let skipLoopPasses: [SwiftSetting] = hasCustomFlags ? [.unsafeFlags(loopPassFlags.flatMap { ["-Xllvm", $0] })] : []

/// Modules that do little of a running program's work. They compile three times faster without optimization.
let coldModules: Set = [
    "NodeLists", "Networks", "StarlingMonitoring", "StarlingDevChain", "Trials", "Scenarios", "Cluster", "Commands",
    "StarlingBitTorrent", "StarlingArchives", "StarlingHistory",
]

/// With one compiler job per module, its declarations are compiled only once.
let coldFlags = ["-Onone", "-no-emit-module-separately-wmo"]

let unoptimized: [SwiftSetting] = hasCustomFlags ? [.unsafeFlags(coldFlags, .when(configuration: .release))] : []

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
        if name != "Program" { module.swiftSettings?.append(contentsOf: optimized) }
        if !computeLayers.contains(name) { module.swiftSettings?.append(contentsOf: skipLoopPasses) }
        if coldModules.contains(module.name) { module.swiftSettings?.append(contentsOf: unoptimized) }
    }
    return modules
}

/// A Swift module, with every module that it imports. `TidyTests` compares the list with the source.
///
/// - Parameter publicOnly: whether it may use only public API, like a module of another package.
func module(_ name: String, _ imports: String = "", publicOnly: Bool = false) -> Target {
    .target(name: name, dependencies: dependencies(imports), packageAccess: !publicOnly, swiftSettings: strict)
}

/// A test target. List only the highest modules that it imports; their dependencies are available too.
func tests(_ name: String, _ imports: String = "", publicOnly: Bool = false, exclude: [String] = []) -> Target {
    .testTarget(
        name: name, dependencies: dependencies(imports), exclude: exclude, packageAccess: !publicOnly,
        swiftSettings: strict)
}

func fixtures(_ name: String, _ imports: String = "") -> Target {
    .target(name: name, dependencies: dependencies(imports), path: "Tests/\(name)", swiftSettings: strict)
}

/// A program that uses only the public API. The prefix keeps its name free for users' own targets.
func example(_ directory: String, _ imports: String) -> Target {
    .executableTarget(
        name: "StarlingExample\(directory)", dependencies: dependencies(imports), path: "Examples/\(directory)",
        exclude: ["README.md"], packageAccess: false, swiftSettings: strict)
}

func system(_ name: String, pkgConfig: String, apt: String) -> Target {
    .systemLibrary(name: name, pkgConfig: pkgConfig, providers: [.apt([apt])])
}

// A module imports only from its own layer and from the layers above it in this file.

/// Primitive types, encodings and cryptography.
let ground = layer(
    "Ground",
    [
        system("CSecp256k1", pkgConfig: "libsecp256k1", apt: "libsecp256k1-dev"),
        system("CLibCrypto", pkgConfig: "libcrypto", apt: "libssl-dev"),
        .target(name: "CKeccak"),
        .target(name: "CFields"),
        module("Primitives"),
        module("SansIO", "HeapModule DequeModule"),
        module("JSONText"),
        module("KeyValue", "Primitives"),
        module("RLP", "Primitives"),
        module("EthCrypto", "CSecp256k1 CLibCrypto CKeccak Primitives"),
        // The file is compiled into the binary.
        .target(name: "CTrustedSetup", exclude: ["README.md", "trusted-setup"]),
        module("Curves", "CFields CTrustedSetup Primitives EthCrypto"),
    ])

/// Blocks and states, and how they are stored and executed.
let chain = layer(
    "Chain",
    [
        module("Chain", "Primitives RLP EthCrypto Curves"),
        module("Trie", "Primitives RLP EthCrypto Chain"),
        module("Storage", "Primitives KeyValue RLP EthCrypto Chain Trie"),
        module("EVM", "Primitives RLP EthCrypto Curves Chain"),
        module("Execution", "Primitives KeyValue RLP EthCrypto Chain Trie Storage EVM"),
        module("Applications", "Primitives EthCrypto Chain Execution"),
    ])

/// Wire protocols.
let wire = layer(
    "Wire",
    [
        system("CSnappy", pkgConfig: "snappy", apt: "libsnappy-dev"),
        module("NodeRecord", "Primitives SansIO RLP EthCrypto"),
        module("RLPx", "Primitives SansIO RLP EthCrypto"),
        module("DevP2P", "CSnappy Primitives SansIO KeyValue RLP EthCrypto NodeRecord RLPx DequeModule"),
        module("EthWire", "Primitives RLP EthCrypto Chain DevP2P"),
        module("Discovery", "Primitives SansIO RLP EthCrypto NodeRecord"),
        module("NodeLists", "Primitives SansIO EthCrypto NodeRecord"),
        module("Topics", "Primitives SansIO RLP EthCrypto DevP2P DequeModule"),
        module("StarlingMessaging", "Primitives SansIO RLP DevP2P DequeModule"),
        module("Sidecar", "Primitives DevP2P"),
        module("StarlingSockets", "Primitives SansIO KeyValue DevP2P"),
        module("StarlingBencode", "CLibCrypto Primitives"),
        module(
            "StarlingTorrent",
            "Primitives SansIO KeyValue NodeRecord DevP2P StarlingSockets StarlingBencode DequeModule"),
        module(
            "StarlingDHT",
            "CLibCrypto Primitives SansIO NodeRecord DevP2P Discovery StarlingSockets StarlingBencode DequeModule"),
    ])

/// Block production, validation and fork choice.
let consensus = layer(
    "Consensus",
    [
        module("ConsensusPort", "Primitives SansIO KeyValue RLP EthCrypto Chain Storage Execution DevP2P"),
        module("BlockImport", "Primitives SansIO KeyValue RLP EthCrypto Chain Trie Storage Execution ConsensusPort"),
        module(
            "Clique", "Primitives SansIO KeyValue RLP EthCrypto Chain Storage DevP2P ConsensusPort", publicOnly: true),
        module("QBFT", "Primitives SansIO KeyValue RLP EthCrypto Chain Storage DevP2P ConsensusPort", publicOnly: true),
        module(
            "Consensus",
            """
            Primitives SansIO JSONText KeyValue RLP EthCrypto Chain Storage Execution DevP2P ConsensusPort BlockImport \
            Clique QBFT
            """),
    ])

/// Peer management, gossip and sync.
let peers = layer(
    "Peers",
    [
        module("PeerBook", "Primitives SansIO RLP EthCrypto NodeRecord DevP2P"),
        module("Reach", "Primitives SansIO RLP EthCrypto NodeRecord DevP2P Discovery PeerBook"),
        module("StarlingAdmission", "Primitives SansIO KeyValue RLP EthCrypto NodeRecord DevP2P"),
        module("Gossip", "Primitives SansIO RLP Chain Execution DevP2P EthWire Topics DequeModule"),
        module(
            "StarlingContent", "Primitives SansIO DevP2P StarlingSockets StarlingBencode StarlingTorrent StarlingDHT"),
        module(
            "Sync",
            """
            Primitives SansIO KeyValue RLP EthCrypto Chain Trie Storage Execution DevP2P EthWire Consensus \
            DequeModule
            """),
    ])

/// The node, and its sockets and storage.
let node = layer(
    "Node",
    [
        system("CRocksDB", pkgConfig: "rocksdb", apt: "librocksdb-dev"),
        .target(name: "CResolver", linkerSettings: [.linkedLibrary("resolv")]),
        .target(name: "CEmbedded", cSettings: commit),
        .target(name: "CSpawn"),
        .target(name: "CRouters"),
        .target(name: "CCurl"),
        module("Faults", "SansIO DequeModule"),
        module(
            "NodeCore",
            """
            Primitives SansIO KeyValue EthCrypto NodeRecord DevP2P Discovery NodeLists Topics PeerBook Reach \
            StarlingAdmission StarlingSockets DequeModule
            """),
        module(
            "EthNode",
            """
            Primitives SansIO KeyValue RLP EthCrypto Chain Storage Execution NodeRecord DevP2P EthWire Topics \
            Consensus Gossip Sync NodeCore DequeModule
            """),
        module("Files", "Primitives CSpawn"),
        module("StarlingAssets", "CEmbedded"),
        module("RocksStore", "CRocksDB KeyValue"),
        module("BlockFiles", "CLibCrypto CSnappy Primitives RLP EthCrypto Chain Trie Storage Consensus Files"),
        .target(name: "CErasure"),
        module("StarlingArchives", "CErasure CLibCrypto Primitives EthCrypto NodeRecord Files"),
        module("StarlingSnapshots", "Primitives KeyValue RLP EthCrypto Chain Trie Storage EthWire Sync Files"),
        module(
            "Networks",
            """
            Primitives JSONText RLP EthCrypto Chain Execution NodeRecord NodeLists Files StarlingAssets
            """),
        module(
            "StarlingRuntime",
            """
            Primitives SansIO KeyValue EthCrypto NodeRecord DevP2P Discovery NodeLists Sidecar Reach CResolver \
            StarlingAdmission StarlingSockets CRouters CCurl Faults NodeCore Files Logging NIOCore NIOPosix
            """),
        .target(name: "CQUIC"),
        module(
            "StarlingQUIC",
            "CQUIC CLibCrypto Primitives RLP EthCrypto NodeRecord DevP2P StarlingRuntime Logging NIOCore NIOPosix"),
        module("NodeNIO", "Primitives NodeRecord DevP2P EthWire StarlingRuntime"),
        module(
            "StarlingPlugins",
            """
            Primitives SansIO RLP EthCrypto Chain Storage Execution Applications DevP2P Sidecar Consensus NodeCore \
            EthNode NodeNIO NIOCore NIOPosix
            """),
        module(
            "EthService",
            """
            Primitives SansIO Chain Storage Execution NodeRecord DevP2P Discovery Gossip NodeCore EthNode NodeNIO \
            StarlingPlugins
            """),
        module(
            "Recording",
            """
            Primitives SansIO KeyValue RLP EthCrypto Chain Storage Execution NodeRecord RLPx DevP2P Discovery \
            NodeLists Consensus PeerBook Reach StarlingAdmission Gossip Sync NodeCore EthNode Files Networks NodeNIO \
            StarlingSockets StarlingBencode StarlingTorrent StarlingDHT StarlingContent
            """),
    ])

/// The JSON-RPC server and its methods.
let rpc = layer(
    "RPC",
    [
        module(
            "StarlingHTTP",
            """
            Primitives SansIO StarlingRuntime DequeModule Logging NIOCore NIOHTTP1 NIOPosix NIOWebSocket
            """),
        module("StarlingBrowserPeers", "Primitives StarlingAssets StarlingRuntime StarlingHTTP NIOCore NIOHTTP1"),
        module(
            "StarlingJSONRPC",
            """
            Primitives SansIO JSONText KeyValue EthCrypto Chain Storage Execution Applications NodeRecord Gossip Sync \
            NodeCore EthNode Files StarlingHTTP NIOCore NIOPosix
            """),
        module(
            "StarlingEthRPC",
            """
            Primitives SansIO KeyValue RLP EthCrypto Chain Trie Storage EVM Execution Applications NodeRecord DevP2P \
            Consensus Gossip Sync NodeCore EthNode Files NodeNIO EthService StarlingHTTP StarlingJSONRPC Logging \
            NIOPosix
            """),
        module(
            "StarlingTraceRPC",
            """
            Primitives SansIO RLP EthCrypto Chain Storage EVM Execution StarlingJSONRPC StarlingEthRPC
            """),
        module(
            "StarlingEngineAPI",
            """
            Primitives SansIO KeyValue RLP EthCrypto Chain Trie Storage Execution NodeRecord Consensus Gossip EthNode \
            StarlingAssets EthService StarlingHTTP StarlingJSONRPC StarlingEthRPC NIOHTTP1 NIOPosix
            """),
        module(
            "StarlingDevChain",
            """
            Primitives KeyValue EthCrypto Chain Storage Execution Consensus Gossip EthNode NodeNIO EthService \
            StarlingJSONRPC StarlingEthRPC DequeModule
            """),
        module(
            "StarlingMonitoring",
            """
            Primitives SansIO KeyValue RLP EthCrypto Chain Storage NodeRecord DevP2P PeerBook Reach Gossip Sync \
            StarlingAdmission NodeCore EthNode Files StarlingAssets NodeNIO StarlingHTTP StarlingJSONRPC DequeModule \
            Logging NIOCore NIOHTTP1
            """),
        module(
            "NodeRPC",
            """
            Primitives SansIO Consensus Files NodeNIO EthService StarlingHTTP StarlingJSONRPC StarlingEthRPC \
            StarlingTraceRPC StarlingEngineAPI StarlingDevChain StarlingMonitoring Logging NIOHTTP1
            """),
    ])

/// Many nodes on virtual links.
let simulation = layer(
    "Simulation",
    [
        module("Links", "Primitives SansIO Faults HeapModule"),
        module("Swarm", "Primitives SansIO EthCrypto NodeRecord DevP2P Discovery Topics PeerBook Gossip Faults Links"),
        module(
            "Simulator",
            """
            Primitives SansIO KeyValue RLP EthCrypto Chain Trie Storage NodeRecord DevP2P EthWire Discovery \
            NodeLists Topics PeerBook Reach Gossip Sync Faults NodeCore EthNode Links StarlingSockets DequeModule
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
            Primitives SansIO JSONText KeyValue EthCrypto Curves Chain Storage Execution NodeRecord DevP2P EthWire \
            Discovery Consensus PeerBook Reach Gossip Faults NodeCore EthNode Files StarlingAssets Networks Links \
            StarlingAdmission Simulator Trials DequeModule
            """),
    ])

/// The CLI and the library products.
let program = layer(
    "Program",
    [
        .target(name: "CAllocator"),
        module(
            "StarlingBitTorrent",
            """
            Primitives KeyValue EthCrypto DevP2P StarlingSockets StarlingBencode StarlingTorrent StarlingDHT \
            StarlingContent NodeCore StarlingRuntime
            """),
        module(
            "StarlingHistory",
            """
            Primitives SansIO KeyValue EthCrypto Chain Storage StarlingBencode StarlingTorrent StarlingDHT Consensus \
            Files BlockFiles StarlingArchives StarlingSnapshots StarlingRuntime StarlingBitTorrent
            """),
        module(
            "Cluster",
            """
            Primitives SansIO EthCrypto Chain EVM Applications NodeRecord Discovery Consensus PeerBook Faults NodeCore \
            Files StarlingAssets Networks NodeNIO StarlingQUIC NodeRPC Links Scenarios NIOCore NIOHTTP1 NIOPosix
            """),
        module(
            "Commands",
            """
            Primitives SansIO KeyValue RLP EthCrypto Chain Storage Execution Applications NodeRecord DevP2P EthWire \
            Discovery NodeLists Sidecar Consensus PeerBook Reach Gossip Sync Faults NodeCore EthNode Files \
            StarlingAssets RocksStore BlockFiles Networks StarlingRuntime NodeNIO EthService Recording NodeRPC Links \
            StarlingAdmission Swarm Simulator Trials Scenarios Cluster CAllocator ArgumentParser Logging \
            StarlingBrowserPeers StarlingQUIC StarlingBitTorrent StarlingArchives StarlingSnapshots StarlingHistory
            """),
        .executableTarget(name: "StarlingMain", dependencies: ["Commands"], swiftSettings: strict),
        module(
            "StarlingP2P",
            """
            Primitives SansIO KeyValue RLP EthCrypto NodeRecord DevP2P Discovery NodeLists StarlingMessaging Sidecar \
            PeerBook Reach StarlingAdmission NodeCore Files StarlingRuntime
            """),
        module(
            "StarlingChain",
            """
            Chain Storage Execution Applications EthWire Consensus Gossip EthNode RocksStore Networks NodeNIO \
            EthService StarlingP2P
            """),
        module("StarlingRPC", "NodeRPC StarlingBrowserPeers StarlingChain"),
        module("StarlingTesting", "Links Simulator Trials Scenarios StarlingP2P"),
        module("Starling", "Commands StarlingP2P StarlingChain StarlingRPC StarlingTesting"),
        module(
            "StarlingServices",
            "Primitives SansIO Storage EthNode NodeNIO NodeRPC CoreMetrics ServiceLifecycle Tracing"),
        module("StarlingCrypto", "CSecp256k1 CLibCrypto Primitives EthCrypto Curves"),
    ])

let examples = [
    example("Calculator", "StarlingP2P"),
    example("Chat", "StarlingP2P ArgumentParser"),
    example("Cheques", "StarlingChain ArgumentParser"),
    example("Crawler", "Starling ArgumentParser"),
    example("GroupChat", "StarlingP2P"),
    example("HotStuff", "Starling"),
    example("KeyValue", "Starling ArgumentParser"),
    example("Lottery", "Starling"),
    example("Membership", "StarlingP2P StarlingCrypto ArgumentParser"),
    example("Names", "Starling"),
    example("Onion", "StarlingP2P StarlingCrypto ArgumentParser"),
    example("OwnChain", "Starling"),
    example("Rotation", "Starling"),
    example("Stake", "Starling"),
    example("StoreAndForward", "StarlingP2P ArgumentParser"),
    example("UnixSocket", "StarlingP2P NIOCore NIOPosix"),
]

/// Packages that depend on this one by URL don't get these, because SwiftPM would prefer them to their own executables of the same name.
let exampleProducts: [Product] = [
    .executable(name: "chat", targets: ["StarlingExampleChat"]),
    .executable(name: "crawler", targets: ["StarlingExampleCrawler"]),
    .executable(name: "hotstuff", targets: ["StarlingExampleHotStuff"]),
    .executable(name: "key-value", targets: ["StarlingExampleKeyValue"]),
    .executable(name: "lottery", targets: ["StarlingExampleLottery"]),
    .executable(name: "names", targets: ["StarlingExampleNames"]),
    .executable(name: "own-chain", targets: ["StarlingExampleOwnChain"]),
    .executable(name: "rotation", targets: ["StarlingExampleRotation"]),
    .executable(name: "stake", targets: ["StarlingExampleStake"]),
    .executable(name: "starling-calculator", targets: ["StarlingExampleCalculator"]),
    .executable(name: "starling-cheques", targets: ["StarlingExampleCheques"]),
    .executable(name: "starling-courier", targets: ["StarlingExampleStoreAndForward"]),
    .executable(name: "starling-group-chat", targets: ["StarlingExampleGroupChat"]),
    .executable(name: "starling-membership", targets: ["StarlingExampleMembership"]),
    .executable(name: "starling-onion", targets: ["StarlingExampleOnion"]),
    .executable(name: "starling-unix-socket", targets: ["StarlingExampleUnixSocket"]),
]

let allTests = [
    fixtures("TestVectors", "JSONText"),
    fixtures("TestChains", "Consensus"),
    fixtures("EthereumTests", "Consensus TestVectors"),
    fixtures("FuzzTargets", "Sidecar EthNode StarlingHTTP StarlingQUIC StarlingTorrent StarlingDHT NIOEmbedded"),
    tests("AdmissionTests", "StarlingAdmission"),
    tests("ApplicationsTests", "Applications"),
    tests("ArchivesTests", "SansIO StarlingArchives"),
    tests("BencodeTests", "SansIO StarlingBencode"),
    tests("BlockFilesTests", "BlockFiles Networks TestVectors"),
    tests("ChainTests", "SansIO Trie TestVectors"),
    tests("ClusterTests", "StarlingMain TestVectors"),
    tests("ConsensusTests", "TestChains"),
    tests("ContentTests", "Simulator StarlingBitTorrent"),
    tests("CurvesTests", "Curves CFields"),
    tests("DHTTests", "Simulator StarlingDHT"),
    tests("DevP2PTests", "DevP2P TestVectors"),
    tests("DiscoveryTests", "Discovery TestVectors"),
    tests("EVMTests", "EVM"),
    tests("EthCryptoTests", "EthCrypto TestVectors"),
    tests("EthNodeTests", "EthNode Networks"),
    tests("EthWireTests", "EthWire TestVectors"),
    tests(
        "ExamplesTests",
        """
        StarlingExampleCalculator StarlingExampleCrawler StarlingExampleKeyValue StarlingExampleLottery StarlingServices \
        StarlingExampleUnixSocket StarlingBitTorrent CoreMetrics MetricsTestKit InMemoryTracing
        """,
        publicOnly: true
    ),
    tests("ExecutionTests", "EthereumTests"),
    tests("FaultsTests", "Faults"),
    tests("FilesTests", "Files StarlingAssets"),
    tests("FormatTests", "Commands"),
    tests("FuzzReplayTests", "FuzzTargets"),
    tests("GossipTests", "Gossip"),
    tests("HistoryTests", "StarlingHistory TestChains"),
    tests("KeyValueTests", "SansIO RocksStore"),
    tests("LinksTests", "Links"),
    tests("NamesTests", "StarlingExampleNames", publicOnly: true),
    tests("NetworksTests", "Consensus Networks TestVectors"),
    tests("NodeCoreTests", "NodeCore"),
    tests("NodeListsTests", "NodeLists TestVectors"),
    tests("NodeNIOTests", "EthService StarlingBrowserPeers StarlingQUIC TestVectors NIOEmbedded"),
    tests("NodeRPCTests", "Networks NodeRPC TestVectors"),
    tests("NodeRecordTests", "NodeRecord TestVectors"),
    tests("OwnChainTests", "StarlingExampleOwnChain", publicOnly: true),
    tests("P2PTests", "StarlingTesting"),
    tests("PeerBookTests", "PeerBook"),
    tests("PrimitivesTests", "Primitives SansIO"),
    tests("ProgramTests", "EthService Simulator"),
    tests("QUICTests", "StarlingQUIC"),
    tests("RLPTests", "SansIO RLP TestVectors"),
    tests("RLPxTests", "RLPx TestVectors"),
    tests("ReachTests", "Reach"),
    tests("RecordingTests", "StarlingMain TestChains"),
    tests("ReleaseTests", "Starling", publicOnly: true, exclude: ["Names"]),
    tests("ScenarioTests", "Scenarios TestChains"),
    tests("SidecarTests", "Sidecar"),
    tests("SnapshotTests", "StarlingSnapshots RocksStore"),
    tests("StarlingCryptoTests", "StarlingCrypto"),
    tests("StorageTests", "SansIO Storage"),
    tests("SwarmTests", "Swarm"),
    tests("SyncTests", "Sync TestChains"),
    tests(
        "TechniquesTests",
        """
        StarlingExampleCheques StarlingExampleMembership StarlingExampleOnion StarlingExampleStoreAndForward \
        StarlingTesting TestVectors
        """,
        publicOnly: true
    ),
    tests("TidyTests"),
    tests("TopicsTests", "Topics"),
    tests("TorrentTests", "Simulator StarlingTorrent"),
    tests("TrialsTests", "Trials"),
    tests("TrieTests", "SansIO Trie TestVectors"),
    tests("VotingTests", "StarlingExampleHotStuff StarlingExampleRotation StarlingExampleStake", publicOnly: true),
]

let modules = ground + chain + wire + consensus + peers + node + rpc + simulation + program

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
        // docs/reference/library.md describes these nine.
        library("StarlingP2P"),
        library("StarlingChain"),
        library("StarlingRPC"),
        library("StarlingTesting"),
        library("Starling"),
        library("StarlingServices"),
        library("StarlingCrypto"),
        library("StarlingQUIC"),
        library("StarlingBitTorrent"),
        // The products of earlier releases.
        .library(name: "DevP2P", targets: ["DevP2P"]),
        .library(name: "NodeCore", targets: ["NodeCore"]),
        .library(name: "NodeNIO", targets: ["NodeNIO"]),
        .library(name: "NodeRPC", targets: ["NodeRPC"]),
        .library(name: "Simulator", targets: ["Links", "Simulator"]),
        // For the packages under Tools: the protocol modules and the database.
        .library(
            name: "StarlingRooms",
            targets: (ground + chain + wire + consensus + peers).filter { $0.type != .system }.map(\.name)
                + ["NodeCore", "EthNode", "RocksStore"]),
        // For Tools/Conformance: the EVM with what it needs, and the public tests.
        .library(name: "EthereumTests", targets: ["EthereumTests"]),
        .executable(name: "starling", targets: ["StarlingMain"]),
    ] + (isDependency ? [] : exampleProducts)
        + (isFuzzing ? [.library(name: "FuzzTargets", targets: ["FuzzTargets"])] : []),
    // Version ranges, so that other packages can share these dependencies. Tools/versions pins them for this checkout.
    dependencies: [
        .package(url: "https://github.com/apple/swift-nio", from: "2.101.2"),
        .package(url: "https://github.com/apple/swift-log", from: "1.16.2"),
        .package(url: "https://github.com/apple/swift-collections", from: "1.6.0"),
        .package(url: "https://github.com/apple/swift-argument-parser", from: "1.8.2"),
        // For StarlingServices.
        .package(url: "https://github.com/apple/swift-metrics", from: "2.13.0"),
        .package(url: "https://github.com/apple/swift-distributed-tracing", from: "1.7.3"),
        .package(url: "https://github.com/swift-server/swift-service-lifecycle", from: "2.13.0"),
    ],
    targets: modules + examples + allTests
)

// STARLING_TESTS=GossipTests,SyncTests builds these tests only.
if let only = Context.environment["STARLING_TESTS"]?.split(separator: ",").map(String.init) {
    package.targets.removeAll { $0.type == .test && !only.contains($0.name) }
}
