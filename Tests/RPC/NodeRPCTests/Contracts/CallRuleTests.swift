import StarlingBlocks
import StarlingExecution
import StarlingJSONRPC
import StarlingNodeRPC
import StarlingPrimitives
import StarlingTestChains
import StarlingTestVectors
import Testing

@Suite("The rules that all methods for calls share")
struct CallRuleTests {
    private static let sender: Address = DevAccounts.address(0)
    private static let blobs: String = #""blobVersionedHashes":["0x01\#(String(repeating: "0", count: 62))"]"#

    private static func call(_ members: String) -> String { #"{"from":"\#(sender)",\#(members)}"# }

    /// The parameters with which each method executes a call.
    private static func requests(_ call: String) -> [(method: String, parameters: String)] {
        ["eth_call", "eth_estimateGas", "eth_createAccessList", "debug_traceCall", "trace_call"].map { ($0, call) }
            + [("eth_simulateV1", #"{"blockStateCalls":[{"calls":[\#(call)]}]}"#)]
    }

    @Test(
        "a field is invalid before its fork, even if it is zero or empty",
        arguments: [
            (Fork.istanbul, #""accessList":[]"#, "access list tx"), (.berlin, #""maxFeePerGas":"0x0""#, "London"),
            (.berlin, #""maxPriorityFeePerGas":"0x0""#, "London"), (.shanghai, blobs, "blob tx"),
            (.cancun, #""authorizationList":[]"#, "setcode tx"),
        ])
    func inactiveFields(fork: Fork, field: String, words: String) async throws {
        let call: String = Self.call(#""to":"\#(Self.sender)",\#(field)"#)
        try await withServer(try TestContract.node(fork: fork)) { (client) async throws in
            for (method, parameters) in Self.requests(call) {
                #expect(try await client.error(method, parameters).message.contains(words), "\(method)")
            }
        }
    }

    @Test func accessListsNeedBerlin() async throws {
        let call: String = Self.call(#""to":"\#(Self.sender)","type":"0x2""#)
        try await withServer(try TestContract.node(fork: .istanbul)) { (client) async throws in
            #expect(try await client.error("eth_createAccessList", call).code == -32000)
            #expect(try await client.result("eth_estimateGas", call).uint64 == 21_000)
        }
    }

    @Test func blobFeesNeedBlobs() async throws {
        let call: String = Self.call(#""to":"\#(Self.sender)","maxFeePerBlobGas":"0x1""#)
        try await withServer(try TestContract.node(fork: .osaka)) { (client) async throws in
            for method in ["eth_call", "eth_estimateGas", "eth_createAccessList"] {
                #expect(try await client.error(method, call).message.contains("without blobVersionedHashes"))
            }
        }
    }

    @Test func unsupportedOverridesAreInvalidParameters() async throws {
        let call: String = Self.call(#""to":"\#(Self.sender)""#)
        try await withServer(try TestContract.node()) { (client) async throws in
            for (method, overrides) in [
                ("eth_call", #"{"\#(Self.sender)":{"state":{},"stateDiff":{}}}"#),
                ("eth_estimateGas", #"{},{"withdrawals":[]}"#),
                ("debug_traceCall", #"{"blockOverrides":{"withdrawals":[]}}"#),
            ] {
                #expect(try await client.error(method, #"\#(call),"latest",\#(overrides)"#).code == -32602)
            }
        }
    }

    private static func amsterdamNode() throws -> TestNode {
        try TestNode(executor: EVMExecutor(), fork: .amsterdam) { $0.gasLimit = 300_000_000 }
    }

    /// Init code that returns 64 KiB.
    private static let largestContract: String = "620100005ff3"

    @Test func theDefaultGasCapCoversTheLargestContract() async throws {
        try await withServer(try Self.amsterdamNode()) { (client) async throws in
            let gas: JSONValue = try await client.result(
                "eth_estimateGas", Self.call(#""data":"0x\#(Self.largestContract)""#))
            #expect((100_000_000..<103_000_000).contains(try #require(gas.uint64)))
        }
    }

    @Test(
        "a failure names the gas cap only if the cap has caused it",
        arguments: [
            (#""data":"0x\#(largestContract)""#, true),
            // A factory that reverts, because its creation of the same contract has failed.
            (#""data":"0x65\#(largestContract)5f526006601a5ff05f5ffd""#, true),
            (#""data":"0x\#(largestContract)","gas":"0x1000000""#, false), (#""data":"0x5f5ffd""#, false),
            (#""data":"0xfe""#, false),
        ])
    func gasCap(members: String, isNamed: Bool) async throws {
        var options: RPCOptions = .init()
        options.gasCap = 50_000_000
        try await withServer(try Self.amsterdamNode(), options) { (client) async throws in
            for (method, parameters) in Self.requests(Self.call(members)) where method.hasPrefix("eth_") {
                let text: String = "\(try await client.answer(method, parameters))"
                #expect(text.contains("error"), "\(method)")
                #expect(text.contains("gas cap is 50000000: raise it with --rpc.gascap") == isNamed, "\(method)")
            }
        }
    }

    @Test func theLimitOfExecutionGasIsNotTheGasCap() async throws {
        var options: RPCOptions = .init()
        options.gasCap = 50_000_000
        // Expands the memory for about 33 million gas.
        let call: String = Self.call(#""data":"0x6240000051""#)
        try await withServer(try Self.amsterdamNode(), options) { (client) async throws in
            #expect(try await client.result("eth_call", call).string == "0x")
            #expect(try await client.result("eth_createAccessList", call)["error"]?.string == "out of gas")
            #expect(try await client.error("eth_estimateGas", call).message.contains("gascap") == false)
        }
    }
}
