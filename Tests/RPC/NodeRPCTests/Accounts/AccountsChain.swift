import StarlingBlocks
import StarlingDevChain
import StarlingEthNode
import StarlingEthRPC
import StarlingGenesis
import StarlingJSONRPC
import StarlingKeyValue
import StarlingNodeCore
import StarlingNodeRPC
import StarlingRuntime
import StarlingTestChains
import StarlingTestVectors
import Testing

/// Runs a development chain with automine, set up as `starling dev` does it.
func withAccountsChain(
    fork: Fork = TestFork.selected ?? .newest, _ options: DevelopmentSetup.Options = .init(),
    _ body: (RPCClient) async throws -> Void
) async throws {
    var node = NodeConfiguration(key: DevAccounts.nodeKey(0), clientID: "starling/test", udpPort: 0, tcpPort: 0)
    node.discoveryEnabled = false
    node.maxPeers = 0
    var configuration = NodeServiceConfiguration(node: node)
    configuration.bindHost = "127.0.0.1"
    let setup = try DevelopmentSetup(creating: options, in: nil)
    let genesis = Genesis.development(chainID: 13_370, timestamp: 1_700_000_000, fork: fork, settings: setup.settings)
    let service = NodeService(
        configuration: configuration, store: MemoryStore(), hosts: [EthConfiguration.development(genesis)])
    try await service.start()
    let chain = try await DevelopmentChain(service)
    await chain.setMining { $0.isInstant = true }
    var running = try await RunningNode(service, developing: chain)
    running.profile.enableDevelopment(of: genesis, accounts: setup.listedKeys)
    var rpc = RPCOptions()
    rpc.namespaces = RPCMethod.namespaces + RPCMethod.developmentNamespaces
    try await withServer(running, rpc) { try await body($0) }
    await service.stop()
}

extension RPCClient {
    /// Sends a transaction, and returns its receipt.
    func mined(_ parameter: String, with method: String = "eth_sendTransaction") async throws -> JSONValue {
        let hash = try #require(try await result(method, parameter).string)
        return try await result("eth_getTransactionReceipt", #""\#(hash)""#)
    }
}
