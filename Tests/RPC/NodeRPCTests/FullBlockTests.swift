import NIOCore
import StarlingBlocks
import StarlingExecution
import StarlingKeyValue
import StarlingNodeRPC
import StarlingPrimitives
import StarlingStorage
import StarlingTestVectors
import Testing

@testable import StarlingEthRPC
@testable import StarlingHTTP
@testable import StarlingJSONRPC
@testable import StarlingTraceRPC

@Suite("The limits fit a block of 200 million gas", .timeLimit(.minutes(3)))
struct FullBlockTests {
    private static let gas: Int = Int(BlockLimits.referenceGasLimit)
    private static let emptyLog: Log = Log(address: DevAccounts.address(5))

    /// Appends a block of two transactions, of which the first has the logs.
    @discardableResult
    private static func append(_ logs: [Log], to node: TestNode) throws -> Block {
        let parent = try #require(try node.chain.head())
        let receipts = [
            Receipt(type: 2, status: .succeeded, cumulativeGasUsed: 50_000, logs: logs),
            Receipt(type: 2, status: .succeeded, cumulativeGasUsed: 80_000, logs: [emptyLog]),
        ]
        var header = Header()
        header.number = parent.number + 1
        header.parentHash = parent.hash
        header.logsBloom = receipts[1].bloom
        let transactions = (0..<2).map { EthMethodTests.transfer(nonce: 2 * parent.number + $0) }
        let block = Block(header: header, body: BlockBody(transactions: transactions))
        var batch = WriteBatch()
        batch.put(block: block, receipts: receipts, totalDifficulty: 1)
        batch.putCanonical(block)
        batch.putHead(block.hash)
        try node.chain.store.write(batch, durable: false)
        return block
    }

    private static func reader(_ node: TestNode) -> ChainReader {
        ChainReader(store: node.chain, config: node.genesis.config, isExecuted: true, author: { $0.beneficiary })
    }

    @Test(arguments: [(0, 0), (4, 0), (0, 100_000)])
    func theMostLogsFitIntoAResultAndIntoNotifications(topics: Int, dataBytes: Int) {
        var header = Header()
        header.number = 0xfff_ffff
        header.timestamp = 0xffff_ffff
        let body = BlockBody(transactions: Array(repeating: EthMethodTests.transfer(), count: 0x1001))
        let position = TransactionPosition(block: Block(header: header, body: body), index: 0x1000)
        let log = Log(
            address: .zero, topics: Array(repeating: .zero, count: topics), data: Array(repeating: 1, count: dataBytes))
        let count = Self.gas / (375 * (1 + topics) + 8 * dataBytes)
        let text = JSONWriter.text { $0.log(log, count, in: position) }
        #expect(count * (text.count + 1) <= LogScan.maxBlockBytes)
        let notification = Notices([text], for: SubscriptionID.random()).frames.readableBytes
        #expect(notification <= text.count + Notices.envelopeBytes)
        #expect(count * notification + RPCOptions().maxBodyBytes <= RPCOptions().maxHeldBytes)
    }

    @Test func aFiltersPollEndsWithTheBlockThatFillsIt() throws {
        let node = try TestNode()
        let chain = Self.reader(node)
        let filter = try LogFilter(JSONReader.read(Array("{}".utf8)))
        var scan = ChangeScan(filter, after: try ChainTrail(atHeadOf: chain, nil), nil)
        try Self.append(Array(repeating: Self.emptyLog, count: 20_000), to: node)
        #expect(try scan.advance(on: chain))
        #expect(scan.text.count { $0 == UInt8(ascii: "{") } == 20_001)
    }

