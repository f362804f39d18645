import StarlingBlocks
import StarlingKeyValue
import StarlingNodeRPC
import StarlingPrimitives
import StarlingStorage
import StarlingTestChains
import StarlingTestVectors
import Synchronization
import Testing

@testable import StarlingJSONRPC

/// A store that refuses writes once it is frozen, as a read-only database does.
private final class FreezableStore: KeyValueStore {
    private let inner = MemoryStore()
    let isFrozen = Atomic(false)

    func get(_ key: [UInt8], in column: Column) -> [UInt8]? { inner.get(key, in: column) }

    func write(_ batch: WriteBatch, durable: Bool) throws(StorageError) {
        guard !isFrozen.load(ordering: .relaxed) else { throw .notWritable(path: "test", reason: "frozen") }
        inner.write(batch, durable: durable)
    }

    func snapshot() throws(StorageError) -> any KeyValueReader { inner.snapshot() }

    func scan(_ column: Column, from start: [UInt8]?, reverse: Bool, limit: Int, _ body: ([UInt8], [UInt8]) -> Bool) {
        inner.scan(column, from: start, reverse: reverse, limit: limit, body)
    }
}

@Suite("Block reads: stored senders, the block cache and single receipts")
struct BlockReadTests {
    /// Seals a block of three transfers from different accounts.
    private func sealTransfers(_ node: TestNode) async throws -> Block {
        for account in 0..<3 { _ = try await node.submit(PooledTransaction(EthMethodTests.transfer(from: account))) }
        return try #require(try node.chain.block(try node.seal().hash))
    }

    /// Adds empty canonical blocks after the head, without executing them.
    private func bury(_ node: TestNode, under count: Int) throws {
        var parent = try #require(try node.chain.head()).header
        var batch = WriteBatch()
        for _ in 0..<count {
            var header = Header()
            (header.number, header.parentHash) = (parent.number + 1, parent.hash)
            let block = Block(header: header, body: BlockBody())
            batch.put(block: block, receipts: [], totalDifficulty: 1)
            batch.putCanonical(block)
            batch.putHead(block.hash)
            parent = header
        }
        try node.chain.store.write(batch, durable: false)
    }

    private func change(_ node: TestNode, _ body: (inout WriteBatch) throws -> Void) throws {
        var batch = WriteBatch()
        try body(&batch)
        try node.chain.store.write(batch, durable: false)
    }

