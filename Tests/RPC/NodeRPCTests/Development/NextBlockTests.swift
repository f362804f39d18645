import StarlingBlocks
import StarlingJSONRPC
import StarlingKeyValue
import StarlingNodeRPC
import StarlingPrimitives
import StarlingTestVectors
import Testing

@Suite("Development chain: the time and fields of the next block", .timeLimit(.minutes(3)))
struct NextBlockTests {
    private typealias Dev = DevelopmentFixture

    /// Returns TIMESTAMP, NUMBER, COINBASE, PREVRANDAO, GASLIMIT, BASEFEE and the parent's BLOCKHASH.
    private static let fields = "42600052436020524160405244606052456080524860a052600143034060c05260e06000f3"
    /// Without input it sets slot 0. With input it reverts unless the slot is set.
    private static let latch = "3660095760015f55005b5f546012575f5ffd5b00"

    private static func words(_ output: String) -> [UInt256] {
        let bytes = [UInt8](hex: output) ?? []
        return stride(from: 0, to: bytes.count, by: 32).compactMap { UInt256(bigEndian: bytes[$0..<$0 + 32]) }
    }

    private static func elapsed(_ dev: Dev, _ body: () async throws -> Void) async throws -> UInt64 {
        let before = try await dev.head("timestamp")
        try await body()
        return try await dev.head("timestamp") - before
    }

    @Test("an increase counts from the chain's time after a burst of blocks and after a restart")
    func increase() async throws {
        let store = MemoryStore()
        func check(_ dev: Dev) async throws {
            let seconds = try await Self.elapsed(dev) {
                #expect(try await dev.call("evm_increaseTime", "40") == .number("40"))
                #expect(try await dev.call("evm_increaseTime", "20") == .number("60"))
                try await dev.call("evm_mine")
            }
            #expect((60..<240).contains(seconds))
        }
        try await Dev.run(store: store) { dev in
            try await dev.call("hardhat_mine", "300")
            try await check(dev)
            try await dev.call("evm_mine", "4000000000")
        }
        try await Dev.run(store: store, check)
    }

    @Test("intervals between timestamps, and the limit of the time")
    func intervals() async throws {
        try await Dev.run { dev in
            try await dev.call("anvil_setBlockTimestampInterval", "7")
            #expect(try await Self.elapsed(dev) { try await dev.call("hardhat_mine", "40") } == 280)
            try await dev.call("evm_increaseTime", "100")
            #expect(try await Self.elapsed(dev) { try await dev.send() } == 107)
            try await dev.call("hardhat_setBlockTimestampInterval", "3000")
            #expect(try await Self.elapsed(dev) { try await dev.call("evm_mine") } == 3)
            #expect(try await dev.error("anvil_setBlockTimestampInterval", "0").contains("at least one second"))
            #expect(try await dev.call("anvil_removeBlockTimestampInterval") == .bool(true))
            #expect(try await dev.call("anvil_removeBlockTimestampInterval") == .bool(false))
            try await dev.call("evm_setTime", "4000000000000")
            try await dev.call("evm_mine")
            #expect((4_000_000_000..<4_000_000_180).contains(try await dev.head("timestamp")))
            #expect(try await Self.elapsed(dev) { try await dev.call("anvil_mine", "1,3600") } >= 3600)
            let huge = "'0xffffffffffffffff'"
            for (method, parameters) in [
                ("evm_increaseTime", huge), ("evm_setNextBlockTimestamp", huge), ("evm_setTime", huge),
                ("anvil_setBlockTimestampInterval", huge), ("hardhat_mine", "3,\(huge)"), ("anvil_mine", "1,\(huge)"),
            ] {
                #expect(try await dev.error(method, parameters).contains("too high"), "\(method)")
            }
            try await dev.call("evm_mine")
            #expect(try await dev.head("timestamp") < 4_000_010_000)
        }
    }