    @Test func aSubscriberGetsMoreLogsOfOneBlockThanItsBacklogHolds() async throws {
        let node = try TestNode()
        var options = RPCOptions()
        options.maxBacklogBytes = 100_000
        let log = Log(address: Self.emptyLog.address, data: Array(repeating: 1, count: 10_000))
        try await withServer(node, options) { (client) async throws in
            try await StreamClient.webSocket(port: client.http.port) { socket in
                for filter in ["{}", #"{"address":"\#(log.address)"}"#] {
                    _ = try await socket.subscribe(#""logs",\#(filter)"#)
                }
                try Self.append(Array(repeating: log, count: 499), to: node)
                node.chainChanged()
                for _ in 0..<1_000 { try #require(try await socket.receive().opcode == 1) }
            }
        }
    }

    @Test func theBacklogHoldsTwoBurstsUntilTheClientHasCaughtUp() {
        var backlog = NoticeBacklog(maxBytes: 100)
        let rounds: [(burst: Int, waiting: Int, isAdmitted: Bool)] = [
            (1_000, 0, true), (1, 1_000, true), (1, 2_100, true), (1, 2_101, false), (1, 100, true), (1, 103, false),
        ]
        for round in rounds {
            let isAdmitted = backlog.admits(Notices([], for: "", burstBytes: round.burst), waitingBytes: round.waiting)
            #expect(isAdmitted == round.isAdmitted, "\(round)")
        }
    }

    @Test func theTraceLimitGrowsWithTheBlocksGas() async throws {
        let limits = CallLimits(RPCOptions()) { false }
        #expect(limits.maxTraceBytes(ofBlockWithGas: 0) == RPCOptions().maxResponseBytes)
        #expect(limits.maxTraceBytes(ofBlockWithGas: .max) == BlockLimits.maxResultBytes)

        let node = try TestContract.node()
        for nonce in 0..<UInt64(28) {
            let call = EthMethodTests.transfer(nonce: nonce, to: TestContract.loop.address, gasLimit: 1_000_000)
            _ = try await node.submit(PooledTransaction(call))
        }
        try #require(try node.seal().header.gasUsed == 28_000_000)
        for (method, parameters) in [
            ("debug_traceBlockByNumber", #""0x1",{"tracer":"callTracer"}"#), ("trace_block", #""0x1""#),
        ] {
            let request = #"{"jsonrpc":"2.0","id":1,"method":"\#(method)","params":[\#(parameters)]}"#
            let size = try await withServer(node) { try await $0.http.post(request).body.count }
            for (limit, fits) in [(size * 3 / 4, true), (size / 3, false)] {
                var options = RPCOptions()
                options.maxResponseBytes = limit
                let response = try await withServer(node, options) { try await $0.answer(method, parameters) }
                #expect((response["result"]?.array?.count == 28) == fits, "\(method), \(limit) bytes")
            }
        }
    }

    @Test func theReplayCacheHoldsABlockOfTransfers() throws {
        let node = try TestContract.node()
        let limits = CallLimits(RPCOptions()) { false }
        var site = try CallSite(after: try node.seal().header, Self.reader(node), limits)
        let changes = try site.changes(of: RecoveredTransaction(recovering: EthMethodTests.transfer()))
        try #require(changes != nil)
        var prefix = ReplayedPrefix()
        for index in 0..<Self.gas / 12_000 { prefix.add(changes, at: index) }
        #expect(prefix.changes.count == Self.gas / 12_000)
        let cache = ReplayCache(maxBytes: ReplayedPrefix.cacheBytes)
        cache.insert(prefix, bytes: ReplayedPrefix.maxBytes, for: .zero)
        #expect(cache[.zero] != nil)
    }

    @Test func theBlockCacheHoldsABlockOfTransfersWithItsReceipts() {
        let count = Self.gas / 12_000
        let body = BlockBody(transactions: Array(repeating: EthMethodTests.transfer(), count: count))
        let block = Block(header: Header(), body: body)
        let receipts = (1...count).map { Receipt(type: 2, status: .succeeded, cumulativeGasUsed: UInt64($0) * 12_000) }
        let cache = BlockCache()
        cache.insert(BlockCache.Entry(block))
        cache.update(block.hash) { $0.receipts = IndexedReceipt.all(receipts) }
        #expect(cache[block.hash]?.receipts?.count == count)
    }

    @Test func receiptsThatExceedTheCacheAreReadOneByOne() throws {
        let node = try TestNode()
        let chain = Self.reader(node)
        let log = Log(address: Self.emptyLog.address, data: Array(repeating: 1, count: 20 << 20))
        let block = try Self.append([log], to: node)
        let mined = try #require(try chain.minedTransaction(in: .latest, at: 1))
        for _ in 0..<2 {
            #expect(try chain.receipt(of: mined).firstLogIndex == 1)
            #expect(chain.recentBlocks[block.hash]?.hasOversizedReceipts == true)
        }
    }
}
