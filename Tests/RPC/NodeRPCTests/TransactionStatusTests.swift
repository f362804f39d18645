import StarlingBlocks
import StarlingEthNode
import StarlingEthRuntime
import StarlingJSONRPC
import StarlingNodeCore
import StarlingPrimitives
import StarlingRuntime
import StarlingSansIO
import StarlingTestVectors
import Testing

@testable import StarlingEthRPC
@testable import StarlingGossip
@testable import StarlingMonitoring
@testable import StarlingNodeRPC

@Suite("What users learn about their transactions")
struct TransactionStatusTests {
    private func status(_ transaction: Transaction, _ client: RPCClient) async throws -> [String?] {
        let result = try await client.result("starling_transactionStatus", #""\#(transaction.hash)""#)
        return ["status", "reason", "blockNumber", "replacedBy"].map { result[$0]?.string }
    }

    @Test("pending, queued, parked, replaced and unknown", .timeLimit(.minutes(1)))
    func unmined() async throws {
        let service = try RunningNodeTests.service(0, isSealing: false)
        try await service.start()
        let node = try await RunningNode(service)
        let old = EthMethodTests.transfer(nonce: 0)
        let new = LegacyTransaction(nonce: 0, gasPrice: 20_000_000_000, gasLimit: 21_000, to: Address(), value: 1)
            .signed(by: DevAccounts.key(0), chainID: Genesis.devnetChainID)
        let (gapped, unfunded) = (
            EthMethodTests.transfer(nonce: 2),
            EthMethodTests.transfer(from: 1, value: UInt256(UInt64.max) &* UInt256(UInt64.max))
        )
        for transaction in [old, new, gapped] { _ = try await node.submit(PooledTransaction(transaction)) }
        try await service.restore([PooledTransaction(unfunded)])
        try await withServer(node) { client in
            #expect(try await status(new, client) == ["pending", "the node has no peers", nil, nil])
            #expect(try await status(old, client) == ["replaced", nil, nil, "\(new.hash)"])
            let gap = "nonce gap: the sender's transaction with nonce 1 is missing"
            #expect(try await status(gapped, client) == ["queued", gap, nil, nil])
            #expect(try await status(EthMethodTests.transfer(nonce: 9), client) == ["unknown", nil, nil, nil])
            let parked = try await status(unfunded, client)
            #expect(parked[0] == "parked" && parked[1]?.hasPrefix("insufficient funds") == true)
            #expect(try await client.result("txpool_status")["parked"]?.string == "0x1")
            let content = try await client.result("txpool_contentFrom", #""\#(DevAccounts.address(1))""#)
            #expect(content["parked"]?["0"]?["hash"]?.string == "\(unfunded.hash)")
            #expect(
                try await client.result("eth_getTransactionByHash", #""\#(unfunded.hash)""#)["nonce"]?.string == "0x0")
        }
        await service.stop()
    }

    @Test("mined", .timeLimit(.minutes(1)))
    func mined() async throws {
        let service = try RunningNodeTests.service(0, isSealing: true)
        let events = service.events()
        try await service.start()
        let (node, transaction) = (try await RunningNode(service), EthMethodTests.transfer())
        _ = try await node.submit(PooledTransaction(transaction))
        _ = try await RunningNodeTests.first(events) { if case .sealed? = $0.ofChain { true } else { nil } }
        #expect(try await withServer(node) { try await status(transaction, $0) } == ["mined", nil, "0x1", nil])
        await service.stop()
    }

    @Test("a stalled local transaction makes the node unhealthy, a peer's doesn't")
    func health() async throws {
        let node = try TestNode()
        func reasons(_ query: [(name: String, value: String)] = []) async throws -> [String] {
            let snapshot = try await node.snapshot()
            var health = HealthCheck(snapshot, try #require(snapshot.chain), now: Instant(nanoseconds: 0))
            try health.thresholds.apply([("min_peers", "0")] + query)
            return health.reasons
        }
        node.change { $0.chain.transactions.stalledCount = 1 }
        #expect(try await reasons().isEmpty)
        let stalled = StalledTransaction(hash: .zero, sender: .zero, nonce: 3, blocks: 31)
        node.change { $0.chain.transactions.stalledLocals = [stalled] }
        #expect(try await reasons().first?.contains("31 blocks with spare capacity have left it out") == true)
        #expect(try await reasons([("max_stalled", "1")]).isEmpty)
    }
}
