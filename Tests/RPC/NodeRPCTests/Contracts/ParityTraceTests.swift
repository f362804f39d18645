import StarlingBlocks
import StarlingPrimitives
import StarlingTestChains
import StarlingTestVectors
import Testing

@Suite("Flat traces and the trace namespace", .timeLimit(.minutes(2)))
struct ParityTraceTests {
    private typealias Dev = DevelopmentFixture
    private static let callee: Address = .init(UInt256(0xbeef))
    private static let gas: UInt64 = 0x80000 + TestFork.slotGas + 3 * TestFork.accountGas

    /// The contract sets slot 1 to 7, and calls a precompile and the callee. Then it creates a contract that self-destructs, and one
    /// that halts. The callee reverts with the byte 0x2a.
    private static func send(_ dev: Dev) async throws -> String {
        try await dev.call("anvil_setCode", "'\(callee)','0x602a5f5360015ffd'")
        let code =
            "6007600155 5f5f5f5f60045afa50 60015f5f5f5f61beef5af150 6133ff5f52 6002601e6003f050 60fe5f53 60015f5ff0"
        try await dev.install(code.filter { $0 != " " })
        return try await dev.send(",'value':'0x5','gas':'\(UInt256(gas).hexQuantity)'")
    }

    private static func json(_ text: String) throws -> JSONValue {
        try JSONValue(parsing: Array(text.replacing("'", with: "\"").utf8))
    }

    @Test func flatTraces() async throws {
        try await Dev.run { dev in
            let hash = try await Self.send(dev)
            let traces = try #require(try await dev.call("trace_transaction", "'\(hash)'").array)
            try #require(traces.map { $0["type"]?.string } == ["call", "call", "create", "suicide", "create"])
            #expect(traces.compactMap { $0["traceAddress"] } == (try Self.json("[[],[0],[1],[1,0],[2]]").array))
            #expect(traces.map { $0["subtraces"]?.int } == [3, 0, 1, 0, 0])
            #expect(traces.map { $0["error"]?.string } == [nil, "Reverted", nil, nil, "Bad instruction"])
            #expect(traces[0]["action"]?["gas"]?.uint64 == Self.gas - 21_000)
            #expect(traces[1]["result"]?["output"]?.string == "0x2a")
            #expect(traces[3]["action"]?["balance"]?.string == "0x3" && traces[4]["result"] == .null)
            #expect(try await dev.call("trace_block", "1").array == traces)
            #expect(try await dev.call("trace_block", "'0x0'").array == [])
            #expect(try await dev.call("trace_block", "'0x9'") == .null)
            #expect(try await dev.call("trace_transaction", "'\(Hash32.zero)'") == .null)

            let config = "{'flatCallTracer':{'includePrecompiles':true},'prestateTracer':null}"
            let mux = try await dev.call(
                "debug_traceTransaction", "'\(hash)',{'tracer':'muxTracer','tracerConfig':\(config)}")
            let flat = try #require(mux["flatCallTracer"]?.array)
            try #require(flat.count == 6)
            #expect(flat[0]["action"]?["gas"]?.uint64 == Self.gas && flat[2]["error"]?.string == "execution reverted")
            #expect(
                try await dev.call("debug_traceTransaction", "'\(hash)',{'tracer':'prestateTracer'}")
                    == mux["prestateTracer"])
        }
    }

    @Test func filter() async throws {
        try await Dev.run { dev in
            var all: [JSONValue] = []
            for _ in 0..<2 {
                all += try await dev.call("trace_transaction", "'\(try await Self.send(dev))'").array ?? []
                try await dev.call("evm_mine")
            }
            try #require(all.count == 10)
            let lists = "'fromAddress':['\(Dev.alice)'],'toAddress':['\(Self.callee)']"
            let rows: [(filter: String, indices: [Int])] = [
                ("", Array(0..<10)), ("'fromBlock':'0x2','toBlock':'0x3'", Array(5..<10)),
                ("'after':4,'count':2", [4, 5]),
                ("'count':0", []), ("'toAddress':['\(Self.callee)'],'after':1", [6]), (lists, []),
                (lists + ",'mode':'union'", [0, 1, 5, 6]),
            ]
            for (filter, indices) in rows {
                #expect(try await dev.call("trace_filter", "{\(filter)}").array == indices.map { all[$0] }, "\(filter)")
            }
            #expect(try await dev.error("trace_filter", "{'fromBlock':2,'toBlock':1}") == "fromBlock is after toBlock")
        }
    }

    @Test func stateDiffAndVMTrace() async throws {
        try await Dev.run { dev in
            let hash = try await Self.send(dev)
            let replay = try await dev.call("trace_replayTransaction", "'\(hash)',['stateDiff','vmTrace']")
            #expect(replay["trace"]?.array == [] && replay["output"]?.string == "0x")
            let slot = "'\(Dev.word(1))':{'*':{'from':'\(Dev.word(0))','to':'\(Dev.word(7))'}}"
            let diff = try Self.json(
                "{'balance':{'*':{'from':'0x0','to':'0x5'}},'code':'=','nonce':{'*':{'from':'0x0','to':'0x2'}},'storage':{\(slot)}}"
            )
            #expect(replay["stateDiff"]?["\(Dev.contract)"] == diff && replay["stateDiff"]?["\(Self.callee)"] == nil)

            let ops = try #require(replay["vmTrace"]?["ops"]?.array)
            // Two pushes, and the first write to a cold slot.
            let left = Self.gas - 21_000 - 6 - (TestFork.isAmsterdam ? 12_100 + TestFork.slotGas : 22_100)
            #expect(
                ops[2]["ex"]
                    == (try Self.json("{'used':\(left),'push':[],'mem':null,'store':{'key':'0x1','val':'0x7'}}")))
            let call = try #require(ops.first { $0["op"]?.string == "CALL" })
            #expect(call["ex"]?["mem"] == (try Self.json("{'off':0,'data':'0x2a'}")))
            #expect(call["sub"]?["code"]?.string == "0x602a5f5360015ffd" && call["sub"]?["ops"]?.array?.count == 6)
            #expect(ops.last { $0["op"]?.string == "CREATE" }?["sub"]?["ops"]?[0]?["ex"] == .null)

            let block = try #require(try await dev.call("trace_replayBlockTransactions", "'latest',null")[0])
            #expect(block["transactionHash"]?.string == hash && block["trace"]?.array?.count == 5)
            #expect(block["stateDiff"] == .null && block["vmTrace"] == .null)

            let new = Address(UInt256(0xabcd))
            let transfer = try await dev.call(
                "trace_call", "{'from':'\(Dev.alice)','to':'\(new)','value':'0x1'},['stateDiff','vmTrace']")
            #expect(transfer["vmTrace"] == (try Self.json("{'code':'0x','ops':[]}")))
            let created = try Self.json("{'balance':{'+':'0x1'},'code':{'+':'0x'},'nonce':{'+':'0x0'},'storage':{}}")
            #expect(transfer["stateDiff"]?["\(new)"] == created)
        }
    }

    @Test func deletedAccount() async throws {
        try await Dev.run(fork: .shanghai) { dev in
            try await dev.install("33ff")
            let diff = try await dev.call("trace_call", Dev.request() + ",['stateDiff']")["stateDiff"]
            #expect(diff?["\(Dev.contract)"]?["code"]?["-"]?.string == "0x33ff")
        }
    }
}
