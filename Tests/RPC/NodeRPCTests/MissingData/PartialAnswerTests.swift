import StarlingBlocks
import StarlingEthRPC
import StarlingJSONRPC
import StarlingKeyValue
import StarlingPrimitives
import StarlingRuntime
import StarlingStorage
import StarlingTestVectors
import Testing

@testable import StarlingNodeRPC

@Suite("A partial answer is an error", .timeLimit(.minutes(3)))
struct PartialAnswerTests {
    private let unknown: String = #""\#(Hash32.zero)""#

    /// Adds canonical headers without bodies, as a sync does. Each one's bloom filter matches every query.
    private func addHeaders(_ count: Int, to node: TestNode) throws {
        var parent = try #require(try node.chain.head()).header
        var batch = WriteBatch()
        try ChainHistory(node.chain).addGap(parent.number + 1...parent.number + UInt64(count), to: &batch)
        for _ in 0..<count {
            var header = Header()
            header.number = parent.number + 1
            header.parentHash = parent.hash
            header.logsBloom = try #require(Bloom([UInt8](repeating: 0xff, count: Bloom.byteCount)))
            let block = Block(header: header, body: BlockBody())
            batch.put(block: block, receipts: [], totalDifficulty: 1)
            batch.putCanonical(block)
            batch.putHead(block.hash)
            parent = header
        }
        try node.chain.store.write(batch, durable: false)
        batch = WriteBatch()
        batch.delete(.bodies, from: [0, 0, 0, 0, 0, 0, 0, 1], to: nil)
        batch.delete(.receipts, from: [], to: nil)
        try node.chain.store.write(batch, durable: false)
        node.chainChanged()
    }

    private func setGap(_ range: Range<UInt64>, in node: TestNode) throws {
        var gaps = HistoryGaps()
        gaps.insert(range)
        var batch = WriteBatch()
        batch.put(gaps)
        try node.chain.store.write(batch, durable: false)
    }

    @Test func duringABackfillOnlyAPooledTransactionIsKnownToBeUnmined() async throws {
        let node = try TestNode()
        let pooled = try await node.submit(PooledTransaction(EthMethodTests.transfer()))
        try addHeaders(5, to: node)
        try await withServer(node) { (client) async throws in
            for method in [
                "eth_getTransactionReceipt", "eth_getTransactionByHash", "eth_getRawTransactionByHash",
                "debug_getRawTransaction", "starling_transactionStatus",
            ] {
                #expect(try await client.error(method, unknown).message == "transaction indexing is in progress")
                _ = try await client.result(method, #""\#(pooled)""#)
            }
            #expect(try await client.result("eth_getTransactionReceipt", #""\#(pooled)""#) == .null)
            #expect(try await client.error("eth_getLogs", #"{"fromBlock":"earliest"}"#).code == 4444)
        }
    }

    @Test(arguments: [(4, nil, true), (3, nil, false), (0, 2, true), (0, 3, false)] as [(UInt64, UInt64?, Bool)])
    func historyThatIsNotWantedIsNoGap(floor: UInt64, length: UInt64?, isComplete: Bool) async throws {
        let node = try TestNode(backfillFloor: floor, history: length)
        for _ in 0..<5 { try node.seal() }
        try setGap(1..<4, in: node)
        try await withServer(node) { (client) async throws in
            let receipt = try await client.answer("eth_getTransactionReceipt", unknown)
            #expect((receipt["error"] == nil) == isComplete)
            let earliest = try await client.result("eth_getHeaderByNumber", #""earliest""#)
            #expect(earliest["number"]?.string == (isComplete ? "0x4" : "0x3"))
        }
    }

    @Test func missingReceiptsFailAFilterAndEndASubscription() async throws {
        let node = try TestNode()
        try await withServer(node) { (client) async throws in
            let filter = try #require(try await client.result("eth_newFilter", "{}").string)
            try await StreamClient.webSocket(port: client.http.port) { socket in
                _ = try await socket.subscribe(#""logs""#)
                try addHeaders(70, to: node)
                let frame = try await socket.receive()
                #expect(
                    frame.opcode == 8 && String(decoding: frame.bytes, as: UTF8.self).contains("receipts of block 1 "))
            }
            for _ in 0..<2 {
                let error = try await client.error("eth_getFilterChanges", #""\#(filter)""#)
                #expect(error.message.hasPrefix("the receipts of block 1 "))
            }
        }
    }

    @Test(arguments: ["newHeads", "logs"]) func aSubscriptionThatIsTooFarBehindEnds(subject: String) async throws {
        let node = try TestNode()
        try await withServer(node) { (client) async throws in
            try await StreamClient.webSocket(port: client.http.port) { socket in
                _ = try await socket.subscribe(#""\#(subject)""#)
                try addHeaders(10_001, to: node)
                let frame = try await socket.receive()
                #expect(frame.opcode == 8 && String(decoding: frame.bytes, as: UTF8.self).contains("10000 blocks"))
            }
        }
    }

    @Test func deletedBlocksFailAFilterAndEndASubscription() async throws {
        let node = try TestNode()
        for _ in 0..<3 { try node.seal() }
        try await withServer(node) { (client) async throws in
            let filter = try #require(try await client.result("eth_newFilter", "{}").string)
            try await StreamClient.webSocket(port: client.http.port) { socket in
                _ = try await socket.subscribe(#""newHeads""#)
                var batch = WriteBatch()
                try ChainTail(node.chain).deleteBlocks(from: 2, in: &batch)
                for number: UInt64 in [2, 3] { batch.deleteCanonical(number, transactions: []) }
                batch.putHead(try #require(try node.chain.canonicalHash(1)))
                try node.chain.store.write(batch, durable: false)
                node.chainChanged()
                #expect(try await socket.receive().opcode == 8)
            }
            let error = try await client.error("eth_getFilterChanges", #""\#(filter)""#)
            #expect(error.message.hasPrefix("block 3 was deleted"))
        }
    }

    @Test func aBlockFilterSkipsNothing() async throws {
        let node = try TestNode()
        try await withServer(node) { (client) async throws in
            let filter = try #require(try await client.result("eth_newBlockFilter").string)
            try addHeaders(10_001, to: node)
            #expect(try await client.result("eth_getFilterChanges", #""\#(filter)""#).array?.count == 10_001)
        }
    }

    @Test func thePoolsContentHasEveryTransaction() async throws {
        let service = try RunningNodeTests.service(0, isSealing: false)
        try await service.start()
        let node = try await RunningNode(service)
        for start in stride(from: 0, to: 4_100, by: 100) {
            let transfers = (start..<start + 100).map {
                PooledTransaction(EthMethodTests.transfer(from: $0 % 2, nonce: UInt64($0 / 2), value: 1))
            }
            for result in await node.submit(all: transfers, budget: nil) { _ = try result.get() }
        }
        try await withServer(node) { (client) async throws in
            for method in ["txpool_content", "txpool_inspect"] {
                let senders = try await client.result(method)["pending"]?.members
                #expect(senders?.map { $0.value.members?.count } == [2_050, 2_050])
            }
        }
        await service.stop()
    }
}
