import StarlingBlocks
import StarlingJSONRPC
import StarlingNodeRPC
import StarlingPrimitives
import StarlingStorage
import StarlingSync
import StarlingTestVectors
import Testing

/// What an indexer knows from what it was told. It finds gaps and duplicates.
private struct Indexer {
    /// The parent of each block.
    private(set) var parents: [String: String] = [:]
    private(set) var tip = ""
    /// The logs of the canonical chain, by block.
    private(set) var logs: Set<String> = []
    private(set) var removedCount = 0

    init(genesis: Hash32) {
        tip = genesis.description
        parents[tip] = ""
    }

    mutating func take(head: JSONValue) throws {
        let (hash, parent) = (try #require(head["hash"]?.string), try #require(head["parentHash"]?.string))
        #expect(parents[hash] == nil, "block \(hash) twice")
        #expect(parents[parent] != nil, "a gap before \(hash)")
        parents[hash] = parent
        tip = hash
    }

    mutating func take(log: JSONValue) throws {
        let hash = try #require(log["blockHash"]?.string)
        if log["removed"] == .bool(true) {
            #expect(logs.remove(hash) != nil, "a log is removed that wasn't there")
            removedCount += 1
        } else {
            #expect(logs.insert(hash).inserted, "a log twice")
        }
    }

    /// The hashes of the chain, the newest first, without the genesis block.
    var chain: [String] {
        var (hash, chain) = (tip, [String]())
        while let parent = parents[hash], !parent.isEmpty {
            chain.append(hash)
            hash = parent
        }
        return chain
    }
}

@Suite("Subscriptions", .timeLimit(.minutes(1)))
struct SubscriptionTests {
    @Test("1,000 blocks of a chain with reorganizations: no gap, no duplicate, removed logs told")
    func thousandBlocks() async throws {
        let node = try TestNode()
        var chain = try BranchingChain(node.chain, seed: 1)
        try await withServer(node) { (client) async throws in
            try await StreamClient.webSocket(port: client.http.port) { socket in
                let heads = try await socket.subscribe("\"newHeads\"")
                let logs = try await socket.subscribe(#""logs",{"address":"\#(BranchingChain.contract)"}"#)
                let filter = try await client.result("eth_newFilter", #"{"topics":[]}"#).string ?? ""
                let blocks = try await client.result("eth_newBlockFilter").string ?? ""
                var (told, polled) = (
                    Indexer(genesis: node.profile.genesisHash), Indexer(genesis: node.profile.genesisHash)
                )
                var hashes: [String] = []
                while chain.blocks.count < 1000 {
                    for _ in 0..<(1 + chain.blocks.count % 23) { try chain.advance() }
                    node.chainChanged()
                    if chain.blocks.count % 5 == 0 {
                        for log in try await client.result("eth_getFilterChanges", "\"\(filter)\"").array ?? [] {
                            try polled.take(log: log)
                        }
                        hashes += (try await client.result("eth_getFilterChanges", "\"\(blocks)\"").array ?? [])
                            .compactMap(\.string)
                    }
                }
                let expected = chain.blocks.map(\.hash.description)
                while told.tip != expected.last || told.logs != Set(expected) {
                    let notice = try await socket.next()
                    let result = try #require(notice["params"]?["result"])
                    switch notice["params"]?["subscription"]?.string {
                    case heads: try told.take(head: result)
                    case logs: try told.take(log: result)
                    default: Issue.record("\(notice)")
                    }
                }
                #expect(told.chain == expected.reversed())
                #expect(chain.removedCount > 50 && told.removedCount > 0)
                for log in try await client.result("eth_getFilterChanges", "\"\(filter)\"").array ?? [] {
                    try polled.take(log: log)
                }
                #expect(polled.logs == Set(expected))
                hashes += (try await client.result("eth_getFilterChanges", "\"\(blocks)\"").array ?? [])
                    .compactMap(\.string)
                #expect(Set(hashes).count == hashes.count && Set(hashes).isSuperset(of: expected))
                #expect(try await client.result("eth_getFilterChanges", "\"\(blocks)\"").array == [])
            }
        }
    }

    @Test("a head is told with the members of a header, and the same text to all")
    func newHeads() async throws {
        let node = try TestNode()
        try await withServer(node) { (client) async throws in
            try await StreamClient.webSocket(port: client.http.port) { first in
                try await StreamClient.webSocket(port: client.http.port) { second in
                    let ids = [try await first.subscribe("\"newHeads\""), try await second.subscribe("\"newHeads\"")]
                    let other = try await second.subscribe("\"newHeads\"")
                    #expect(other != ids[1])
                    let head = try node.seal()
                    let told = try await first.notification(ids[0])
                    #expect(told["hash"]?.string == head.hash.description && told["number"]?.string == "0x1")
                    #expect(told["transactions"] == nil && told["parentHash"] != nil && told["logsBloom"] != nil)
                    var received: Set<String> = []
                    for _ in 0..<2 {
                        let notice = try await second.next()
                        #expect(notice["params"]?["result"] == told)
                        received.insert(notice["params"]?["subscription"]?.string ?? "")
                    }
                    #expect(received == [ids[1], other])

                    #expect(try await second.call("eth_unsubscribe", "\"\(ids[1])\"")["result"] == .bool(true))
                    let again = try await second.call("eth_unsubscribe", "\"\(ids[1])\"")
                    #expect(again["error"]?["message"]?.string == "subscription not found")
                    try node.seal()
                    #expect(try await second.notification(other)["number"]?.string == "0x2")
                    #expect(try await first.notification(ids[0])["number"]?.string == "0x2")
                }
            }
        }
    }

    @Test func pendingTransactions() async throws {
        let node = try TestNode()
        try await withServer(node) { (client) async throws in
            try await StreamClient.webSocket(port: client.http.port) { socket in
                let filter = try await client.result("eth_newPendingTransactionFilter").string ?? ""
                let hashes = try await socket.subscribe("\"newPendingTransactions\"")
                let transaction = EthMethodTests.transfer()
                _ = try await client.result("eth_sendRawTransaction", EthMethodTests.send(transaction))
                #expect(try await socket.notification(hashes).string == transaction.hash.description)
                #expect(try await socket.call("eth_unsubscribe", "\"\(hashes)\"")["result"] == .bool(true))

                let whole = try await socket.subscribe("\"newPendingTransactions\",true")
                let second = EthMethodTests.transfer(nonce: 1)
                _ = try await client.result("eth_sendRawTransaction", EthMethodTests.send(second))
                let told = try await socket.notification(whole)
                #expect(told == (try await client.result("eth_getTransactionByHash", "\"\(second.hash)\"")))
                let changes = try await client.result("eth_getFilterChanges", "\"\(filter)\"")
                #expect(changes.array?.map(\.string) == [transaction.hash.description, second.hash.description])
            }
        }
    }

    @Test("receipts of new blocks, of all transactions or of some")
    func transactionReceipts() async throws {
        let node = try TestNode()
        try await withServer(node) { (client) async throws in
            try await StreamClient.webSocket(port: client.http.port) { socket in
                let transactions = (0..<3).map { EthMethodTests.transfer(nonce: $0) }
                let all = try await socket.subscribe("\"transactionReceipts\"")
                let one = try await socket.subscribe(
                    #""transactionReceipts",{"transactionHashes":["\#(transactions[1].hash)"]}"#)
                // A block without transactions isn't told.
                try node.seal()
                for transaction in transactions {
                    _ = try await client.result("eth_sendRawTransaction", EthMethodTests.send(transaction))
                }
                let block = try node.seal()
                let receipts = try await client.result("eth_getBlockReceipts", "\"\(block.hash)\"")
                var told: [String: JSONValue] = [:]
                for _ in 0..<2 {
                    let notice = try await socket.next()["params"]
                    told[notice?["subscription"]?.string ?? ""] = notice?["result"]
                }
                #expect(receipts.array?.count == 3 && told[all] == receipts)
                #expect(told[one]?.array == receipts.array.map { [$0[1]] })
                let wrong = try await socket.call("eth_subscribe", #""transactionReceipts",{"hashes":[]}"#)
                #expect(wrong["error"]?["message"]?.string?.contains("unknown field 'hashes'") == true)
            }
        }
    }

    @Test func syncing() async throws {
        let node = try TestNode()
        try await withServer(node) { (client) async throws in
            try await StreamClient.webSocket(port: client.http.port) { socket in
                let id = try await socket.subscribe("\"syncing\"")
                node.change { $0.sync = .init(current: 5, target: 9) }
                node.chainChanged()
                let told = try await socket.notification(id)
                #expect(told["syncing"] == .bool(true) && told["status"]?["HighestBlock"]?.int == 9)
                node.change { $0.sync = nil }
                node.chainChanged()
                #expect(try await socket.notification(id) == .bool(false))
            }
        }
    }

    @Test func whatIsRefused() async throws {
        try await withServer(try TestNode()) { (client) async throws in
            let error = try await client.error("eth_subscribe", "\"newHeads\"")
            #expect(error == RPCError(code: -32601, message: "notifications not supported"))
            #expect(try await client.error("eth_getFilterChanges", "\"0x1\"").message == "filter not found")
            #expect(try await client.result("eth_uninstallFilter", "\"0x1\"") == .bool(false))
            #expect(try await client.error("eth_newFilter", #"{"fromBlock":"pending"}"#).code == -32602)
            try await StreamClient.webSocket(port: client.http.port) { socket in
                let unknown = try await socket.call("eth_subscribe", "\"oldHeads\"")
                #expect(unknown["error"]?["message"]?.string == "no \"oldHeads\" subscription in eth namespace")
                let wrong = try await socket.call("eth_subscribe", #""logs",{"address":"0x1"}"#)
                #expect(wrong["error"]?["code"]?.int == -32602)
                let call = #"{"jsonrpc":"2.0","id":1,"method":"eth_subscribe","params":["newHeads"]}"#
                try await socket.send("[" + Array(repeating: call, count: 1000).joined(separator: ",") + "]")
                #expect(try await socket.next().array?.allSatisfy { $0["result"] != nil } == true)
                for _ in 0..<24 { _ = try await socket.subscribe("\"newHeads\"") }
                #expect(try await socket.call("eth_subscribe", "\"newHeads\"")["error"]?["code"]?.int == -32005)
            }
            // The next connection has room again.
            let id = try await StreamClient.webSocket(port: client.http.port) { try await $0.subscribe("\"newHeads\"") }
            #expect(id.hasPrefix("0x"))
        }
    }

    @Test("who doesn't read loses the connection, with the reason at its end")
    func slowReader() async throws {
        let node = try TestNode()
        var chain = try BranchingChain(node.chain, seed: 3)
        var options = RPCOptions()
        options.maxBacklogBytes = 100_000
        try await withServer(node, options) { (client) async throws in
            try await StreamClient.webSocket(port: client.http.port) { socket in
                for _ in 0..<300 { _ = try await socket.subscribe("\"newHeads\"") }
                // Some 200 KB for each block.
                for _ in 0..<200 {
                    try chain.advance()
                    node.chainChanged()
                    try await Task.sleep(for: .milliseconds(2))
                }
                var frame = try await socket.receive()
                while frame.opcode == 1 { frame = try await socket.receive() }
                #expect(frame == .init(opcode: 8, bytes: [0x03, 0xf0] + "the client reads too slowly".utf8))
            }
            // Others aren't concerned.
            #expect(try await client.result("eth_blockNumber").string != nil)
        }
    }
}
