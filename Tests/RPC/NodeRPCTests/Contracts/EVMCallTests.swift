import StarlingBlocks
import StarlingExecution
import StarlingJSONRPC
import StarlingNodeRPC
import StarlingPrimitives
import StarlingTestChains
import StarlingTestVectors
import Testing

@Suite("Calls on the node's own EVM")
struct EVMCallTests {
    private static let sender = DevAccounts.address(0)

    private static func call(_ contract: TestContract, _ members: String = "") -> String {
        #"{"from":"\#(sender)","to":"\#(contract.address)"\#(members)}"#
    }

    private static func words(_ result: JSONValue) throws -> [UInt256] {
        let bytes = try #require(result.bytes)
        return stride(from: 0, to: bytes.count, by: 32).compactMap { UInt256(bigEndian: bytes[$0..<$0 + 32]) }
    }

    @Test("contracts read the block and the price of the call, as go-ethereum gives them")
    func surroundings() async throws {
        let cases: [(call: String, overrides: String, words: [UInt256])] = [
            ("", "", [0, 0, 0, 1_700_000_000, 0]),
            // A price of zero needs no base fee; with a price, the base fee is the block's.
            (#","gasPrice":"0x77359400""#, "", [2_000_000_000, 1_000_000_000, 0, 1_700_000_000, 0]),
            (
                #","maxFeePerGas":"0x77359400","maxPriorityFeePerGas":"0x5""#, "",
                [1_000_000_005, 1_000_000_000, 0, 1_700_000_000, 0]
            ),
            (
                #","gasPrice":"0xa""#,
                #","latest",{},{"number":"0x5","time":"0x6","baseFeePerGas":"0x7","feeRecipient":"0x0000000000000000000000000000000000000008"}"#,
                [10, 7, 5, 6, 8]
            ),
        ]
        try await withServer(try TestContract.node()) { (client) async throws in
            for (members, overrides, words) in cases {
                let result = try await client.result("eth_call", Self.call(.probe, members) + overrides)
                #expect(try Self.words(result) == words, "\(members) \(overrides)")
            }
        }
    }

    @Test func theStateIsAsTheClientWantsIt() async throws {
        let counter = TestContract.counter.address
        let slot = Hash32().description
        func value(_ number: UInt64) -> String { UInt256(number).bigEndian.description }
        let cases: [(overrides: String, sum: UInt256)] = [
            ("{}", 1),
            (#"{"\#(counter)":{"stateDiff":{"\#(slot)":"\#(value(6))"}}}"#, 7),
            (#"{"\#(counter)":{"state":{"\#(value(1))":"\#(value(6))"}}}"#, 1),
            // Returns the balance of the account.
            (#"{"\#(counter)":{"code":"0x4760005260206000f3","balance":"0x2a"}}"#, 42),
        ]
        try await withServer(try TestContract.node()) { (client) async throws in
            for (overrides, sum) in cases {
                for contract in [TestContract.counter, .forwarder] {
                    let result = try await client.result("eth_call", #"\#(Self.call(contract)),"latest",\#(overrides)"#)
                    #expect(try Self.words(result) == [sum], "\(overrides)")
                }
            }
            let failures = [
                (#"{"\#(counter)":{"stat":{}}}"#, -32602, "invalid argument 2: \(counter): unknown field 'stat'"),
                (
                    #"{"\#(counter)":{"state":{},"stateDiff":{}}}"#, -32602,
                    "account 0xC0C0C0c0C0C0c0c0C0c0C0c0c0c0C0C0c0C0C002 has both 'state' and 'stateDiff'"
                ),
            ]
            for (overrides, code, message) in failures {
                let error = try await client.error("eth_call", #"\#(Self.call(.counter)),"latest",\#(overrides)"#)
                #expect(error.code == code && error.message.lowercased() == message.lowercased())
            }
        }
    }

    @Test("what fails has go-ethereum's errors")
    func failures() async throws {
        let panic = "0x4e487b71" + UInt256(0x11).bigEndian.hex
        let cases: [(call: String, code: Int, message: String)] = [
            (Self.call(.refuser), 3, "execution reverted"),
            (Self.call(.refuser, #","input":"\#(panic)""#), 3, "execution reverted: arithmetic underflow or overflow"),
            (Self.call(.loop, #","gas":"0x5300""#), -32000, "out of gas"),
            (
                Self.call(.loop, #","gas":"0x1""#), -32000,
                "err: intrinsic gas too low: have 1, want \(TestFork.callGas) (supplied gas 1)"
            ),
            (Self.call(.probe, #","gasPrice":"0x1""#), -32000, "err: max fee per gas less than block base fee"),
            (Self.call(.probe, #","chainId":"0x1""#), -32000, "chainId does not match node's"),
            (#"{"data":"0xfe"}"#, -32000, "invalid opcode: INVALID"),
        ]
        try await withServer(try TestContract.node()) { (client) async throws in
            for (call, code, message) in cases {
                let error = try await client.error("eth_call", call)
                #expect(error.code == code && error.message.hasPrefix(message), "\(call): \(error)")
            }
        }
    }

    @Test("an endless call ends at its gas or time, and holds up nobody")
    func endlessCalls() async throws {
        var options = RPCOptions()
        options.gasCap = 0
        options.callTime = .milliseconds(300)
        try await withServer(try TestContract.node(), options) { (client) async throws in
            try await withThrowingTaskGroup(of: RPCError.self) { group in
                for _ in 0..<4 { group.addTask { try await client.error("eth_call", Self.call(.loop)) } }
                #expect(try await client.result("eth_blockNumber").string == "0x0")
                for try await error in group {
                    #expect(error == RPCError(code: -32000, message: "execution aborted (timeout = 300ms)"))
                }
            }
        }
        options = RPCOptions()
        options.gasCap = 100_000
        try await withServer(try TestContract.node(), options) { (client) async throws in
            let note: String = "; the node's gas cap is 100000: raise it with --rpc.gascap"
            #expect(try await client.error("eth_call", Self.call(.loop)).message == "out of gas" + note)
            #expect(
                try await client.error("eth_estimateGas", Self.call(.loop)).message
                    == "gas required exceeds allowance (100000)" + note)
        }
    }

    @Test("an estimate accepts the next block's base fee, even if that of the head is higher")
    func fallingBaseFee() async throws {
        try await withServer(try TestContract.node()) { (client) async throws in
            let next = try #require(try await client.result("eth_baseFee").uint64)
            for fee in [next, next - 1] {
                let call = #"{"from":"\#(DevAccounts.address(0))","maxFeePerGas":"\#(UInt256(fee).hexQuantity)"}"#
                #expect((try await client.answer("eth_estimateGas", call)["result"] != nil) == (fee == next))
            }
        }
    }

    @Test func accessListsHaveWhatIsUsed() async throws {
        let counter = TestContract.counter.address
        try await withServer(try TestContract.node()) { (client) async throws in
            let result = try await client.result("eth_createAccessList", Self.call(.forwarder))
            #expect(result["accessList"]?[0]?["address"]?.string == counter.description)
            #expect(result["accessList"]?[0]?["storageKeys"]?[0]?.string == Hash32().description)
            #expect(result["accessList"]?.array?.count == 1)
            let refused = try await client.result("eth_createAccessList", Self.call(.refuser))
            #expect(refused["error"]?.string == "execution reverted")
        }
    }

    @Test("another executor gets calls without overrides, and nothing else")
    func otherExecutors() async throws {
        let call = Self.call(.counter)
        try await withServer(try TestContract.node(executor: TransferExecutor())) { (client) async throws in
            for (method, parameters) in [
                ("eth_createAccessList", call), ("eth_call", #"\#(call),"latest",{}"#),
                ("debug_traceCall", #"\#(call),"latest""#), ("eth_simulateV1", #"{"blockStateCalls":[{}]}"#),
            ] {
                let error = try await client.error(method, parameters)
                #expect(error.code == -32000 && error.message.contains("built-in EVM"), "\(method): \(error)")
            }
        }
    }
}
