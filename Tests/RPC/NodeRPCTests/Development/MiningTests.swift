import StarlingBlocks
import StarlingEVM
import StarlingEthCrypto
import StarlingExecution
import StarlingGenesis
import StarlingJSONRPC
import StarlingKeyValue
import StarlingNodeRPC
import StarlingPrimitives
import StarlingStorage
import StarlingTestChains
import StarlingTestVectors
import Testing

@Suite("Development chain: mining", .timeLimit(.minutes(3)))
struct MiningTests {
    private typealias Dev = DevelopmentFixture

    /// A transaction with blobs of zeros, whose commitments and proofs are the point at infinity.
    private static func blobs(_ count: Int, nonce: UInt64, fee: UInt256 = 1_000_000_000) throws -> String {
        let infinity = [0xc0] + [UInt8](repeating: 0, count: 47)
        let transaction = BlobTransaction(
            chainID: Dev.chainID, nonce: nonce, maxPriorityFeePerGas: 1, maxFeePerGas: 10_000_000_000, gasLimit: 21_000,
            to: Dev.bob, maxFeePerBlobGas: fee,
            blobHashes: Array(repeating: BlobSidecar.versionedHash(of: infinity), count: count)
        ).signed(by: DevAccounts.key(0))
        let points = Array(repeating: infinity, count: count)
        let pooled = try PooledTransaction(
            transaction, version: 0,
            blobs: Array(repeating: Array(repeating: 0, count: BlobSidecar.bytesPerBlob), count: count),
            commitments: points, proofs: points)
        return "'0x\(Hex.encode(pooled.encoded))'"
    }

    @Test("automine continues until no executable transaction is left")
    func automine() async throws {
        try await Dev.run { dev in
            // Uses all of its gas, so that each transaction fills a block.
            try await dev.install("fe")
            let full = ",'gas':'0xf00000','maxFeePerGas':'0x174876e800'"
            for nonce in [2, 1, 0] { try await dev.send("\(full),'nonce':'0x\(nonce)'") }
            #expect(try await dev.head("number") == 3)
            try await dev.call("miner_stop")
            #expect(try await dev.call("anvil_getAutomine") == .bool(false))
            #expect(try await dev.call("eth_mining") == .bool(false))
            for _ in 0..<2 { try await dev.send(full) }
            try await dev.call("evm_setAutomine", "true")
            #expect(try await dev.head("number") == 5)
            try await dev.send("\(full),'nonce':'0x9'")
            try await dev.call("anvil_setNonce", "'\(Dev.alice)',9")
            #expect(try await dev.head("number") == 6)
            let status = try await dev.call("txpool_status")
            #expect(status["pending"]?.string == "0x0" && status["queued"]?.string == "0x0")
        }
    }

    @Test("automine mines blob transactions that don't fit into one block")
    func automineBlobs() async throws {
        try await Dev.run(fork: .cancun) { dev in
            try await dev.call("evm_setAutomine", "false")
            for nonce: UInt64 in [0, 1] {
                try await dev.call("eth_sendRawTransaction", try Self.blobs(4, nonce: nonce))
            }
            try await dev.call("evm_setAutomine", "true")
            #expect(try await dev.head("number") == 2)
            #expect(try await dev.head("blobGasUsed") == 4 * GasRules.gasPerBlob)
            let free = try Self.blobs(1, nonce: 2, fee: 0)
            #expect(try await dev.error("eth_sendRawTransaction", free).contains("max fee per blob gas less than"))
        }
    }

