import StarlingBlocks
import StarlingExecution
import StarlingGenesis
import StarlingJSONRPC
import StarlingNodeRPC
import StarlingPrimitives
import StarlingRLP
import StarlingStorage
import StarlingTestVectors
import Testing

@testable import StarlingEthRPC

@Suite("Limits of traces and simulations", .timeLimit(.minutes(2)))
struct TraceLimitTests {
    private static let contract = Address(UInt256(0xc0de))

    private static func overrides(_ code: String, at address: Address = contract) -> String {
        #"{"\#(address)":{"balance":"0xffffffffff","code":"0x\#(code.filter { $0 != " " })"}}"#
    }

    /// Without a gas cap and a deadline, only the size limit can end an endless call.
    private static var unlimited: RPCOptions {
        var options = RPCOptions()
        (options.gasCap, options.callTime, options.maxResponseBytes) = (0, .zero, 100_000)
        return options
    }

    /// Endless programs, each with the options of the tracer that it feeds.
    static let traces: [(options: String, code: String)] = [
        (#""enableMemory":true"#, "6001620186a052 5b 600756"),
        (#""disableStack":false"#, String(repeating: "30", count: 1000) + "5b 6103e856"),
        (#""disableStack":true"#, "5b 5a5450 5f56"),
        (#""enableReturnData":true"#, "5f5f62010000 5f 6004 5afa50 5b 600c56"),
        (#""tracer":"callTracer""#, "5b 5f5f62100000 5f 61dead 5afa50 5f56"),
        (#""tracer":"callTracer","tracerConfig":{"withLog":true}"#, "5b 5f5fa0 5f56"),
        (#""tracer":"prestateTracer""#, "5b 5a5450 5f56"),
        (#""tracer":"prestateTracer""#, "5b 5a3150 5f56"),
        (#""tracer":"flatCallTracer""#, "5b 5f5f5f5f 61dead 5afa50 5f56"),
        (#""tracer":"muxTracer","tracerConfig":{"callTracer":{},"prestateTracer":{}}"#, "5b 5a5450 5f56"),
        (#""tracer":"4byteTracer""#, "5b 5a5f52 5f5f6004601c 61dead 5afa50 5f56"),
    ]

    @Test("every tracer stops the EVM at the size limit", arguments: traces)
    func tracers(_ options: String, _ code: String) async throws {
        let node = try TestNode(executor: EVMExecutor()) { $0.begin(with: .prague) }
        try await withServer(node, Self.unlimited) { (client) async throws in
            let config = #"{\#(options),"stateOverrides":\#(Self.overrides(code))}"#
            let error = try await client.error("debug_traceCall", #"{"to":"\#(Self.contract)"},"latest",\#(config)"#)
            #expect(error.message.hasPrefix("the trace has more than 100000 bytes"))
        }
    }

    @Test("Parity's trace types stop the EVM at the size limit", arguments: ["trace", "stateDiff", "vmTrace"])
    func traceTypes(_ type: String) async throws {
        let node = try TestNode(executor: EVMExecutor()) { $0.begin(with: .prague) }
        try await withServer(node, Self.unlimited) { (client) async throws in
            let code = Self.overrides("5b 5a5a55 5f5f5f5f 61dead 5afa50 5f56")
            let error = try await client.error("trace_call", #"{"to":"\#(Self.contract)"},["\#(type)"],null,\#(code)"#)
            #expect(error.message.hasPrefix("the trace has more than 100000 bytes"))
        }
    }

    @Test func accessList() async throws {
        let node = try TestNode(executor: EVMExecutor()) { $0.begin(with: .prague) }
        try await withServer(node, Self.unlimited) { (client) async throws in
            let parameters = #"{"to":"\#(Self.contract)"},"latest",\#(Self.overrides("5b 5a5450 5f56"))"#
            #expect(try await client.error("eth_createAccessList", parameters).message == "response too large")
        }
    }

    @Test(
        "a simulation counts logs, transfers and revert data",
        arguments: ["5b 5f5fa0 5f56", "5b 5f5f5f5f6001 61dead 5ff150 5f56", "62010000 5f fd"])
    func simulation(_ code: String) async throws {
        let node = try TestNode(executor: EVMExecutor()) { $0.begin(with: .prague) }
        try await withServer(node, Self.unlimited) { (client) async throws in
            let block = #""blockOverrides":{"gasLimit":"0xffffffffffffff"},"stateOverrides":\#(Self.overrides(code))"#
            let request =
                #"{"traceTransfers":true,"blockStateCalls":[{\#(block),"calls":[{"to":"\#(Self.contract)"}]}]}"#
            #expect(try await client.error("eth_simulateV1", request).message == "response too large")
        }
    }

    @Test("a client's own block can't claim any amount of gas", arguments: [100_000, 1 << 50] as [UInt64])
    func suppliedBlock(gas: UInt64) async throws {
        let node = try TestContract.node()
        var header = try #require(try node.chain.head()).header
        (header.parentHash, header.number, header.gasLimit, header.baseFeePerGas) = (header.hash, 1, .max / 2, .zero)
        let transaction = LegacyTransaction(
            nonce: 0, gasPrice: .zero, gasLimit: gas, to: TestContract.counter.address, value: .zero, data: []
        ).signed(by: DevAccounts.key(0), chainID: node.genesis.config.chainID)
        let block = Block(header: header, body: BlockBody(transactions: [transaction]))
        try await withServer(node) { (client) async throws in
            let answer = try await client.answer("debug_traceBlock", #""0x\#(Hex.encode(block.rlp))""#)
            #expect((answer["result"] != nil) == (gas == 100_000))
            #expect(answer["error"]?["message"]?.string?.contains("gas limit reached") ?? true)
        }
    }

    @Test func aSuppliedOrRejectedBlockCannotNameItsSenders() async throws {
        let node = try TestContract.node()
        let config = node.genesis.config
        let victim = DevAccounts.address(0)
        var header = try #require(try node.chain.head()).header
        header.parentHash = header.hash
        header.number = 1
        header.baseFeePerGas = .zero
        let transaction = LegacyTransaction(
            nonce: 0, gasPrice: .zero, gasLimit: 100_000, to: TestContract.counter.address, value: .zero, data: []
        ).unsigned(from: victim, chainID: config.chainID)
        let block = Block(header: header, body: BlockBody(transactions: [transaction]))
        try await withServer(node) { (client) async throws in
            let answer = try await client.answer("debug_traceBlock", #""0x\#(Hex.encode(block.rlp))""#)
            #expect(answer["error"]?["message"]?.string?.contains("signature") == true)
        }
        let shown = JSON.block(block, isFull: true, totalDifficulty: nil, config: config).encoded
        #expect(!String(decoding: shown, as: UTF8.self).contains(#""from":"\#(victim)""#))
    }

    @Test("system calls and overrides stop when the client has left")
    func cancellation() throws {
        let limits = CallLimits(RPCOptions()) { true }
        var (state, precompiles): (WorldState, [Address: Address]) = (WorldState(), [:])
        let overrides = try StateOverrides(JSONReader.read(Array(Self.overrides("00").utf8)))
        #expect(throws: RPCError.self) { try overrides.apply(to: &state, &precompiles, at: .prague, within: limits) }
        #expect(try state.account(Self.contract) == nil)

        try state.setCode([0x5b, 0x5f, 0x56], of: Self.contract)
        var executor = EVMExecutor()
        executor.isSystemCallCancelled = { true }
        let (context, config) = (BlockContext(Header(), author: .zero), Genesis.devnet(timestamp: 0).config)
        #expect(throws: ExecutionError.self) {
            try executor.callAsSystem(Self.contract, [], on: &state, in: context, config: config)
        }
    }

    @Test("a budget refuses everything after its first refusal")
    func budget() {
        let budget = TraceBudget(bytes: 10)
        #expect(budget.reserve(10))
        budget.release(4)
        #expect(budget.reserve(4) && !budget.reserve(1))
        budget.release(10)
        #expect(!budget.reserve(1))
        #expect(throws: RPCError.self) { try budget.check() }
    }
}
