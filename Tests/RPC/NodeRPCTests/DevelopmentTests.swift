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
import StarlingTestVectors
import Testing

/// What test suites do with `starling dev`, on a node in this process.
@Suite("Development chain")
struct DevelopmentTests {
    static let genesisTime: UInt64 = 1_700_000_000
    static let (alice, bob) = (DevAccounts.address(0), DevAccounts.address(1))
    /// Nobody has its key.
    static let stranger = Address(UInt256(0xbeef))

    /// Calls `body` with a client of a chain that makes a block for each transaction.
    static func withChain(_ body: (RPCClient) async throws -> Void) async throws {
        var node = NodeConfiguration(key: DevAccounts.nodeKey(0), clientID: "starling/test", udpPort: 0, tcpPort: 0)
        node.discoveryEnabled = false
        node.maxPeers = 0
        var configuration = NodeServiceConfiguration(node: node)
        configuration.bindHost = "127.0.0.1"
        let genesis = Genesis.development(chainID: 13_370, timestamp: genesisTime, fork: .newest)
        let service = NodeService(
            configuration: configuration, store: MemoryStore(), hosts: [EthConfiguration.development(genesis)])
        try await service.start()
        let chain = try await DevelopmentChain(service)
        await chain.setMining { $0.isInstant = true }
        var options = RPCOptions()
        options.namespaces = RPCMethod.namespaces + RPCMethod.developmentNamespaces
        try await withServer(try await RunningNode(service, developing: chain), options) { try await body($0) }
        await service.stop()
    }

    static func transaction(from: Address = alice, to: Address? = bob, _ more: String = "") -> String {
        #"{"from":"\#(from)"\#(to.map { #","to":"\#($0)""# } ?? "")\#(more)}"#
    }

