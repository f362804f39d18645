import Testing

/// A type that does much is hard to read as a whole, however many files it has: parts that change together get a type of their own.
@Suite("A type has 400 lines and 40 functions at most, with all its extensions")
struct TypeSizeTests {
    static let maxLines = 400
    static let maxFunctions = 40

    /// Types that may have more lines, how many, and why.
    static let exceptions: [String: (lines: Int, reason: String)] = [
        "BlockDownloader": (
            850, "one download: what is asked, checked and imported next depends on all that is under way"
        ),
        "BlockGossip": (600, "the rounds of one block: header, ids, missing transactions, import"),
        "ChainStore": (900, "a reader and a writer for each table of the chain"),
        "DiscoveryV5": (450, "a handler for each message"),
        "EthNode": (900, "says who gets what: the parts of a chain have types of their own"),
        "GenesisFile": (650, "a reader for each field"),
        "Interpreter": (1000, "each instruction reads and changes the one frame that runs"),
        "MerkleTrie": (850, "reading, changing and hashing of one data structure"),
        "NodeCore": (1075, "the kernel: each input and each host's effect ends in it"),
        "NodeDiscovery": (575, "one way in for both versions of discovery, DNS and the local network"),
        "NodeService": (450, "a call for each thing that a program tells a node or asks it"),
        "PeerBook": (
            1130, "the one owner of decisions about peers; its tables, scores and rotation have types of their own"
        ),
        "PeerConnection": (450, "the phases of one connection"),
        "QBFT": (600, "a handler for each message, and what starts and ends a round"),
        "RPCMethod": (1600, "the methods of JSON-RPC, each with its reference"),
        "RocksStore": (650, "the store's requirements, by the calls of a C library"),
        "ScenarioRun": (1050, "one run of a scenario, and a checker for each promise"),
        "Simulation": (650, "the whole world of a simulated network"),
        "TopicMesh": (850, "a handler for each message, and the heartbeat"),
        "TransactionGossip": (525, "announcements, requests and answers of one pool"),
        "TransactionPool": (625, "every rule about what is kept touches the same indices"),
        "UInt256": (550, "the arithmetic of one number"),
    ]

    @Test func noTypeIsLarger() {
        let large = TypeSize.all(in: Checkout.sources).filter {
            $0.lines > Self.maxLines || $0.functions > Self.maxFunctions
        }
        for type in large where type.lines > Self.exceptions[type.name]?.lines ?? 0 {
            Issue.record("\(type.module): \(type.name) has \(type.lines) lines and \(type.functions) functions")
        }
        let ended = Set(Self.exceptions.keys).subtracting(large.map(\.name))
        if !ended.isEmpty {
            Issue.record("exceptions that are no longer needed: \(ended.sorted())", severity: .warning)
        }
    }

    @Test func extensionsCountAndNestedTypesDoNot() {
        let file = SourceFile(
            """
            struct A {
                let one: Int
                struct B {
                    func inner() {}
                    init() {
                    }
                }
            }

            extension A {
                func more(
                    _ a: Int
                ) {
                }
            }

            extension A.B {
            }
            """)
        let found = TypeSize.all(in: [file]).map { "\($0.name) \($0.lines) \($0.functions)" }
        #expect(found == ["A 9 1", "A.B 7 2"])
    }
}
