import StarlingBlocks
import StarlingExecution
import StarlingJSONRPC
import StarlingNodeRPC
import StarlingPrimitives
import StarlingStorage
import StarlingTestChains
import StarlingTestVectors
import Testing

@Suite("Traces, as go-ethereum gives them")
struct TraceTests {
    private static let sender = DevAccounts.address(0)
    private static let gas: UInt64 = 100_000 + TestFork.slotGas

    private static func transaction(
        _ contract: TestContract, nonce: UInt64 = 0, value: UInt256 = .zero, data: [UInt8] = []
    ) -> Transaction {
        LegacyTransaction(
            nonce: nonce, gasPrice: 2_000_000_000, gasLimit: gas, to: contract.address, value: value, data: data
        ).signed(by: DevAccounts.key(0), chainID: Genesis.devnet(timestamp: 0).config.chainID)
    }

    /// A node whose first block has these transactions.
    private static func node(_ transactions: [Transaction]) async throws -> TestNode {
        let node = try TestContract.node()
        for transaction in transactions { _ = try await node.submit(PooledTransaction(transaction)) }
        try node.seal()
        #expect(try node.chain.body(try #require(try node.chain.head()).hash)?.transactions == transactions)
        return node
    }

    @Test func instructions() async throws {
        let transactions = [Self.transaction(.counter), Self.transaction(.counter, nonce: 1)]
        let node = try await Self.node(transactions)
        try await withServer(node) { (client) async throws in
            let hash = #""\#(transactions[1].hash)""#
            let trace = try await client.result("debug_traceTransaction", hash)
            #expect(trace["failed"] == .bool(false))
            #expect(trace["returnValue"]?.string == UInt256(2).bigEndian.description)
            let steps = try #require(trace["structLogs"]?.array)
            #expect(
                steps.map { $0["op"]?.string } == [
                    "PUSH1", "SLOAD", "PUSH1", "ADD", "DUP1", "PUSH1", "SSTORE", "PUSH1", "MSTORE", "PUSH1", "PUSH1",
                    "RETURN",
                ])
            // Beside the first instructions of the counter, what each takes by EIP-2929 and EIP-8038.
            let store = TestFork.isAmsterdam ? 10_100 : 2_900
            #expect(steps.map { $0["gasCost"]?.int } == [3, 2100, 3, 3, 3, 3, store, 3, 6, 3, 3, 0])
            let (slot, one, two) = (
                Hash32().description, UInt256(1).bigEndian.description, UInt256(2).bigEndian.description
            )
            #expect(steps[1]["storage"] == .object([slot: .string(one)]))
            #expect(steps[6]["storage"] == .object([slot: .string(two)]))
            #expect(steps[6]["stack"] == .array([.string("0x2"), .string("0x2"), .string("0x0")]))
            #expect(steps[6]["memory"] == nil && steps[0]["depth"]?.int == 1)

            let options = #"{"enableMemory":true,"disableStack":true,"disableStorage":true}"#
            let other = try await client.result("debug_traceTransaction", "\(hash),\(options)")
            let last = try #require(other["structLogs"]?.array?.last)
            #expect(last["memory"] == .array([.string(two)]) && last["stack"] == nil)

            let block = try await client.result("debug_traceBlockByNumber", #""0x1""#)
            #expect(block.array?.map { $0["txHash"]?.string } == transactions.map(\.hash.description))
            #expect(block[1]?["result"] == trace)
        }
    }

