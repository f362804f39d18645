// swift-tools-version: 6.2
import PackageDescription

/// Tools/Fuzz sets this, to build the rooms with libFuzzer's coverage and AddressSanitizer.
let isFuzzing = Context.environment["FUZZ"] != nil

/// Packages that have this one by URL get it without warnings, which goes with no flag about them.
let isCheckout = Context.packageDirectory.contains("/checkouts/")

/// The settings of every Swift target, in one place.
let strict: [SwiftSetting] =
    [
        .swiftLanguageMode(.v6),
        .enableUpcomingFeature("ExistentialAny"),
        .enableUpcomingFeature("MemberImportVisibility"),
        .enableUpcomingFeature("InternalImportsByDefault"),
    ] + (isCheckout ? [] : [.treatAllWarnings(as: .error)])
    + (isFuzzing ? [.unsafeFlags(["-sanitize=fuzzer,address"])] : [])

/// Debug builds optimize the rooms too: their tests need an eighth of the time. STARLING_PLAIN=1 leaves that out, for a debugger. The
/// build tool allows no such flag in packages that others have by URL.
let quick: [SwiftSetting] =
    isCheckout || isFuzzing || Context.environment["STARLING_PLAIN"] != nil
    ? [] : [.unsafeFlags(["-O"], .when(configuration: .debug))]

/// What `starling --version` says of the commit; Tools/build and Tools/package set it.
let commit: [CSetting] =
    (Context.environment["STARLING_COMMIT"]).map { [.define("STARLING_COMMIT", to: "\"\($0)\"")] } ?? []

/// The modules of other packages, and where they are from.
let packages = [
    "HeapModule": "swift-collections", "DequeModule": "swift-collections", "Logging": "swift-log",
    "NIOCore": "swift-nio", "NIOPosix": "swift-nio", "NIOHTTP1": "swift-nio", "NIOWebSocket": "swift-nio",
    "NIOEmbedded": "swift-nio", "NIOSOCKS": "swift-nio-extras", "ArgumentParser": "swift-argument-parser",
    "CoreMetrics": "swift-metrics", "MetricsTestKit": "swift-metrics", "ServiceLifecycle": "swift-service-lifecycle",
    "Tracing": "swift-distributed-tracing", "InMemoryTracing": "swift-distributed-tracing",
]

/// `names` are modules, separated by spaces.
func modules(_ names: String) -> [Target.Dependency] {
    names.split(separator: " ").map(String.init).map { name in
        packages[name].map { .product(name: name, package: $0) } ?? .target(name: name)
    }
}

/// A shelf is a folder of Sources.
func shelf(_ name: String, _ rooms: [Target]) -> [Target] {
    for room in rooms {
        room.path = "Sources/\(name)/\(room.name)"
        if name != "Program" { room.swiftSettings?.append(contentsOf: quick) }
    }
    return rooms
}

/// A room of the house (ARCHITECTURE.md), with all modules that it imports; `TidyTests` compare them.
///
/// - Parameter isGuest: whether it has only what other packages have too: no `package` declarations.
func room(_ name: String, _ imports: String = "", isGuest: Bool = false) -> Target {
    .target(name: name, dependencies: modules(imports), packageAccess: !isGuest, swiftSettings: strict)
}

/// Tests, with the highest modules that they import; these bring those below them.
///
/// - Parameter isGuest: as for `room`.
func tests(
    _ name: String, _ imports: String = "", _ settings: [SwiftSetting] = [], isGuest: Bool = false
) -> Target {
    .testTarget(
        name: name, dependencies: modules(imports), packageAccess: !isGuest, swiftSettings: strict + settings)
}

func fixtures(_ name: String, _ imports: String = "") -> Target {
    .target(name: name, dependencies: modules(imports), path: "Tests/\(name)", swiftSettings: strict)
}

/// A program as a user would write it, with what other packages have too.
func example(_ name: String, _ imports: String, path: String) -> Target {
    .executableTarget(
        name: name, dependencies: modules(imports), path: path, packageAccess: false, swiftSettings: strict)
}

