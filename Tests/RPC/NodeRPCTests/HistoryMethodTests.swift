import StarlingBlocks
import StarlingEthNode
import StarlingExecution
import StarlingJSONRPC
import StarlingKeyValue
import StarlingPrimitives
import StarlingStorage
import StarlingTestVectors
import Testing

@testable import StarlingNodeRPC
@testable import StarlingSync

@Suite("Blocks whose history was dropped, and the stages of a download")
struct HistoryMethodTests {
    @Test("a dropped body is go-ethereum's error 4444; earliest is the first whole block")
    func pruned() async throws {
        let node = try TestNode()
        for _ in 0..<5 { try node.seal() }
        #expect(try node.chain.dropHistory(below: 3, limit: 100) == 3)
        try await withServer(node) { (client) async throws in
            let error = try await client.error("eth_getBlockByNumber", #""0x2", false"#)
            #expect(error == RPCError(code: 4444, message: "pruned history unavailable"))
            let range = try await client.answer("eth_getBlockByNumber", #""0x2", false"#)["error"]?["data"]
            #expect(range?["oldestBlock"]?.string == "0x3" && range?["newestBlock"]?.string == "0x5")
            #expect(try await client.error("eth_getBlockReceipts", #""0x1""#).code == 4444)
            #expect(try await client.result("eth_getBlockByNumber", #""earliest", false"#)["number"]?.string == "0x3")
            #expect(try await client.result("eth_getBlockByNumber", #""0x9", false"#) == .null)
        }
    }

    /// As if peers had sent a state without accounts.
    private func putState(after number: UInt64, in chain: ChainStore) throws {
        var batch = WriteBatch()
        batch.deleteState()
        let hash = try #require(try chain.canonicalHash(number))
        batch.finishState(after: BlockID(number: number, hash: hash), root: .emptyTrieRoot)
        try chain.store.write(batch, durable: false)
    }

    @Test("while the state is behind the head, errors say which blocks have one", arguments: [true, false])
    func stateBehind(_ isExecuting: Bool) async throws {
        let node = try TestNode(executor: isExecuting ? TransferExecutor() : nil)
        for _ in 0..<5 { try node.seal() }
        try putState(after: 3, in: node.chain)
        let end =
            "the state of block 3, and "
            + (isExecuting ? "is catching up to block 5" : "stores later blocks without executing them")
        try await withServer(node) { (client) async throws in
            let account = #""\#(Address())""#
            #expect(try await client.result("eth_getBalance", account + #","0x3""#).string != nil)
            var calls = [
                ("eth_getBalance", account), ("eth_getTransactionCount", account), ("eth_getCode", account),
                ("eth_getStorageAt", account + #","0x0""#), ("eth_getProof", account + ",[]"),
            ]
            if isExecuting { calls.append(("eth_call", "{}")) }
            for (method, parameters) in calls {
                let error = try await client.error(method, parameters + #","latest""#)
                #expect(error.code == -32000 && error.message.hasPrefix("historical state "), "\(method)")
                #expect(error.message.hasSuffix(end), "\(method)")
            }
        }
    }

    @Test("a balance after the newest block waits for its state, which comes a moment later")
    func stateComes() async throws {
        let node = try TestNode()
        for _ in 0..<2 { try node.seal() }
        try putState(after: 1, in: node.chain)
        try await withServer(node) { (client) async throws in
            async let balance = client.result("eth_getBalance", #""\#(Address())""#)
            // Without the wait, the answer is an error before this.
            try await Task.sleep(for: .milliseconds(200))
            try putState(after: 2, in: node.chain)
            #expect(try await balance.string == "0x0")
        }
    }

    @Test("a chain that is ahead of its bodies is still syncing")
    func bodiesBehindHead() async throws {
        let node = try TestNode()
        node.change { $0.chain.bodies = DownloadProgress(current: 3, target: 5) }
        try await withServer(node) { (client) async throws in
            let sync = try await client.result("eth_syncing")
            #expect(sync["currentBlock"]?.string == "0x3" && sync["highestBlock"]?.string == "0x5")
        }
    }

    @Test func backfillIsHiddenFromConsensusClientsAndOnceItHasResumed() async throws {
        let node = try TestNode()
        node.change { $0.chain.bodies = DownloadProgress(current: 3, target: 5) }
        let engine = try #require(RPCMethod.enginePort.first { $0.name == "eth_syncing" })
        try await withServer(node, methods: [RPCMethod("eth_engineSyncing", [], "", engine.body)]) {
            (client) async throws in
            #expect(try await client.result("eth_engineSyncing") == .bool(false))
            node.change { $0.chain.sync.isBackfillResumed = true }
            #expect(try await client.result("eth_syncing") == .bool(false))
        }
    }

    @Test func stages() async throws {
        let node = try TestNode()
        node.change {
            $0.sync = DownloadProgress(current: 0, target: 200)
            $0.chain.phases = [
                SyncPhase(kind: .headers, done: 100, total: 200, rate: 10),
                SyncPhase(kind: .bodies, done: 0, total: 200),
            ]
        }
        try await withServer(node) { (client) async throws in
            let stages = try #require(try await client.result("eth_syncing")["stages"]?.array)
            #expect(stages.map { $0["name"]?.string } == ["headers", "bodies"])
            #expect(stages[0]["secondsLeft"] == .number("10") && stages[0]["block"]?.string == "0x64")
            #expect(stages[1]["secondsLeft"] == nil, "nobody knows yet")
        }
    }
}