    @Test func calls() async throws {
        let transaction = Self.transaction(.payer, value: 7)
        let node = try await Self.node([transaction])
        let (payer, counter) = (TestContract.payer.address.description, TestContract.counter.address.description)
        try await withServer(node) { (client) async throws in
            func trace(_ config: String) async throws -> JSONValue {
                try await client.result(
                    "debug_traceTransaction",
                    #""\#(transaction.hash)",{"tracer":"callTracer","tracerConfig":\#(config)}"#)
            }
            let whole = try await trace(#"{"withLog":true}"#)
            #expect(whole["from"]?.string == Self.sender.description && whole["to"]?.string == payer)
            #expect(whole["type"]?.string == "CALL" && whole["value"]?.string == "0x7")
            #expect(whole["gas"]?.uint64 == Self.gas && whole["input"]?.string == "0x")
            // From Amsterdam on, the log of the transfer comes first.
            let logs = try #require(whole["logs"]?.array)
            #expect(logs.count == (TestFork.isAmsterdam ? 2 : 1))
            #expect(logs.last?["address"]?.string == payer && logs.last?["position"]?.string == "0x0")
            let inner = try #require(whole["calls"]?[0])
            #expect(inner["from"]?.string == payer && inner["to"]?.string == counter)
            #expect(inner["value"]?.string == "0x7" && inner["error"] == nil && inner["calls"] == nil)
            #expect(inner["output"]?.string == UInt256(1).bigEndian.description)
            let top = try await self.without(whole, ["calls", "logs"])
            #expect(try await trace(#"{"onlyTopCall":true}"#) == top)
        }
    }

    private func without(_ value: JSONValue, _ names: Set<String>) async throws -> JSONValue {
        .object(try #require(value.object).filter { !names.contains($0.key) })
    }

    @Test func stateBeforeAndAfter() async throws {
        let transaction = Self.transaction(.forwarder, data: [1, 2, 3, 4])
        let node = try await Self.node([transaction])
        let (forwarder, counter) = (
            TestContract.forwarder.address.description, TestContract.counter.address.description
        )
        try await withServer(node) { (client) async throws in
            let hash = #""\#(transaction.hash)""#
            let before = try await client.result("debug_traceTransaction", #"\#(hash),{"tracer":"prestateTracer"}"#)
            #expect(before[counter]?["storage"] == .object([Hash32().description: .string(Hash32().description)]))
            #expect(before[forwarder]?["nonce"]?.int == 1 && before[forwarder]?["code"] != nil)
            #expect(before[Self.sender.description]?["nonce"] == nil)
            let change = try await client.result(
                "debug_traceTransaction", #"\#(hash),{"tracer":"prestateTracer","tracerConfig":{"diffMode":true}}"#)
            let one = UInt256(1).bigEndian.description
            #expect(change["post"]?[counter] == .object(["storage": .object([Hash32().description: .string(one)])]))
            #expect(change["post"]?[Self.sender.description]?["nonce"]?.int == 1)
            #expect(change["post"]?[forwarder] == nil && change["pre"]?[forwarder] == nil)
            #expect(change["pre"]?[counter]?["storage"] == nil)

            let selectors = try await client.result("debug_traceTransaction", #"\#(hash),{"tracer":"4byteTracer"}"#)
            #expect(selectors == .object(["0x01020304-0": .number("2")]))
        }
    }

    @Test func refusals() async throws {
        var options = RPCOptions()
        options.maxResponseBytes = 50_000
        let loop = #"{"to":"\#(TestContract.loop.address)"},"latest""#
        try await withServer(try TestContract.node(), options) { (client) async throws in
            let failures: [(method: String, parameters: String, message: String)] = [
                (
                    "debug_traceCall", #"\#(loop),{"tracer":"erc7562Tracer"}"#,
                    "the tracer 'erc7562Tracer' isn't supported"
                ),
                ("debug_traceCall", #"\#(loop),{"timeout":"5"}"#, #"time: invalid duration "5""#),
                ("debug_traceCall", #"\#(loop),{"overrides":{}}"#, "overrides: overriding"),
                (
                    "debug_traceCall", #"\#(loop),{"tracer":"muxTracer","tracerConfig":{"muxTracer":{}}}"#,
                    "can't contain itself"
                ),
                ("trace_call", #"{},["traces"]"#, "unknown trace type"),
                ("trace_filter", #"{"toBlock":"0x9"}"#, "block #9 not found"),
                ("trace_filter", #"{"address":[]}"#, "unknown field 'address'"),
                ("debug_traceCall", loop, "the trace has more than 50000 bytes"),
                ("debug_traceBlockByNumber", #""0x0""#, "genesis is not traceable"),
                ("debug_traceBlockByNumber", #""0x9""#, "block #9 not found"),
                ("debug_traceTransaction", #""\#(Hash32())""#, "transaction not found"),
            ]
            for (method, parameters, message) in failures {
                let error = try await client.error(method, parameters)
                #expect(error.message.contains(message), "\(method): \(error)")
            }
        }
    }
}