func system(_ name: String, pkgConfig: String, apt: String) -> Target {
    .systemLibrary(name: name, pkgConfig: pkgConfig, providers: [.apt([apt])])
}

// The house, from the ground up: a room imports from its own shelf and from those above it in this file.

/// Bytes, numbers, hashes, keys, time as a value.
let ground = shelf(
    "Ground",
    [
        system("CSecp256k1", pkgConfig: "libsecp256k1", apt: "libsecp256k1-dev"),
        system("CLibCrypto", pkgConfig: "libcrypto", apt: "libssl-dev"),
        .target(name: "CKeccak"),
        .target(name: "CFields"),
        room("Primitives"),
        room("SansIO", "HeapModule DequeModule"),
        room("JSONText"),
        room("KeyValue", "Primitives"),
        room("RLP", "Primitives"),
        room("EthCrypto", "CSecp256k1 CLibCrypto CKeccak Primitives"),
        // The file isn't a resource beside the program, but part of it.
        .target(name: "CTrustedSetup", exclude: ["README.md", "trusted-setup"]),
        room("Curves", "CFields CTrustedSetup Primitives EthCrypto"),
    ])

/// Blocks and states, and how they are stored and executed.
let chain = shelf(
    "Chain",
    [
        room("Chain", "Primitives RLP EthCrypto Curves"),
        room("Trie", "Primitives RLP EthCrypto Chain"),
        room("Storage", "Primitives KeyValue RLP EthCrypto Chain Trie"),
        room("EVM", "Primitives RLP EthCrypto Curves Chain"),
        room("Execution", "Primitives KeyValue RLP EthCrypto Chain Trie Storage EVM"),
        room("Applications", "Primitives EthCrypto Chain Execution"),
    ])

/// The protocols, byte by byte.
let wire = shelf(
    "Wire",
    [
        system("CSnappy", pkgConfig: "snappy", apt: "libsnappy-dev"),
        room("NodeRecord", "Primitives SansIO RLP EthCrypto"),
        room("RLPx", "Primitives SansIO RLP EthCrypto"),
        room("DevP2P", "CSnappy Primitives SansIO KeyValue RLP EthCrypto NodeRecord RLPx DequeModule"),
        room("EthWire", "Primitives RLP Chain DevP2P"),
        room("Discovery", "Primitives SansIO RLP EthCrypto NodeRecord"),
        room("NodeLists", "Primitives SansIO EthCrypto NodeRecord"),
        room("Topics", "Primitives SansIO RLP EthCrypto DevP2P DequeModule"),
        room("Sidecar", "Primitives DevP2P"),
    ])

/// Who makes blocks, and which count.
let consensus = shelf(
    "Consensus",
    [
        room("ConsensusPort", "Primitives SansIO KeyValue RLP EthCrypto Chain Storage Execution DevP2P"),
        room("BlockImport", "Primitives SansIO KeyValue RLP EthCrypto Chain Trie Storage Execution ConsensusPort"),
        room(
            "Clique", "Primitives SansIO KeyValue RLP EthCrypto Chain Storage DevP2P ConsensusPort", isGuest: true),
        room("QBFT", "Primitives SansIO KeyValue RLP EthCrypto Chain Storage DevP2P ConsensusPort", isGuest: true),
        room(
            "Consensus",
            """
            Primitives SansIO JSONText KeyValue RLP EthCrypto Chain Storage Execution DevP2P ConsensusPort BlockImport \
            Clique QBFT
            """),
    ])

/// Whom to talk with, and what about: reputation, gossip, download.
let peers = shelf(
    "Peers",
    [
        room("PeerBook", "Primitives SansIO RLP EthCrypto NodeRecord DevP2P"),
        room("Reach", "Primitives SansIO RLP EthCrypto NodeRecord DevP2P Discovery PeerBook"),
        room("Gossip", "Primitives SansIO RLP Chain Execution DevP2P EthWire Topics DequeModule"),
        room(
            "Sync",
            """
            Primitives SansIO KeyValue RLP EthCrypto Chain Trie Storage Execution DevP2P EthWire Consensus \
            DequeModule
            """),
    ])

