import StarlingBlocks
import StarlingJSONRPC
import StarlingNodeRPC
import StarlingPrimitives
import StarlingTestVectors
import Testing

@Suite("The steps of an opcode trace")
struct OpcodeTraceTests {
    /// Traces init code on the latest block.
    private static func trace(_ code: String, at fork: Fork, _ options: String = "{}") async throws -> JSONValue {
        try await withServer(try TestContract.node(fork: fork)) { (client) async throws in
            try await client.result("debug_traceCall", #"{"data":"0x\#(code)","gas":"0x80000"},null,\#(options)"#)
        }
    }

    private static func steps(_ code: String, at fork: Fork, _ options: String = "{}") async throws -> [JSONValue] {
        try #require(try await trace(code, at: fork, options)["structLogs"]?.array)
    }

    @Test(
        "a step that halts has an error, but neither a cost nor storage",
        arguments: [
            ("01", "ADD"), ("600056", "JUMP"), ("fe", "INVALID"), ("6001600060003e", "RETURNDATACOPY"),
            ("63ffffffff6000fd", "REVERT"), ("5b5a5a55600056", "SSTORE"), ("5b5a5450600056", "SLOAD"),
        ])
    func halts(code: String, name: String) async throws {
        let steps: [JSONValue] = try await Self.steps(code, at: .osaka)
        let last: JSONValue = try #require(steps.last)
        #expect(last["op"]?.string == name && last["error"]?.string != nil)
        #expect(last["gasCost"]?.int == 0 && last["storage"] == nil)
        #expect(steps.dropLast().allSatisfy { $0["error"] == nil })
    }

    @Test(
        "opcodes have the names of the block's fork",
        arguments: [
            ("5f", Fork.london, "opcode 0x5f not defined"), ("5f", .shanghai, "PUSH0"), ("44", .london, "DIFFICULTY"),
            ("44", .shanghai, "PREVRANDAO"), ("e0", .amsterdam, "opcode 0xe0 not defined"),
        ])
    func names(code: String, fork: Fork, name: String) async throws {
        #expect(try await Self.steps(code, at: fork).first?["op"]?.string == name)
    }

    @Test func emptyInitCodeHasNoSteps() async throws {
        #expect(try await Self.steps("5f5f5ff0", at: .osaka).allSatisfy { $0["depth"]?.int == 1 })
    }

    @Test func theLimitCountsSteps() async throws {
        #expect(try await Self.steps("5b5b5b5b", at: .osaka, #"{"limit":3}"#).count == 3)
    }

    @Test func stateGasIsSeparate() async throws {
        // Sets a slot, and clears it again.
        let stores: [JSONValue] = try await Self.steps("60015f555f5f55", at: .amsterdam).filter {
            $0["op"]?.string == "SSTORE"
        }
        #expect(stores.map { $0["stateGasCost"]?.int } == [97_920, -97_920])
        #expect(stores.map { $0["gasCost"]?.int } == [12_100, 100])
        // The new account and its slot.
        #expect(try await Self.trace("60015f55", at: .amsterdam)["stateGasUsed"]?.int == 281_520)
        let frame: JSONValue = try await Self.trace("60015f55", at: .amsterdam, #"{"tracer":"callTracer"}"#)
        #expect(frame["stateGasUsed"]?.uint64 == 281_520)
    }
}
