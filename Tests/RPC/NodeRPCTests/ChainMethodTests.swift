import StarlingBlocks
import StarlingEthCrypto
import StarlingEthRPC
import StarlingExecution
import StarlingGossip
import StarlingPrimitives
import StarlingRLP
import StarlingStorage
import StarlingTestChains
import StarlingTestVectors
import Testing

@testable import StarlingJSONRPC
@testable import StarlingNodeRPC

@Suite("What go-ethereum's methods show of the chain beyond blocks")
struct ChainMethodTests {
    /// With all methods, also those that change the node.
    private static func withAll<Value>(
        _ node: TestNode, _ body: (RPCClient) async throws -> Value
    ) async throws -> Value {
        var options = RPCOptions()
        options.namespaces = RPCMethod.namespaces
        return try await withServer(node, options, body)
    }

    private static func call(_ contract: TestContract, nonce: UInt64) -> Transaction {
        EthMethodTests.transfer(nonce: nonce, to: contract.address, value: .zero, gasLimit: 100_000 + TestFork.slotGas)
    }

    @Test func headersAndEncodings() async throws {
        let node = try TestNode()
        let transaction = EthMethodTests.transfer()
        try await withServer(node) { (client) async throws in
            _ = try await client.result("eth_sendRawTransaction", EthMethodTests.send(transaction))
            let raw = "0x" + Hex.encode(transaction.encoded)
            #expect(try await client.result("debug_getRawTransaction", #""\#(transaction.hash)""#).string == raw)
            let head = try node.seal()
            let stored = try #require(try node.chain.block(head.hash))
            let hash = #""\#(head.hash)""#

            let header = try #require(try await client.result("eth_getHeaderByNumber", #""latest""#).object)
            #expect(try await client.result("eth_getHeaderByHash", hash).object == header)
            let block = try #require(try await client.result("eth_getBlockByHash", hash).object)
            #expect(header.allSatisfy { block[$0.key] == $0.value })
            let others =
                ["size", "totalDifficulty", "transactions", "uncles"] + (TestFork.isAmsterdam ? ["withdrawals"] : [])
            #expect(Set(block.keys).subtracting(header.keys) == Set(others))

            #expect(try await client.result("debug_getRawBlock", hash).string == "0x" + Hex.encode(stored.rlp))
            #expect(try await client.result("debug_getRawHeader", hash).string == "0x" + Hex.encode(head.header.rlp))
            for (method, parameters) in [
                ("eth_getRawTransactionByHash", #""\#(transaction.hash)""#),
                ("eth_getRawTransactionByBlockNumberAndIndex", #""0x1","0x0""#),
                ("eth_getRawTransactionByBlockHashAndIndex", hash + #","0x0""#),
            ] { #expect(try await client.result(method, parameters).string == raw, "\(method)") }
            #expect(
                try await client.result("eth_getRawTransactionByBlockNumberAndIndex", #""0x1","0x1""#).string == "0x")
            #expect(try await client.result("eth_getHeaderByNumber", #""0x2""#) == .null)
            #expect(try await client.result("eth_getHeaderByNumber", #""pending""#) == .null)
            #expect(try await client.result("eth_getUncleByBlockNumberAndIndex", #""0x1","0x0""#) == .null)
            #expect(try await client.result("eth_getBlockAccessList", #""pending""#) == .null)
            #expect(try await client.error("debug_getRawBlockAccessList", #""0x2""#).code == -32001)
            if TestFork.isAmsterdam {
                let accounts = try await client.result("eth_getBlockAccessList", #""latest""#).array ?? []
                #expect(accounts.contains { $0["address"]?.string == transaction.to?.description })
            } else {
                #expect(try await client.error("eth_getBlockAccessList", #""latest""#).code == -32001)
            }
        }
    }

    @Test("a transaction is filled in as a wallet would, and its receipt comes with the block")
    func fillAndWait() async throws {
        let node = try TestContract.node()
        try await withServer(node) { (client) async throws in
            let (from, to) = (DevAccounts.address(0), DevAccounts.address(1))
            let wanted = #"{"from":"\#(from)","to":"\#(to)","value":"0x1"}"#
            let filled = try await client.result("eth_fillTransaction", wanted)
            let tx = try #require(filled["tx"])
            #expect(tx["gas"]?.uint64 == 21_000 && tx["nonce"]?.string == "0x0" && tx["type"]?.string == "0x2")
            // The least tip, and twice the base fee of 1 gwei.
            #expect(tx["maxPriorityFeePerGas"]?.uint64 == 1_000_000 && tx["maxFeePerGas"]?.uint64 == 2_001_000_000)
            let unsigned = try Transaction(encoded: try #require(filled["raw"]?.bytes))
            #expect(unsigned.to == to && unsigned.value == 1 && unsigned.chainID == Genesis.devnetChainID)

            let transaction = EthMethodTests.transfer()
            async let receipt = client.result("eth_sendRawTransactionSync", EthMethodTests.send(transaction))
            while node.look({ $0.pool.readyCount }) == 0 { try await Task.sleep(for: .milliseconds(5)) }
            try node.seal()
            #expect(try await receipt["transactionHash"]?.string == transaction.hash.description)

            let later = EthMethodTests.transfer(nonce: 1)
            let answer = try await client.answer("eth_sendRawTransactionSync", EthMethodTests.send(later) + ",1")
            #expect(answer["error"]?["code"]?.int == 4)
            #expect(answer["error"]?["data"]?.string == later.hash.description)
            let sent = try await client.result("txpool_contentFrom", #""\#(from)""#)
            #expect(sent["pending"]?["1"]?["hash"]?.string == later.hash.description && sent["queued"] == .object([:]))
        }
    }

    @Test func statesWithinABlock() async throws {
        let node = try TestContract.node()
        for nonce in 0..<2 { _ = try await node.submit(PooledTransaction(Self.call(.counter, nonce: UInt64(nonce)))) }
        let head = try node.seal()
        let block = try #require(try node.chain.block(head.hash))
        try await withServer(node) { (client) async throws in
            let roots = try #require(try await client.result("debug_intermediateRoots", #""\#(head.hash)""#).array)
            #expect(roots.count == 2 && roots[0] != roots[1])
            let given = try await client.result("debug_traceBlock", #""0x\#(Hex.encode(block.rlp))""#)
            #expect(given == (try await client.result("debug_traceBlockByHash", #""\#(head.hash)""#)))

            let counter = #""latest",2,"\#(TestContract.counter.address)""#
            let range = try await client.result("debug_storageRangeAt", counter + #","0x",10"#)
            // Keccak-256 of 32 zeros.
            let key = "0x290decd9548b62a8d60345a988386fc84ba6bc95484008f6362f93160ef3e563"
            let two = UInt256(2).bigEndian.description
            #expect(range["storage"] == .object([key: .object(["key": .null, "value": .string(two)])]))
            #expect(range["nextKey"] == .null)
            #expect(try await client.result("debug_storageRangeAt", counter + #","0x",0"#)["nextKey"]?.string == key)
            let rest = #","\#(TestContract.counter.address)","0x",10"#
            #expect(try await client.result("debug_storageRangeAt", #""latest",0"# + rest)["storage"]?[key] == nil)
            let between = try await client.result("debug_storageRangeAt", #""latest",1"# + rest)
            #expect(between["storage"]?[key]?["value"]?.string == UInt256(1).bigEndian.description)
            #expect(
                try await client.error("debug_storageRangeAt", #""latest",3"# + rest).message.contains("out of range"))
        }
    }

    @Test func methodsThatChangeTheNode() async throws {
        let node = try TestNode()
        for _ in 0..<3 { try node.seal() }
        try await withServer(node) { (client) async throws in
            for method in ["debug_setHead", "admin_addTrustedPeer", "testing_buildBlockV1"] {
                #expect(try await client.error(method).code == -32601, "\(method)")
            }
        }
        try await Self.withAll(node) { (client) async throws in
            let error = try await client.error("debug_setHead", #""0x3""#)
            #expect(error.message == "not allowed to rewind to a future block")
            #expect(try await client.result("debug_setHead", #""0x1""#) == .null)
            #expect(try await client.result("eth_blockNumber").string == "0x1")
            let url = #""enode://\#(NodeMethodTests.other.hex)@10.1.2.3:30303""#
            #expect(try await client.result("admin_addTrustedPeer", url) == .bool(true))
            #expect(node.look { $0.trusted } == [NodeMethodTests.other.nodeID])
            #expect(try await client.result("admin_removeTrustedPeer", url) == .bool(true))
            #expect(node.look { $0.trusted }.isEmpty)
        }
    }

    @Test("the access list of a block, by EIP-7928")
    func accessList() throws {
        let address = DevAccounts.address(0)
        var writer = RLPWriter()
        writer.list { list in
            list.list { account in
                account.write(address)
                account.list {
                    $0.list { slot in
                        slot.write(UInt64(1))
                        slot.list {
                            $0.list {
                                $0.write(UInt64(2)); $0.write(UInt64(7))
                            }
                        }
                    }
                }
                account.list { $0.write(UInt64(3)) }
                account.list {
                    $0.list {
                        $0.write(UInt64(1)); $0.write(UInt64(255))
                    }
                }
                account.writeEmptyList()
                account.list {
                    $0.list {
                        $0.write(UInt64(4)); $0.write([0x60, 0x00])
                    }
                }
            }
        }
        func word(_ number: UInt64) -> JSON { .data(UInt256(number).bigEndian) }
        #expect(
            try JSON.accessList(writer.bytes) == [
                [
                    "address": .data(address),
                    "storageChanges": [["key": word(1), "changes": [["index": "0x2", "value": word(7)]]]],
                    "storageReads": [word(3)], "balanceChanges": [["index": "0x1", "value": "0xff"]],
                    "nonceChanges": [], "codeChanges": [["index": "0x4", "code": "0x6000"]],
                ]
            ])
    }
}