/// One whole node, then its sockets, disk and JSON-RPC.
let node = shelf(
    "Node",
    [
        system("CRocksDB", pkgConfig: "rocksdb", apt: "librocksdb-dev"),
        .target(name: "CResolver", linkerSettings: [.linkedLibrary("resolv")]),
        .target(name: "CEmbedded", cSettings: commit),
        .target(name: "CSpawn"),
        .target(name: "CRouters"),
        room("Faults", "SansIO DequeModule"),
        room(
            "NodeCore",
            """
            Primitives SansIO KeyValue EthCrypto NodeRecord DevP2P Discovery NodeLists Topics PeerBook Reach \
            DequeModule
            """),
        room(
            "EthNode",
            """
            Primitives SansIO KeyValue RLP EthCrypto Chain Storage Execution NodeRecord DevP2P EthWire Topics \
            Consensus Gossip Sync NodeCore DequeModule
            """),
        room("Files", "CEmbedded CSpawn Primitives"),
        room("RocksStore", "CRocksDB KeyValue"),
        room("BlockFiles", "CSnappy Primitives RLP EthCrypto Chain Trie Consensus Files"),
        room("Networks", "Primitives JSONText RLP EthCrypto Chain Execution NodeRecord NodeLists Files"),
        room(
            "NodeNIO",
            """
            CResolver CRouters Primitives SansIO KeyValue EthCrypto NodeRecord DevP2P EthWire Discovery NodeLists \
            Sidecar Reach Faults NodeCore Files NIOCore NIOPosix NIOSOCKS Logging
            """),
        room(
            "EthService",
            """
            Primitives SansIO RLP EthCrypto Chain Storage Execution NodeRecord DevP2P Discovery Sidecar Consensus \
            Gossip NodeCore EthNode NodeNIO NIOCore NIOPosix Applications
            """),
        room(
            "Recording",
            """
            Primitives SansIO KeyValue RLP EthCrypto Chain Storage Execution NodeRecord RLPx DevP2P Discovery \
            NodeLists Consensus PeerBook Reach Gossip Sync NodeCore EthNode Files Networks NodeNIO
            """),
        room(
            "NodeRPC",
            """
            Primitives SansIO JSONText KeyValue RLP EthCrypto Chain Trie Storage EVM Execution NodeRecord DevP2P \
            Consensus PeerBook Reach Gossip Sync NodeCore EthNode Files NodeNIO EthService NIOCore NIOPosix NIOHTTP1 \
            NIOWebSocket DequeModule Logging Applications
            """),
    ])

/// Many nodes on virtual links.
let simulation = shelf(
    "Simulation",
    [
        room("Links", "Primitives SansIO Faults HeapModule"),
        room("Swarm", "Primitives SansIO EthCrypto NodeRecord DevP2P Discovery Topics PeerBook Gossip Faults Links"),
        room(
            "Simulator",
            """
            Primitives SansIO KeyValue RLP EthCrypto Chain Trie Storage NodeRecord DevP2P EthWire Discovery \
            NodeLists Topics PeerBook Reach Gossip Sync Faults NodeCore EthNode Links
            """),
        .target(name: "CGuard"),
        room(
            "Trials",
            """
            Primitives SansIO KeyValue RLP EthCrypto Chain Storage Execution DevP2P Consensus EthNode Links \
            Simulator CGuard DequeModule
            """),
        room(
            "Scenarios",
            """
            Primitives SansIO KeyValue EthCrypto Curves Chain Storage Execution NodeRecord DevP2P EthWire Discovery \
            Consensus PeerBook Reach Gossip Faults NodeCore EthNode Files Networks Links Simulator Trials DequeModule
            """),
    ])

