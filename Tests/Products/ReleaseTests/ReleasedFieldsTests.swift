import Foundation
import Starling
import Testing

#if canImport(FoundationNetworking)
    import FoundationNetworking
#endif

/// The fields of results that scripts and dashboards read, as paths such as `admin_peers[].network.localAddress`. A star is a key that is
/// data: an address or a number.
@Suite("Fields of results", .timeLimit(.minutes(1)))
struct ReleasedFieldsTests {
    /// Calls that change nothing, each with its parameters. `BLOCK` and `HASH` stand for those of a transaction.
    private static let calls: KeyValuePairs = [
        "admin_nodeInfo": "", "admin_peers": "", "clique_getSnapshot": "", "clique_proposals": "", "clique_status": "",
        "eth_feeHistory": #""0x2","latest",[50]"#, "eth_getBlockByNumber": "BLOCK,true",
        "eth_getBlockReceipts": "BLOCK",
        "eth_getProof": "\"\(DevAccounts.address(0))\",[\"0x0\"],\"latest\"", "eth_getTransactionByHash": "HASH",
        "eth_getTransactionReceipt": "HASH", "starling_bandwidth": "", "starling_blockArrivals": "",
        "starling_capabilities": "", "starling_peerBans": "", "starling_peerEvents": "", "starling_peerSources": "",
        "starling_status": "", "txpool_content": "", "txpool_inspect": "", "txpool_status": "",
    ]

    /// One of two signers of a chain.
    private static func start(_ index: Int, knowing other: NodeReference?) async throws -> NodeService {
        let genesis = Genesis.devnet(signers: [0, 1].map(DevAccounts.signer), period: 1)
        var configured = ChainNodeConfiguration(
            key: DevAccounts.signerKey(index), clientID: "program/v1", genesis: genesis,
            networkID: genesis.config.chainID,
            consensus: try #require(Clique(genesis.config, key: DevAccounts.signerKey(index))),
            executor: TransferExecutor(), advertisedIP: .loopback, udpPort: 0, tcpPort: 0)
        configured.node.staticPeers = other.map { [$0] } ?? []
        var configuration = NodeServiceConfiguration(node: configured.node)
        configuration.bindHost = "127.0.0.1"
        let service = NodeService(configuration: configuration, store: MemoryStore(), hosts: [configured.chain])
        try await service.start()
        return service
    }

    private static func transfer(nonce: UInt64) -> String {
        let transaction = DynamicFeeTransaction(
            chainID: Genesis.devnetChainID, nonce: nonce, maxPriorityFeePerGas: 1_000_000_000,
            maxFeePerGas: 10_000_000_000, gasLimit: 21_000, to: DevAccounts.address(1), value: 1
        ).signed(by: DevAccounts.key(0))
        return #""0x\#(Hex.encode(transaction.encoded))""#
    }

    @Test("each field is still there")
    func fields() async throws {
        let end = ContinuousClock.now + .seconds(40)
        let first = try await Self.start(0, knowing: nil)
        // The second node then has to request a block, which gives its peer a latency.
        while try await first.snapshot.chain?.status.head.number == 0, ContinuousClock.now < end {
            try await Task.sleep(for: .milliseconds(50))
        }
        let second = try await Self.start(1, knowing: .contact(try await first.snapshot.contact))
        var servers: [RPCServer] = []
        var urls: [String] = []
        for service in [first, second] {
            let methods = RPCMethod.methods(of: Clique.self, at: service)
            let server = RPCServer(access: try await RunningNode(service), port: 0, methods: methods)
            urls.append(server.url(port: try await server.start()))
            servers.append(server)
        }
        let hash = try #require(
            try await Self.result(urls[0], "eth_sendRawTransaction", Self.transfer(nonce: 0)) as? String)
        // One that has to wait for others.
        _ = try await Self.result(urls[0], "eth_sendRawTransaction", Self.transfer(nonce: 5))
        // Some fields need a block, or an answer of the other node.
        var missing: [String] = []
        repeat {
            try await Task.sleep(for: .milliseconds(200))
            // One has dialed, the other has asked for blocks: each has fields that the other one lacks.
            let paths = try await Self.paths(urls[0], hash).union(Self.paths(urls[1], hash))
            missing = try ReleasedNames.missing(in: paths, "fields")
        } while !missing.isEmpty && ContinuousClock.now < end
        #expect(missing.isEmpty)
        for service in [first, second] { await service.stop() }
        for server in servers { await server.stop() }
    }

    /// The fields of all results.
    private static func paths(_ url: String, _ hash: String) async throws -> Set<String> {
        let receipt = try await result(url, "eth_getTransactionReceipt", "\"\(hash)\"") as? [String: Any]
        guard let block = receipt?["blockNumber"] as? String else { return [] }
        var paths: Set<String> = []
        for (method, parameters) in calls {
            let values = parameters.replacing("BLOCK", with: "\"\(block)\"").replacing("HASH", with: "\"\(hash)\"")
            collect(try await result(url, method, values), at: method, into: &paths)
        }
        return paths
    }

    private static func collect(_ value: Any?, at path: String, into paths: inout Set<String>) {
        if let fields = value as? [String: Any] {
            for (key, value) in fields {
                let field = path + "." + (key.first?.isNumber == true ? "*" : key)
                paths.insert(field)
                collect(value, at: field, into: &paths)
            }
        } else if let values = value as? [Any] {
            for value in values { collect(value, at: path + "[]", into: &paths) }
        }
    }

    private static func result(_ url: String, _ method: String, _ parameters: String) async throws -> Any? {
        var request = URLRequest(url: try #require(URL(string: url)))
        request.httpMethod = "POST"
        request.httpBody = Data(#"{"jsonrpc":"2.0","id":1,"method":"\#(method)","params":[\#(parameters)]}"#.utf8)
        request.setValue("application/json", forHTTPHeaderField: "Content-Type")
        let (data, _) = try await URLSession.shared.data(for: request)
        let answer = try #require(try JSONSerialization.jsonObject(with: data) as? [String: Any])
        let isResult = answer["error"] == nil
        #expect(isResult, "\(method): \(answer)")
        return answer["result"]
    }
}
