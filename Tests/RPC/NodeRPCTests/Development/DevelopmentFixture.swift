import StarlingBlocks
import StarlingDevChain
import StarlingEthCrypto
import StarlingEthNode
import StarlingEthRPC
import StarlingGenesis
import StarlingJSONRPC
import StarlingKeyValue
import StarlingNodeCore
import StarlingNodeRPC
import StarlingPrimitives
import StarlingRuntime
import StarlingTestChains
import StarlingTestVectors
import Testing

/// A development chain in this process, with shorthands for the calls that its tests repeat.
struct DevelopmentFixture {
    static let chainID: UInt64 = 13_370
    static let (alice, bob) = (DevAccounts.address(0), DevAccounts.address(1))
    static let contract = Address(UInt256(0xc0de))

    let client: RPCClient

    static func run(
        store: MemoryStore = MemoryStore(), fork: Fork = TestFork.selected ?? .newest,
        log: (@Sendable (String) -> Void)? = nil,
        startsAtHead: Bool = false, osakaTime: UInt64? = nil, journal: TransactionJournal? = nil,
        _ body: (DevelopmentFixture) async throws -> Void
    ) async throws {
        var node = NodeConfiguration(key: DevAccounts.nodeKey(0), clientID: "starling/test", udpPort: 0, tcpPort: 0)
        node.discoveryEnabled = false
        node.maxPeers = 0
        var configuration = NodeServiceConfiguration(node: node)
        configuration.bindHost = "127.0.0.1"
        var genesis = Genesis.development(chainID: chainID, timestamp: 1_700_000_000, fork: fork)
        if let osakaTime { genesis.config.osakaTime = osakaTime }
        let service = NodeService(
            configuration: configuration, store: store, hosts: [EthConfiguration.development(genesis)])
        try await service.start()
        let chain = try await DevelopmentChain(service, startsAtHead: startsAtHead, journal: journal, log: log)
        await chain.setMining { $0.isInstant = true }
        var options = RPCOptions()
        options.namespaces = RPCMethod.namespaces + RPCMethod.developmentNamespaces
        try await withServer(try await RunningNode(service, developing: chain), options) {
            try await body(DevelopmentFixture(client: $0))
        }
        await service.stop()
    }

    /// Parameters are JSON, in which single quotes stand for double quotes.
    @discardableResult
    func call(_ method: String, _ parameters: String = "") async throws -> JSONValue {
        try await client.result(method, parameters.replacing("'", with: "\""))
    }

    func text(_ method: String, _ parameters: String = "") async throws -> String {
        try #require(try await call(method, parameters).string)
    }

    func error(_ method: String, _ parameters: String = "") async throws -> String {
        try await client.error(method, parameters.replacing("'", with: "\"")).message
    }

    func block(_ tag: String = "latest") async throws -> JSONValue {
        try await call("eth_getBlockByNumber", "'\(tag)',false")
    }

    func head(_ field: String) async throws -> UInt64 { try #require(try await block()[field]?.uint64) }

    func install(_ code: String) async throws { try await call("anvil_setCode", "'\(Self.contract)','0x\(code)'") }

    /// A transaction from Alice to the contract, with more members.
    static func request(_ more: String = "") -> String { "{'from':'\(alice)','to':'\(contract)'\(more)}" }

    @discardableResult
    func send(_ more: String = "") async throws -> String { try await text("eth_sendTransaction", Self.request(more)) }

    static func word(_ value: UInt64) -> String { "\(UInt256(value).bigEndian)" }
}