/// What people start and import.
let program = shelf(
    "Program",
    [
        room(
            "Cluster",
            """
            Primitives SansIO EthCrypto Chain EVM NodeRecord Discovery Consensus PeerBook CSpawn Faults \
            NodeCore Files Networks NodeNIO NodeRPC Links Scenarios NIOCore NIOPosix NIOHTTP1 Applications
            """),
        room(
            "Commands",
            """
            Primitives SansIO KeyValue RLP EthCrypto Chain Storage Execution NodeRecord DevP2P EthWire Discovery \
            NodeLists Sidecar Consensus PeerBook Reach Gossip Sync Faults NodeCore EthNode Files RocksStore BlockFiles \
            Networks NodeNIO EthService Recording NodeRPC Links Swarm Simulator Trials Scenarios Cluster \
            Logging ArgumentParser Applications
            """),
        .executableTarget(name: "StarlingMain", dependencies: ["Commands"], swiftSettings: strict),
        room(
            "Starling",
            """
            Primitives SansIO KeyValue RLP EthCrypto Chain Storage Execution NodeRecord DevP2P EthWire Discovery \
            Sidecar Consensus PeerBook Gossip NodeCore EthNode RocksStore Networks NodeNIO EthService NodeRPC \
            Simulator Trials Commands Applications
            """),
        room(
            "StarlingServices",
            "Primitives SansIO Storage EthNode NodeNIO NodeRPC CoreMetrics ServiceLifecycle Tracing"),
    ])

let examples = [
    example("Chat", "Starling ArgumentParser", path: "Examples/Chat"),
    example("Crawler", "Starling ArgumentParser", path: "Examples/Crawler"),
    example("HotStuff", "Starling", path: "Examples/HotStuff"),
    example("Lottery", "Starling", path: "Examples/Lottery"),
    example("Names", "Starling", path: "Examples/Names"),
    example("OwnChain", "Starling", path: "Examples/OwnChain"),
    example("Rotation", "Starling", path: "Examples/Rotation"),
    example("SharedKeyValue", "Starling ArgumentParser", path: "Examples/KeyValue"),
    example("Stake", "Starling", path: "Examples/Stake"),
]

let allTests = [
    fixtures("TestVectors"),
    fixtures("TestChains", "Consensus"),
    fixtures("EthereumTests", "Consensus TestVectors"),
    fixtures("FuzzTargets", "Sidecar EthNode"),
    tests("ApplicationsTests", "Applications"),
    tests("BlockFilesTests", "BlockFiles Networks TestVectors"),
    tests("ChainTests", "SansIO Trie TestVectors"),
    tests("ClusterTests", "StarlingMain TestVectors"),
    tests("ConsensusTests", "TestChains"),
    tests("CurvesTests", "Curves CFields"),
    tests("DevP2PTests", "DevP2P TestVectors"),
    tests("DiscoveryTests", "Discovery TestVectors"),
    tests("EVMTests", "EVM"),
    tests("EthCryptoTests", "EthCrypto TestVectors"),
    tests("EthNodeTests", "EthNode Networks"),
    tests("EthWireTests", "EthWire TestVectors"),
    tests(
        "ExamplesTests", "Crawler Lottery SharedKeyValue StarlingServices CoreMetrics MetricsTestKit InMemoryTracing",
        isGuest: true
    ),
    tests("ExecutionTests", "EthereumTests"),
    tests("FaultsTests", "Faults"),
    tests("FilesTests", "Files"),
    tests("FormatTests", "Commands"),
    tests("FuzzReplayTests", "FuzzTargets"),
    tests("GossipTests", "Gossip"),
    tests("KeyValueTests", "SansIO RocksStore"),
    tests("LinksTests", "Links"),
    tests("NamesTests", "Names", isGuest: true),
    tests("NetworksTests", "Consensus Networks TestVectors"),
    tests("NodeCoreTests", "NodeCore"),
    tests("NodeListsTests", "NodeLists TestVectors"),
    tests("NodeNIOTests", "EthService TestVectors NIOEmbedded"),
    tests("NodeRPCTests", "Networks NodeRPC TestVectors"),
    tests("NodeRecordTests", "NodeRecord TestVectors"),
    tests("OwnChainTests", "OwnChain", isGuest: true),
    tests("PeerBookTests", "PeerBook"),
    tests("PrimitivesTests", "Primitives SansIO"),
    tests("ProgramTests", "EthService Simulator"),
    tests("RLPTests", "SansIO RLP TestVectors"),
    tests("RLPxTests", "RLPx TestVectors"),
    tests("ReachTests", "Reach"),
    tests("RecordingTests", "StarlingMain TestChains"),
    // Programs for earlier releases, which may use what is deprecated.
    tests("ReleaseTests", "Starling", [.treatWarning("DeprecatedDeclaration", as: .warning)], isGuest: true),
    tests("ScenarioTests", "Scenarios TestChains"),
    tests("SidecarTests", "Sidecar"),
    tests("StorageTests", "SansIO Storage"),
    tests("SwarmTests", "Swarm"),
    tests("SyncTests", "Sync TestChains"),
    tests("TidyTests"),
    tests("TopicsTests", "Topics"),
    tests("TrialsTests", "Trials"),
    tests("TrieTests", "SansIO Trie TestVectors"),
    tests("VotingTests", "HotStuff Rotation Stake", isGuest: true),
]

