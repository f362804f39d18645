import StarlingBlocks
import StarlingKeyValue
import StarlingPrimitives
import StarlingStorage
import StarlingTestChains
import StarlingTestVectors
import Testing

@testable import StarlingEthNode

@Suite("A development chain's pending block and pool", .timeLimit(.minutes(2)))
struct PendingBlockTests {
    private typealias Dev = DevelopmentFixture

    @Test("every read of the pending block equals that of the block once it is mined")
    func reads() async throws {
        try await Dev.run { dev in
            // Stores the time, logs, and creates a contract.
            try await dev.install("425f555f5fa05f5f5ff0")
            try await dev.call("evm_setAutomine", "false")
            try await dev.call("evm_setNextBlockTimestamp", "4000000000")
            try await dev.call("anvil_setNextBlockBaseFeePerGas", "5")
            let hash = try await dev.send(",'value':'0x9'")
            let account = "'\(Dev.contract)'"
            let reads: [(method: String, parameters: String)] = [
                ("eth_getBlockByNumber", "*,true"), ("eth_getHeaderByNumber", "*"), ("eth_getBlockReceipts", "*"),
                ("eth_getBlockTransactionCountByNumber", "*"), ("eth_getTransactionByBlockNumberAndIndex", "*,'0x0'"),
                ("eth_getBalance", "\(account),{'blockNumber':*}"), ("eth_getStorageAt", "\(account),'0x0',*"),
                ("eth_getTransactionCount", "\(account),*"), ("eth_getProof", "\(account),['0x0'],*"),
                ("debug_getRawBlock", "*"), ("debug_traceBlockByNumber", "*"), ("trace_block", "*"),
                ("debug_storageRangeAt", "*,0,\(account),'0x',9"),
            ]
            var pending: [JSONValue] = []
            for read in reads {
                pending.append(try await dev.call(read.method, read.parameters.replacing("*", with: "'pending'")))
            }
            #expect(try await dev.head("number") == 0)
            #expect(try await dev.call("eth_getTransactionReceipt", "'\(hash)'") == .null)
            try await dev.call("evm_mine")
            for (read, expected) in zip(reads, pending) {
                #expect(
                    try await dev.call(read.method, read.parameters.replacing("*", with: "'0x1'")) == expected,
                    "\(read.method)")
            }
        }
    }

    @Test("a modified state has no proof until a block commits to it")
    func proofOfModifiedState() async throws {
        try await Dev.run { dev in
            let account: String = "'\(Dev.contract)',[]"
            try await dev.call("eth_getProof", account)
            try await dev.install("00")
            #expect(try await dev.error("eth_getProof", account).contains("doesn't match its stateRoot"))
            try await dev.call("anvil_mine", "40")
            for block in ["0x1", "0x14", "latest", "pending"] {
                try await dev.call("eth_getProof", "\(account),'\(block)'")
            }
        }
    }

    @Test("an overlay reads like a store with the same writes, and leaves its base unchanged")
    func overlay() throws {
        func entries(_ store: any KeyValueReader, from start: [UInt8]? = nil, reverse: Bool = false, limit: Int = .max)
            throws -> [[UInt8]]
        {
            var found: [[UInt8]] = []
            try store.scan(.headers, from: start, reverse: reverse, limit: limit) { key, value in
                found.append(key + value)
                return true
            }
            return found
        }
        var batch = WriteBatch()
        for key: UInt8 in [1, 3, 5, 7, 9] { batch.put(.headers, [key], [0]) }
        let model = MemoryStore()
        model.write(batch, durable: false)
        let (overlay, original) = (OverlayStore(model.snapshot()), try entries(model))
        let before = overlay.snapshot()
        batch = WriteBatch()
        for key: UInt8 in [0, 3, 6, 10] { batch.put(.headers, [key], [1]) }
        batch.delete(.headers, [1])
        batch.delete(.headers, from: [5], to: [9])
        batch.put(.headers, [7], [2])
        model.write(batch, durable: false)
        overlay.write(batch, durable: false)
        #expect(try entries(before) == original && entries(overlay) == entries(model))
        for key: UInt8 in 0...11 {
            #expect(try overlay.get([key], in: .headers) == model.get([key], in: .headers))
            for reverse in [false, true] {
                #expect(
                    try entries(overlay, from: [key], reverse: reverse, limit: 3)
                        == entries(model, from: [key], reverse: reverse, limit: 3))
            }
        }
    }

    @Test("the pool has none of a public node's limits")
    func poolLimits() async throws {
        try await Dev.run { dev in
            try await dev.call("evm_setAutomine", "false")
            try await dev.call("anvil_setCode", "'\(Dev.alice)','0xef0100\(Dev.contract.hex)'")
            // A delegated sender queues more than 64 transactions without a tip, and replaces one for 1 wei more.
            let fields = ",'gas':'0x5208','maxPriorityFeePerGas':'0x0','maxFeePerGas':"
            for nonce in 1...70 { try await dev.send("\(fields)'0x100000000','nonce':'0x\(String(nonce, radix: 16))'") }
            try await dev.send("\(fields)'0x100000001','nonce':'0x1'")
            let cheaper = Dev.request("\(fields)'0xffffffff','nonce':'0x1'")
            #expect(
                try await dev.error("eth_sendTransaction", cheaper).hasPrefix("replacement transaction underpriced"))
            let gas = TestFork.isAmsterdam ? "0x900000" : "0x200000"
            try await dev.send(",'nonce':'0x0','gas':'\(gas)','data':'0x\(String(repeating: "00", count: 140_000))'")
            try await dev.call("evm_mine")
            #expect(try await dev.block()["transactions"]?.array?.count == 71)
        }
    }

    @Test("a clock that starts in the past reaches a scheduled fork in bulk mining, and returns at a reset")
    func pastClock() async throws {
        try await Dev.run(fork: .osaka, startsAtHead: true, osakaTime: 1_700_020_000) { dev in
            let first = try await dev.call("hardhat_metadata")
            #expect(try await dev.call("anvil_nodeInfo")["hardFork"]?.string == "Prague")
            // More gas than Osaka allows.
            try await dev.call("evm_setBlockGasLimit", "30000000")
            try await dev.send(",'gas':'0x1000001'")
            try await dev.call("anvil_mine", "39,1000")
            let info = try await dev.call("anvil_nodeInfo")
            #expect(info["hardFork"]?.string == "Osaka" && info["currentBlockNumber"]?.string == "0x28")
            #expect(try await dev.call("hardhat_metadata")["instanceId"] == first["instanceId"])
            try await dev.call("anvil_reset")
            #expect(try await dev.call("hardhat_metadata")["instanceId"] != first["instanceId"])
            #expect(try #require(try await dev.block("pending")["timestamp"]?.uint64) < 1_700_020_000)
        }
    }
}