    /// The transactions and the receipts of a block, after checking that every method returns the same objects.
    private func objects(of block: Block, _ client: RPCClient) async throws -> [JSONValue] {
        var (transactions, receipts) = ([JSONValue](), [JSONValue]())
        for (index, transaction) in block.transactions.enumerated() {
            transactions.append(try await client.result("eth_getTransactionByHash", #""\#(transaction.hash)""#))
            receipts.append(try await client.result("eth_getTransactionReceipt", #""\#(transaction.hash)""#))
            let position = #""\#(block.hash)","0x\#(index)""#
            #expect(try await client.result("eth_getTransactionByBlockHashAndIndex", position) == transactions.last)
        }
        let whole = try await client.result("eth_getBlockByHash", #""\#(block.hash)",true"#)
        #expect(whole["transactions"]?.array == transactions)
        #expect(try await client.result("eth_getBlockReceipts", #""\#(block.hash)""#).array == receipts)
        return transactions + receipts
    }

    private func expectSenders(_ senders: [Address], of block: Block, on node: TestNode) async throws {
        let found = try await withServer(node) { try await objects(of: block, $0) }
        #expect(found.map { $0["from"]?.string } == (senders + senders).map(\.description))
    }

    /// No signature gives these senders, so the responses show that none was recovered.
    @Test(arguments: [0, 20, 200]) func everyMethodUsesTheStoredSenders(depth: Int) async throws {
        let node = try TestNode()
        let block = try await sealTransfers(node)
        #expect(try SenderTable(node.chain).senders(of: block.id) == block.transactions.map { try $0.sender() })
        try bury(node, under: depth)
        let planted = (5..<8).map { DevAccounts.address($0) }
        try change(node) { $0.put(senders: planted, of: block.id) }
        try await expectSenders(planted, of: block, on: node)
    }

    @Test(arguments: [0, 200], [false, true])
    func missingOrDamagedSendersAreRecoveredAndStored(depth: Int, isDamaged: Bool) async throws {
        let node = try TestNode()
        let block = try await sealTransfers(node)
        try bury(node, under: depth)
        try change(node) { batch in
            try node.chain.store.scan(.senders) { key, value in
                if isDamaged {
                    batch.put(.senders, key, [~value[0]] + value[1...])
                } else {
                    batch.delete(.senders, key)
                }
                return true
            }
        }
        #expect(try SenderTable(node.chain).senders(of: block.id) == nil)
        let senders = try block.transactions.map { try $0.sender() }
        try await expectSenders(senders, of: block, on: node)
        #expect(try SenderTable(node.chain).senders(of: block.id) == senders)
    }

    @Test func aReadOnlyStoreServesBlocksWithoutStoredSenders() async throws {
        let store = FreezableStore()
        let node = try TestNode(store: store)
        let block = try await sealTransfers(node)
        try change(node) { $0.delete(.senders, from: [], to: nil) }
        store.isFrozen.store(true, ordering: .relaxed)
        try await expectSenders(try block.transactions.map { try $0.sender() }, of: block, on: node)
        #expect(try SenderTable(node.chain).senders(of: block.id) == nil)
    }

    @Test(arguments: [false, true]) func onlyADevelopmentChainBackfillsAnImpersonatedSender(isDevelopment: Bool) throws
    {
        let node = try TestNode()
        let sender = DevAccounts.address(9)
        let transaction = DynamicFeeTransaction(
            chainID: 1, nonce: 0, maxPriorityFeePerGas: 1, maxFeePerGas: 2, gasLimit: 21_000, to: nil
        ).unsigned(from: sender)
        var header = Header()
        header.number = 1
        let block = Block(header: header, body: BlockBody(transactions: [transaction]))
        try change(node) { batch in
            let receipt = Receipt(type: 2, status: .succeeded, cumulativeGasUsed: 21_000)
            batch.put(block: block, receipts: [receipt], totalDifficulty: 1)
            batch.putCanonical(block)
        }
        let chain = ChainReader(
            store: node.chain, config: node.genesis.config, isExecuted: true, author: { $0.beneficiary },
            allowsImpersonation: isDevelopment)
        #expect(chain.senders(of: block) == [isDevelopment ? sender : nil])
        #expect(try SenderTable(node.chain).senders(of: block.id) == (isDevelopment ? [sender] : nil))
    }

    @Test(arguments: [(0, true), (200, false)])
    func onlyRecentBlocksAreCached(depth: Int, isCached: Bool) async throws {
        let store = WatchedStore()
        let node = try TestNode(store: store)
        let block = try await sealTransfers(node)
        try bury(node, under: depth)
        try await withServer(node) { client in
            let first = try await objects(of: block, client)
            store.watch()
            #expect(try await objects(of: block, client) == first)
        }
        #expect(store.readColumns.isDisjoint(with: ["bodies", "receipts", "senders"]) == isCached)
    }

    @Test func aRepeatedFeeHistoryReadsNoBlock() async throws {
        let store = WatchedStore()
        let node = try TestNode(store: store)
        _ = try await sealTransfers(node)
        try bury(node, under: 200)
        try await withServer(node) { client in
            _ = try await client.result("eth_feeHistory", #""0x1","0x1""#)
            let first = try await client.result("eth_feeHistory", #""0x1","0x1",[50]"#)
            #expect(first["reward"]?.array?.first?.array?.first?.string ?? "0x0" != "0x0")
            store.watch()
            #expect(try await client.result("eth_feeHistory", #""0x1","0x1",[50]"#) == first)
        }
        #expect(store.readColumns.isDisjoint(with: ["bodies", "receipts"]))
    }

    /// The other transactions of the stored body are replaced by items that don't decode.
    @Test func oneReceiptOfAnOldBlockDecodesNoOtherTransaction() async throws {
        let node = try TestNode()
        let block = try await sealTransfers(node)
        try bury(node, under: 20)
        let wanted = block.transactions[1]
        var body = try #require(try node.chain.encodedBody(block.hash))
        for other in [block.transactions[0], block.transactions[2]] {
            body[try #require(body.firstRange(of: other.encoded)).lowerBound] = 0x7f
        }
        try change(node) { $0.put(body: body, number: block.number, hash: block.hash) }
        try await withServer(node) { (client) async throws in
            let receipt = try await client.result("eth_getTransactionReceipt", #""\#(wanted.hash)""#)
            #expect(receipt["transactionIndex"]?.string == "0x1")
            // The recipient's transfer to itself costs less from Amsterdam on.
            let isCheaper = try TestFork.isAmsterdam && wanted.sender() == wanted.to
            #expect(receipt["gasUsed"]?.uint64 == (isCheaper ? 12_000 : 21_000))
            #expect(try await client.error("eth_getBlockByHash", #""\#(block.hash)",false"#).code == -32603)
        }
    }

    @Test(arguments: [false, true]) func aCachedBlockDisappearsWithTheStoredOne(isPruned: Bool) async throws {
        let node = try TestNode()
        let block = try await sealTransfers(node)
        try node.seal()
        let (hash, receipt) = (#""\#(block.hash)""#, #""\#(block.transactions[0].hash)""#)
        try await withServer(node) { (client) async throws in
            _ = try await objects(of: block, client)
            if isPruned {
                _ = try node.chain.dropHistory(below: 2, limit: 10)
                #expect(try await client.error("eth_getBlockByHash", hash + ",true").code == 4444)
                #expect(try await client.error("eth_getTransactionByBlockHashAndIndex", hash + #","0x0""#).code == 4444)
            } else {
                try await node.setHead(block.header.parentHash)
                try change(node) { try node.chain.forget(block.id, in: &$0) }
                #expect(try await client.result("eth_getBlockByHash", hash + ",true") == .null)
            }
            #expect(try await client.result("eth_getTransactionReceipt", receipt) == .null)
        }
    }

    @Test func theCacheIsBoundedInBytesAndInEntries() {
        func entry(_ number: UInt64, logBytes: Int) -> BlockCache.Entry {
            var header = Header()
            header.number = number
            var entry = BlockCache.Entry(Block(header: header, body: BlockBody()))
            let log = Log(address: Address(), data: [UInt8](repeating: 1, count: logBytes))
            entry.receipts = IndexedReceipt.all([Receipt(type: 0, status: .failed, cumulativeGasUsed: 1, logs: [log])])
            return entry
        }
        func kept(of entries: [BlockCache.Entry]) -> [UInt64] {
            let cache = BlockCache(maxBytes: 1_000_000)
            for entry in entries {
                // An entry grows when its receipts are read.
                cache.insert(BlockCache.Entry(entry.block))
                cache.insert(entry)
            }
            return entries.filter { cache[$0.block.hash]?.receipts != nil }.map(\.block.number)
        }
        #expect(kept(of: (0..<20).map { entry($0, logBytes: 100_000) }) == Array(11..<20))
        #expect(kept(of: (0..<300).map { entry($0, logBytes: 0) }) == Array(44..<300))
        #expect(kept(of: [entry(0, logBytes: 0), entry(1, logBytes: 900_000)]) == [0])
    }

    @Test func latestIsABlockWithABodyWhileOnlyHeadersHaveJoined() async throws {
        let node = try TestNode()
        let block = try await sealTransfers(node)
        try change(node) {
            $0.delete(.bodies, from: [0, 0, 0, 0, 0, 0, 0, 1], to: nil)
            try ChainHistory(node.chain).addGap(1...block.number, to: &$0)
        }
        try await withServer(node) { (client) async throws in
            #expect(try await client.result("eth_getBlockByNumber", #""latest",false"#)["number"]?.string == "0x0")
            #expect(try await client.result("eth_getBlockTransactionCountByNumber", #""latest""#).string == "0x0")
            #expect(try await client.result("eth_blockNumber").string == "0x0")
            #expect(try await client.result("eth_maxPriorityFeePerGas", "").string == "0xf4240")
            #expect(try await client.result("eth_feeHistory", #""0x4","latest",[50]"#)["oldestBlock"]?.string == "0x0")
        }
    }

    @Test func aKnownTransactionsReceiptIsAnErrorDuringABackfill() async throws {
        let node = try TestNode()
        let block = try await sealTransfers(node)
        try change(node) {
            $0.delete(.receipts, from: [], to: nil)
            try ChainHistory(node.chain).addGap(1...block.number, to: &$0)
        }
        try await withServer(node) { (client) async throws in
            let error = try await client.error("eth_getTransactionReceipt", #""\#(block.transactions[0].hash)""#)
            #expect(error.message.hasPrefix("the receipt isn't available yet"))
        }
    }
}