let package = Package(
    name: "starling",
    platforms: [.macOS(.v15)],
    products: [
        // One import for a node of one's own.
        .library(name: "Starling", targets: ["Starling"]),
        // A node among the services of a server. Only who names it builds the packages for that.
        .library(name: "StarlingServices", targets: ["StarlingServices"]),
        .library(name: "DevP2P", targets: ["DevP2P"]),
        .library(name: "NodeCore", targets: ["NodeCore"]),
        .library(name: "NodeNIO", targets: ["NodeNIO"]),
        .library(name: "NodeRPC", targets: ["NodeRPC"]),
        .library(name: "Simulator", targets: ["Links", "Simulator"]),
        // For the packages under Tools: every room below the drivers, and the database.
        .library(
            name: "StarlingRooms",
            targets: (ground + chain + wire + consensus + peers).filter { $0.type != .system }.map(\.name)
                + ["NodeCore", "EthNode", "RocksStore"]),
        // For Tools/Conformance: the EVM with what it needs, and the public tests.
        .library(name: "EthereumTests", targets: ["EthereumTests"]),
        .executable(name: "starling", targets: ["StarlingMain"]),
        .executable(name: "chat", targets: ["Chat"]),
        .executable(name: "crawler", targets: ["Crawler"]),
        .executable(name: "hotstuff", targets: ["HotStuff"]),
        .executable(name: "key-value", targets: ["SharedKeyValue"]),
        .executable(name: "lottery", targets: ["Lottery"]),
        .executable(name: "names", targets: ["Names"]),
        .executable(name: "own-chain", targets: ["OwnChain"]),
        .executable(name: "rotation", targets: ["Rotation"]),
        .executable(name: "stake", targets: ["Stake"]),
    ] + (isFuzzing ? [.library(name: "FuzzTargets", targets: ["FuzzTargets"])] : []),
    // Ranges, for packages that depend on this one and on something of the same.
    dependencies: [
        .package(url: "https://github.com/apple/swift-nio", from: "2.101.2"),
        .package(url: "https://github.com/apple/swift-nio-extras", from: "1.35.2"),
        .package(url: "https://github.com/apple/swift-log", from: "1.16.2"),
        .package(url: "https://github.com/apple/swift-collections", from: "1.6.0"),
        .package(url: "https://github.com/apple/swift-argument-parser", from: "1.8.2"),
        // For StarlingServices.
        .package(url: "https://github.com/apple/swift-metrics", from: "2.13.0"),
        .package(url: "https://github.com/apple/swift-distributed-tracing", from: "1.7.3"),
        .package(url: "https://github.com/swift-server/swift-service-lifecycle", from: "2.13.0"),
    ],
    targets: ground + chain + wire + consensus + peers + node + simulation + program + examples + allTests
)

// STARLING_TESTS=GossipTests,SyncTests builds these tests only.
if let only = Context.environment["STARLING_TESTS"]?.split(separator: ",").map(String.init) {
    package.targets.removeAll { $0.type == .test && !only.contains($0.name) }
}