    @Test("calls in the pending block see the fields that the mined block then has")
    func chosenFields() async throws {
        try await Dev.run { dev in
            try await dev.install(Self.fields)
            let (snapshot, parent) = (try await dev.text("evm_snapshot"), try await dev.block())
            try await dev.call("evm_setNextBlockTimestamp", "4000000000")
            try await dev.call("hardhat_setCoinbase", "'\(Dev.bob)'")
            try await dev.call("hardhat_setPrevRandao", "'\(Dev.word(42))'")
            try await dev.call("evm_setBlockGasLimit", "'0x5f5e100'")
            try await dev.call("hardhat_setNextBlockBaseFeePerGas", "'0x174876e800'")
            let request = Dev.request(",'gasPrice':'0x174876e800'")
            let seen = try await dev.text("eth_call", "\(request),'pending'")
            let simulation = "{'validation':true,'blockStateCalls':[{'calls':[\(request)]}]}"
            let simulated = try await dev.call("eth_simulateV1", simulation).array?.first?["calls"]?.array?.first
            #expect(simulated?["returnData"]?.string == seen)
            #expect(try await dev.text("eth_baseFee") == "0x174876e800")
            #expect(try await dev.text("eth_coinbase") == "\(Dev.bob)")
            #expect(try await dev.call("eth_gasPrice").uint64 ?? 0 >= 100_000_000_000)
            #expect(
                try await dev.call("eth_feeHistory", "1,'latest'")["baseFeePerGas"]?.array?.last?.uint64
                    == 100_000_000_000)
            #expect(
                try await dev.call("eth_fillTransaction", Dev.request())["tx"]?["maxFeePerGas"]?.uint64 ?? 0
                    >= 100_000_000_000)
            try await dev.send()
            let block = try await dev.block()
            let names = ["timestamp", "number", "miner", "mixHash", "gasLimit", "baseFeePerGas", "parentHash"]
            #expect(Self.words(seen) == names.map { UInt256(block[$0]?.string ?? "") })
            #expect(
                Self.words(seen).prefix(6) == [
                    4_000_000_000, 1, UInt256("\(Dev.bob)") ?? .zero, 42, 100_000_000, 100_000_000_000,
                ])
            // The coinbase and the gas limit last; the others are for one block.
            try await dev.call("evm_mine")
            let next = try await dev.block()
            #expect(next["miner"] == block["miner"] && next["gasLimit"] == block["gasLimit"])
            #expect(next["mixHash"] != block["mixHash"] && next["baseFeePerGas"]?.uint64 ?? .max < 88_000_000_000)
            try await dev.call("evm_revert", "'\(snapshot)'")
            try await dev.call("evm_mine")
            #expect(try await dev.block()["gasLimit"] == parent["gasLimit"])
            #expect(try await dev.text("eth_coinbase") != "\(Dev.bob)")
        }
    }

    @Test("estimates see the next block's time")
    func estimates() async throws {
        try await Dev.run { dev in
            // Reverts before 4000001000.
            try await dev.install("63ee6b2be84210600c5700fe5b5f5ffd")
            #expect(try await dev.error("eth_fillTransaction", Dev.request()) == "execution reverted")
            try await dev.call("evm_setNextBlockTimestamp", "4000001000")
            try await dev.call("eth_fillTransaction", Dev.request())
            for block in ["", ",'latest'", ",'pending'", ",'latest',{},{'gasLimit':'0x100000'}"] {
                try await dev.call("eth_estimateGas", Dev.request() + block)
            }
            #expect(try await dev.call("eth_createAccessList", Dev.request())["error"] == nil)
            #expect(try await dev.error("eth_call", Dev.request()) == "execution reverted")
        }
    }

    @Test("the pending block includes the pool's transactions")
    func pendingTransactions() async throws {
        try await Dev.run { dev in
            try await dev.install(Self.latch)
            try await dev.call("evm_setAutomine", "false")
            try await dev.send()
            let check = Dev.request(",'data':'0x01'")
            for method in ["eth_call", "eth_estimateGas"] {
                #expect(try await dev.error(method, "\(check),'latest'") == "execution reverted")
                try await dev.call(method, "\(check),'pending'")
            }
            try await dev.call("eth_estimateGas", check)
            #expect(try await dev.call("eth_createAccessList", "\(check),'pending'")["error"] == nil)
            #expect(try await dev.call("eth_fillTransaction", check)["tx"]?["nonce"]?.string == "0x1")
            let replacement = Dev.request(",'data':'0x01','nonce':'0x0'")
            #expect(try await dev.error("eth_estimateGas", replacement) == "execution reverted")
            #expect(try await dev.call("debug_traceCall", "\(check),'pending'")["failed"] == .bool(false))
            #expect(try await dev.call("debug_traceCall", "\(check),'latest'")["failed"] == .bool(true))
            try await dev.send(",'data':'0x01'")
            #expect(try await dev.head("number") == 0)
        }
    }

    @Test("on other nodes, pending is the context of the next block")
    func otherNodes() async throws {
        try await withServer(try TestContract.node()) { client in
            let dev = Dev(client: client)
            let code = "{'\(Dev.contract)':{'code':'0x\(Self.fields)'}}"
            let seen = Self.words(try await dev.text("eth_call", "{'to':'\(Dev.contract)'},'pending',\(code)"))
            let head = try await dev.block()
            #expect(seen[0] > UInt256(try await dev.head("timestamp")))
            #expect(seen[1] == UInt256(try await dev.head("number") + 1))
            #expect(seen[6] == UInt256(head["hash"]?.string ?? ""))
        }
    }

    @Test("the pool applies the chosen limits before a block has them")
    func poolLimits() async throws {
        try await Dev.run(fork: .prague) { dev in
            try await dev.call("evm_setBlockGasLimit", "100000000")
            try await dev.call("anvil_setNextBlockBaseFeePerGas", "'0x0'")
            let free = "{'from':'\(Dev.contract)','to':'\(Dev.bob)','gas':'0x5f5e100','gasPrice':'0x0'}"
            let hash = try await dev.text("eth_sendUnsignedTransaction", free)
            #expect(try await dev.call("eth_getTransactionReceipt", "'\(hash)'")["from"]?.string == "\(Dev.contract)")
            #expect(try await dev.error("eth_sendTransaction", free) == "unknown account")
            #expect(try await dev.error("anvil_setMinGasPrice", "1").contains("EIP-1559"))
        }
        try await Dev.run(fork: .berlin) { dev in
            try await dev.call("hardhat_setMinGasPrice", "'0x174876e800'")
            #expect(try await dev.text("eth_gasPrice") == "0x174876e800")
            let cheap = Dev.request(",'gasPrice':'0x174876e7ff'")
            #expect(try await dev.error("eth_sendTransaction", cheap).contains("underpriced"))
            try await dev.send(",'gasPrice':'0x174876e800'")
            try await dev.call("hardhat_mine", "20")
            #expect(try await dev.head("number") == 21)
            #expect(try await dev.error("anvil_setNextBlockBaseFeePerGas", "1").contains("before London"))
        }
    }
}