    @Test("a run of empty blocks is a valid chain with complete block hashes, and takes few state commits")
    func manyBlocks() async throws {
        let store = MemoryStore()
        try await Dev.run(store: store) { dev in
            try await dev.call("hardhat_mine", "600,12")
            try await dev.send()
            for number: UInt64 in [0, 1, 2, 300, 511, 512, 513, 599, 600] {
                let block = try await dev.block(UInt256(number).hexQuantity)
                let query = "{'to':'\(SystemContracts.blockHashes)','data':'\(Dev.word(number))'}"
                #expect(try await dev.call("eth_call", query) == block["hash"])
                guard number > 0 else { continue }
                let time = try #require(block["timestamp"]?.string.flatMap { UInt64($0.dropFirst(2), radix: 16) })
                let lookUp = "{'to':'\(SystemContracts.beaconRoots)','data':'\(Dev.word(time))'}"
                #expect(try await dev.call("eth_call", lookUp) == block["parentBeaconBlockRoot"])
            }
            #expect(
                try await dev.call("eth_getBalance", "'\(Dev.bob)','0x12c'")
                    == dev.call("eth_getBalance", "'\(Dev.bob)'"))
            #expect(try await dev.block("finalized") == dev.block())
            try await dev.call("debug_setHead", "'0x226'")
            try await dev.call("hardhat_mine", "50,12")
            try await dev.send()
            #expect(try await dev.error("hardhat_mine", "1000001").contains("limit of 1000000"))
        }
        let config = Genesis.development(chainID: Dev.chainID, timestamp: 0, fork: .newest).config
        let headers = try (0...601).map { try #require(try ChainStore(store).header(number: $0)) }
        for (parent, header) in zip(headers, headers.dropFirst()) {
            #expect(header.parentHash == parent.hash)
            try GasRules.check(header, parent: parent, config: config)
            if (2...550).contains(header.number) { #expect(header.timestamp == parent.timestamp + 12) }
        }
        #expect(Set(headers.map(\.stateRoot)).count < 10)
    }

    @Test("a run of empty blocks drains the queue of withdrawal requests")
    func requestsInRun() async throws {
        try await Dev.run { dev in
            let queue = "'\(SystemContracts.withdrawals)'"
            try await dev.call("evm_mine")
            // Slot 3 is the tail of the queue. A block takes 16 requests.
            try await dev.call("anvil_setStorageAt", "\(queue),'0x3','0x30'")
            try await dev.call("hardhat_mine", "30")
            var hasRequests: [Bool] = []
            let none = try await dev.block("0x1")["requestsHash"]
            for number in ["0x2", "0x3", "0x4", "0x5", "0x6", "latest"] {
                hasRequests.append(try await dev.block(number)["requestsHash"] != none)
            }
            #expect(hasRequests == [true, true, true, false, false, false])
            #expect(try await dev.text("eth_getStorageAt", "\(queue),'0x3'") == Dev.word(0))
        }
    }

    @Test("a transaction that waits for a lower base fee is mined within a run of blocks")
    func fallingBaseFee() async throws {
        try await Dev.run { dev in
            try await dev.call("evm_setAutomine", "false")
            let hash = try await dev.send(",'gas':'0x5208','gasPrice':'0x1dcd6500'")
            try await dev.call("anvil_mine", "60")
            let number = try await dev.call("eth_getTransactionReceipt", "'\(hash)'")["blockNumber"]?.uint64
            #expect((2..<60).contains(number ?? 0))
            #expect(try await dev.head("number") == 60)
        }
    }

    @Test("each mined transaction has a line of output")
    func output() async throws {
        let (lines, log) = AsyncStream.makeStream(of: String.self)
        try await Dev.run(log: { log.yield($0) }) { dev in
            var next = lines.makeAsyncIterator()
            let transfer = try await dev.send()
            #expect(await next.next() == "block 1: transaction \(transfer), gas used \(TestFork.callGas)")
            try await dev.call("eth_sendTransaction", "{'from':'\(Dev.alice)','data':'0x00'}")
            let created = Address(ofContractBy: Dev.alice, nonce: 1).checksummed
            #expect(await next.next()?.hasSuffix(", created contract \(created)") == true)
            try await dev.call("anvil_setLoggingEnabled", "false")
            try await dev.send()
            try await dev.call("anvil_setLoggingEnabled", "true")
            // Reverts with its input.
            try await dev.install("365f5f37365ffd")
            let reason = "0x08c379a0" + [32, 3].map { Dev.word($0).dropFirst(2) }.joined() + "6e0a6f"
            for (data, ending) in [(reason, ", reverted: n o"), ("0xabcd", ", reverted with data 0xabcd")] {
                try await dev.send(",'gas':'0x10000','data':'\(data)'")
                #expect(await next.next()?.hasSuffix(ending) == true)
            }
        }
    }

    @Test("a dump restores accounts on another chain")
    func dumps() async throws {
        var dump = ""
        try await Dev.run { dev in
            try await dev.install("00")
            try await dev.call("anvil_setStorageAt", "'\(Dev.contract)','0x1','0x2a'")
            try await dev.call("evm_setNextBlockTimestamp", "4000000000")
            try await dev.send(",'value':'0x5'")
            dump = try await dev.text("anvil_dumpState")
        }
        try await Dev.run { dev in
            try await dev.call("anvil_setStorageAt", "'\(Dev.contract)','0x2','0x1'")
            try await dev.call("anvil_loadState", "'\(dump)'")
            #expect(try await dev.text("anvil_dumpState").suffix(1000) == dump.suffix(1000))
            try await dev.send(",'value':'0x1'")
            #expect(try await dev.text("eth_getCode", "'\(Dev.contract)'") == "0x00")
            #expect(try await dev.text("eth_getBalance", "'\(Dev.contract)'") == "0x6")
            #expect(try await dev.text("eth_getStorageAt", "'\(Dev.contract)','0x1'") == Dev.word(42))
            #expect(try await dev.text("eth_getStorageAt", "'\(Dev.contract)','0x2'") == Dev.word(0))
            #expect(try await dev.text("eth_getTransactionCount", "'\(Dev.alice)'") == "0x2")
            #expect(try await dev.head("timestamp") >= 4_000_000_000)
            for broken in ["0x1f8b0800", String(dump.dropLast(2)), dump + "00"] {
                #expect(try await dev.error("anvil_loadState", "'\(broken)'").contains("not a state dump"))
            }
        }
    }

    @Test("removal from the pool, and resets")
    func poolAndReset() async throws {
        try await Dev.run { dev in
            try await dev.call("evm_setAutomine", "false")
            try await dev.send()
            try await dev.call("eth_sendTransaction", "{'from':'\(Dev.bob)','to':'\(Dev.alice)'}")
            try await dev.call("anvil_removePoolTransactions", "'\(Dev.bob)'")
            #expect(try await dev.call("txpool_inspect")["pending"]?[Dev.alice.checksummed] != nil)
            #expect(try await dev.call("txpool_status")["pending"]?.string == "0x1")
            try await dev.call("anvil_dropAllTransactions")
            #expect(try await dev.call("txpool_status")["pending"]?.string == "0x0")
            try await dev.call("anvil_setIntervalMining", "3600")
            #expect(try await dev.call("anvil_getIntervalMining") == .number("3600"))
            try await dev.call("evm_mine")
            for (method, parameters) in [
                ("anvil_setRpcUrl", "'http://localhost'"),
                ("hardhat_reset", "{'forking':{'jsonRpcUrl':'http://localhost'}}"),
                ("anvil_reset", "{'forking':{'blockNumber':1}}"), ("anvil_reset", "{'jsonRpcUrl':'http://localhost'}"),
            ] {
                #expect(try await dev.error(method, parameters) == "Forking a live chain is out of scope")
            }
            // What viem sends for `reset()`.
            try await dev.call("anvil_reset", "{'forking':{'blockNumber':null}}")
            #expect(try await dev.head("number") == 0)
        }
    }
}