    private static func quoted(_ address: Address) -> String { #""\#(address)""# }

    @Test("a transaction is in a block when its hash is answered", .timeLimit(.minutes(1)))
    func instantBlocks() async throws {
        try await Self.withChain { client in
            let accounts = try #require(try await client.result("eth_accounts").array)
            #expect(accounts.count == 10 && accounts[0].string == "\(Self.alice)")
            for number in 1...3 {
                let hash = try await client.result("eth_sendTransaction", Self.transaction(#","value":"0x5""#))
                let receipt = try await client.result("eth_getTransactionReceipt", #""\#(hash.string ?? "")""#)
                #expect(receipt["blockNumber"]?.string == "0x\(number)" && receipt["status"]?.string == "0x1")
                #expect(receipt["from"]?.string == "\(Self.alice)")
            }
            let head = try await client.result("eth_getBlockByNumber", #""latest",false"#)
            // web3.py wants no more, unless it knows of proof of authority.
            #expect(head["extraData"]?.string == "0x")
            #expect(try await client.result("eth_getBlockByNumber", #""finalized",false"#) == head)
            // One that waits for an earlier nonce gets its block with that.
            _ = try await client.result("eth_sendTransaction", Self.transaction(#","nonce":"0x4""#))
            #expect(try await client.result("eth_blockNumber").string == "0x3")
            _ = try await client.result("eth_sendTransaction", Self.transaction())
            #expect(try await client.result("eth_getTransactionCount", Self.quoted(Self.alice)).string == "0x5")
            let error = try await client.error("eth_sendTransaction", Self.transaction(from: Self.stranger))
            #expect(error.message == "unknown account")
        }
    }

    @Test("changes of the state are there at once, and last", .timeLimit(.minutes(1)))
    func amendments() async throws {
        try await Self.withChain { client in
            let stranger = Self.quoted(Self.stranger)
            _ = try await client.result("eth_sendTransaction", Self.transaction(to: Self.stranger, #","value":"0x5""#))
            _ = try await client.result("hardhat_setBalance", #"\#(stranger),"0x64""#)
            _ = try await client.result("anvil_setNonce", #"\#(stranger),"0x7""#)
            // Returns slot 1.
            _ = try await client.result("hardhat_setCode", #"\#(stranger),"0x6001545f5260205ff3""#)
            _ = try await client.result("hardhat_setStorageAt", #"\#(stranger),"0x1","0x2a""#)
            #expect(try await client.result("eth_blockNumber").string == "0x1")
            let word = "0x" + String(repeating: "0", count: 62) + "2a"
            let before = try await client.result("eth_getBalance", #"\#(stranger),"0x0""#)
            #expect(before.string == "0x0")
            for number in 1...2 {
                #expect(try await client.result("eth_getBalance", stranger).string == "0x64")
                #expect(try await client.result("eth_getTransactionCount", stranger).string == "0x7")
                #expect(try await client.result("eth_call", Self.transaction(to: Self.stranger)).string == word)
                #expect(try await client.result("eth_blockNumber").string == "0x\(number)")
                _ = try await client.result("evm_mine")
            }
            #expect(try await client.result("eth_getBalance", #"\#(stranger),"0x0""#) == before)
        }
    }

    @Test("a snapshot brings everything back", .timeLimit(.minutes(1)))
    func snapshots() async throws {
        try await Self.withChain { client in
            let transfer = Self.transaction(to: Self.stranger, #","value":"0x5""#)
            let stranger = Self.quoted(Self.stranger)
            _ = try await client.result("hardhat_setBalance", #"\#(stranger),"0x1""#)
            let first = try #require(try await client.result("evm_snapshot").string)
            for _ in 0..<3 {
                let snapshot = try #require(try await client.result("evm_snapshot").string)
                // The same transaction makes the same block again, if it is the same second.
                _ = try await client.result("eth_sendTransaction", transfer)
                #expect(try await client.result("eth_getBalance", stranger).string == "0x6")
                _ = try await client.result("hardhat_setBalance", #"\#(stranger),"0x64""#)
                #expect(try await client.result("evm_revert", #""\#(snapshot)""#) == .bool(true))
                #expect(try await client.result("evm_revert", #""\#(snapshot)""#) == .bool(false))
                #expect(try await client.result("eth_blockNumber").string == "0x0")
                #expect(try await client.result("eth_getBalance", stranger).string == "0x1")
            }
            #expect(try await client.result("txpool_status")["pending"]?.string == "0x0")
            _ = try await client.result("evm_increaseTime", "86400")
            #expect(try await client.result("evm_revert", #""\#(first)""#) == .bool(true))
            _ = try await client.result("hardhat_reset")
            #expect(try await client.result("eth_getBalance", stranger).string == "0x0")
            _ = try await client.result("eth_sendTransaction", transfer)
            #expect(try await client.result("eth_getBalance", stranger).string == "0x5")
        }
    }

    @Test("time goes where the user wants it", .timeLimit(.minutes(1)))
    func time() async throws {
        try await Self.withChain { client in
            func timestamp() async throws -> UInt64? {
                try await client.result("eth_getBlockByNumber", #""latest",false"#)["timestamp"]?.uint64
            }
            _ = try await client.result("evm_setNextBlockTimestamp", "4000000000")
            _ = try await client.result("evm_mine")
            #expect(try await timestamp() == 4_000_000_000)
            let late = try await client.error("evm_setNextBlockTimestamp", "4000000000")
            #expect(late.message.contains("lower than or equal to previous block's timestamp"))
            _ = try await client.result("evm_increaseTime", "1000")
            // Reverts before 4000001000. The estimate sees the next block's time, too.
            let lock = Self.quoted(Self.stranger)
            _ = try await client.result("hardhat_setCode", #"\#(lock),"0x63ee6b2be84210600c5700fe5b5f5ffd""#)
            _ = try await client.result("eth_sendTransaction", Self.transaction(to: Self.stranger))
            #expect(try #require(try await timestamp()) >= 4_000_001_000)
            _ = try await client.result("hardhat_mine", #""0x3","0x3c""#)
            #expect(try #require(try await timestamp()) >= 4_000_001_120)
            #expect(try await client.result("eth_blockNumber").string == "0x5")
        }
    }

    @Test("transactions in the name of others, contracts too", .timeLimit(.minutes(1)))
    func impersonation() async throws {
        try await Self.withChain { client in
            let stranger = Self.quoted(Self.stranger)
            _ = try await client.result("hardhat_setBalance", #"\#(stranger),"0xde0b6b3a7640000""#)
            _ = try await client.result("hardhat_setCode", #"\#(stranger),"0x00""#)
            _ = try await client.result("hardhat_impersonateAccount", stranger)
            let transaction = Self.transaction(from: Self.stranger, #","value":"0x5""#)
            let hash = #""\#(try await client.result("eth_sendTransaction", transaction).string ?? "")""#
            let receipt = try await client.result("eth_getTransactionReceipt", hash)
            #expect(receipt["status"]?.string == "0x1" && receipt["from"]?.string == "\(Self.stranger)")
            #expect(try await client.result("eth_getTransactionByHash", hash)["from"]?.string == "\(Self.stranger)")
            let trace = try await client.result("debug_traceTransaction", #"\#(hash),{"tracer":"callTracer"}"#)
            #expect(trace["from"]?.string == "\(Self.stranger)")
            _ = try await client.result("hardhat_stopImpersonatingAccount", stranger)
            #expect(try await client.error("eth_sendTransaction", transaction).message == "unknown account")
        }
    }

    @Test("blocks by hand", .timeLimit(.minutes(1)))
    func manualMining() async throws {
        try await Self.withChain { client in
            _ = try await client.result("evm_setAutomine", "false")
            let hash = try #require(try await client.result("eth_sendTransaction", Self.transaction()).string)
            _ = try await client.result("eth_sendTransaction", Self.transaction())
            #expect(try await client.result("txpool_status")["pending"]?.string == "0x2")
            let snapshot = try #require(try await client.result("evm_snapshot").string)
            _ = try await client.result("evm_mine")
            #expect(try await client.result("eth_getTransactionCount", Self.quoted(Self.alice)).string == "0x2")
            _ = try await client.result("evm_revert", #""\#(snapshot)""#)
            #expect(try await client.result("txpool_status")["pending"]?.string == "0x2")
            #expect(try await client.result("hardhat_dropTransaction", #""\#(hash)""#) == .bool(true))
            #expect(try await client.result("txpool_status")["queued"]?.string == "0x1")
        }
    }

    @Test(.timeLimit(.minutes(1)), arguments: [DevelopmentFixture.bob, Address(UInt256(0xbeef)), Address()])
    func aParkedTransactionSurvivesTheDropOfAnotherAndARevert(sender: Address) async throws {
        try await DevelopmentFixture.run { dev in
            let method = sender == DevelopmentFixture.bob ? "eth_sendTransaction" : "eth_sendUnsignedTransaction"
            let funds = "'\(sender)','0xffffffffffffffffff'"
            func status(_ hash: String) async throws -> String? {
                try await dev.call("starling_transactionStatus", "'\(hash)'")["status"]?.string
            }
            try await dev.call("evm_setAutomine", "false")
            try await dev.call("anvil_setBalance", funds)
            let parked = try await dev.text(method, "{'from':'\(sender)','to':'\(sender)'}")
            let other = try await dev.send()
            try await dev.call("anvil_setBalance", "'\(sender)','0x0'")
            #expect(try await status(parked) == "parked")

            let snapshot = try await dev.text("evm_snapshot")
            #expect(try await dev.call("anvil_dropTransaction", "'\(other)'") == .bool(true))
            #expect(try await status(parked) == "parked")
            #expect(try await dev.call("anvil_dropTransaction", "'\(parked)'") == .bool(true))
            #expect(try await dev.call("eth_getTransactionByHash", "'\(parked)'") == .null)

            try await dev.call("evm_revert", "'\(snapshot)'")
            #expect(try await status(parked) == "parked")
            try await dev.call("anvil_setBalance", funds)
            try await dev.call("evm_mine")
            #expect(Set(try await dev.block()["transactions"]?.array?.map(\.string) ?? []) == [parked, other])
        }
    }

    @Test("what eth-ape and titanoboa take for granted", .timeLimit(.minutes(1)))
    func habits() async throws {
        try await Self.withChain { client in
            // The first account of the mnemonic of hardhat, anvil and eth-ape.
            let account = #""0xf39Fd6e51aad88F6F4ce6aB8827279cffFb92266""#
            #expect(try await client.result("eth_getBalance", account).string == "0x21e19e0c9bab2400000")
            #expect(
                try await client.result("debug_traceTransaction", #""\#(Hash32())",{"tracer":"callTracer"}"#) == .null)
            for _ in 0..<2 {
                // eth-ape's gas limit in a local network is that of the block.
                let head = try await client.result("eth_getBlockByNumber", #""latest",false"#)
                let gas = try #require(head["gasLimit"]?.string)
                _ = try await client.result("eth_sendTransaction", Self.transaction(#","gas":"\#(gas)""#))
            }
            // Its snapshots are numbers of blocks. What was in the blocks after one is gone.
            _ = try await client.result("debug_setHead", #""0x1""#)
            for (method, parameters) in [("eth_blockNumber", ""), ("eth_getTransactionCount", Self.quoted(Self.alice))]
            {
                #expect(try await client.result(method, parameters).string == "0x1", "\(method)")
            }
            #expect(try await client.result("txpool_status")["pending"]?.string == "0x0")
            // Who wants to see whole pending transactions sees those too that never wait.
            let filter = try await client.result("eth_newPendingTransactionFilter", "true").string ?? ""
            let hash = try await client.result("eth_sendTransaction", Self.transaction())
            #expect(try await client.result("eth_blockNumber").string == "0x2")
            let changes = try await client.result("eth_getFilterChanges", #""\#(filter)""#)
            #expect(changes.array?.map { $0["hash"] } == [hash])
        }
    }

    @Test("signatures", .timeLimit(.minutes(1)))
    func signatures() async throws {
        // The example of EIP-712, with its hash.
        let mail = """
            {"types":{"EIP712Domain":[{"name":"name","type":"string"},{"name":"version","type":"string"},\
            {"name":"chainId","type":"uint256"},{"name":"verifyingContract","type":"address"}],\
            "Person":[{"name":"name","type":"string"},{"name":"wallet","type":"address"}],\
            "Mail":[{"name":"from","type":"Person"},{"name":"to","type":"Person"},{"name":"contents","type":"string"}]},\
            "primaryType":"Mail","domain":{"name":"Ether Mail","version":"1","chainId":1,\
            "verifyingContract":"0xCcCCccccCCCCcCCCCCCcCcCccCcCCCcCcccccccC"},\
            "message":{"from":{"name":"Cow","wallet":"0xCD2a3d9F938E13CD947Ec05AbC7FE734Df8DD826"},\
            "to":{"name":"Bob","wallet":"0xbBbBBBBbbBBBbbbBbbBbbbbBBbBbbbbBbBbbBBbB"},"contents":"Hello, Bob!"}}
            """
        let hash = try #require(Hash32(hex: "be609aee343fb3c4b28e1df9e632fca64fcfaede20f02e86244efddf30957bd2"))
        let greeting = Keccak256.hash(Array("\u{19}Ethereum Signed Message:\n2hi".utf8))
        try await Self.withChain { client in
            let calls = [
                ("eth_signTypedData_v4", #""\#(Self.bob)",\#(mail)"#, hash),
                ("eth_sign", #""\#(Self.bob)","0x6869""#, greeting),
                ("personal_sign", #""0x6869","\#(Self.bob)""#, greeting),
            ]
            for (method, parameters, hash) in calls {
                var bytes = try #require([UInt8](hex: try await client.result(method, parameters).string ?? ""))
                #expect([27, 28].contains(bytes[64]))
                bytes[64] -= 27
                #expect(try Signature(bytes)?.recover(hash).address == Self.bob, "\(method)")
            }
        }
    }

    @Test("other chains refuse all of it by name")
    func refusals() async throws {
        try await withServer(try TestNode()) { client in
            for method in ["evm_mine", "evm_snapshot", "hardhat_setBalance", "anvil_impersonateAccount"] {
                let error = try await client.error(method)
                #expect(error.code == -32601)
                #expect(error.message.hasSuffix("only available on development chains (starling dev)"))
            }
            #expect(try await client.result("eth_accounts") == .array([]))
            #expect(try await client.error("eth_sendTransaction", Self.transaction()).message == "unknown account")
        }
    }
}
