import Chain
import Execution
import NodeRPC
import Primitives
import TestChains
import TestVectors
import Testing

@Suite("eth_simulateV1")
struct SimulationTests {
    private static let sender = DevAccounts.address(0)

    @Test("each block goes on from the one before")
    func blocks() async throws {
        let call = #"{"from":"\#(Self.sender)","to":"\#(TestContract.counter.address)"}"#
        try await withServer(try TestContract.node()) { (client) async throws in
            let blocks = try await client.result(
                "eth_simulateV1", #"{"blockStateCalls":[{"calls":[\#(call),\#(call)]},{"calls":[\#(call)]}]}"#)
            let genesis = try await client.result("eth_getBlockByNumber", #""0x0""#)
            #expect(blocks.array?.map { $0["number"]?.string } == ["0x1", "0x2"])
            #expect(blocks[0]?["parentHash"] == genesis["hash"] && blocks[1]?["parentHash"] == blocks[0]?["hash"])
            let calls = [blocks[0]?["calls"]?[0], blocks[0]?["calls"]?[1], blocks[1]?["calls"]?[0]]
            for (index, call) in calls.enumerated() {
                #expect(call?["returnData"]?.string == UInt256(UInt64(index + 1)).bigEndian.description)
                #expect(call?["status"]?.string == "0x1")
            }
            // Nothing of it has happened.
            #expect(try await client.result("eth_getTransactionCount", #""\#(Self.sender)""#).string == "0x0")
        }
    }

    @Test("transfers are logs, unless they are undone")
    func transfers() async throws {
        let payer = TestContract.payer.address
        let calls = [TestContract.payer, .refuser].map {
            #"{"from":"\#(Self.sender)","to":"\#($0.address)","value":"0x7"}"#
        }
        try await withServer(try TestContract.node()) { (client) async throws in
            let blocks = try await client.result(
                "eth_simulateV1",
                #"{"traceTransfers":true,"blockStateCalls":[{"calls":[\#(calls.joined(separator: ","))]}]}"#)
            let logs = try #require(blocks[0]?["calls"]?[0]?["logs"]?.array)
            // From Amsterdam on, the logs are the protocol's own (EIP-7708).
            let ether = "0x" + String(repeating: TestFork.isAmsterdam ? "f" : "e", count: 39) + "e"
            #expect(logs.map { $0["address"]?.string } == [ether, payer.description, ether])
            #expect(logs.map { $0["logIndex"]?.string } == ["0x0", "0x1", "0x2"])
            #expect(logs[2]["data"]?.string == UInt256(7).bigEndian.description)
            #expect(blocks[0]?["calls"]?[1]?["logs"]?.array == [])
            #expect(blocks[0]?["calls"]?[1]?["error"]?["code"]?.int == 3)
        }
    }

    @Test func errorsHaveCodes() async throws {
        let nobody = Address(lastBytesOf: .emptyCodeHash)
        func calls(_ members: String) -> String { #"{"calls":[{"from":"\#(nobody)"\#(members)}]}"# }
        let to = #","to":"\#(nobody)""#
        let cases: [(blocks: String, members: String, code: Int)] = [
            ("", "", -32602),
            (#"{"blockOverrides":{"number":"0x0"}}"#, "", -38020),
            (#"{"blockOverrides":{"time":"0x1"}}"#, "", -38021),
            (#"{"blockOverrides":{"number":"0x101"}}"#, "", -38026),
            (calls(to + #","nonce":"0x1""#), #","validation":true"#, -38011),
            (calls(to), #","validation":true"#, -38012),
            (calls(to + #","gas":"0x1""#), "", -38013),
            (calls(to + #","value":"0x1""#), "", -38014),
            (calls(to + #","gas":"0xffffffffff""#), "", -38015),
        ]
        try await withServer(try TestContract.node()) { (client) async throws in
            for (blocks, members, code) in cases {
                let error = try await client.error("eth_simulateV1", #"{"blockStateCalls":[\#(blocks)]\#(members)}"#)
                #expect(error.code == code, "\(blocks): \(error)")
            }
        }
    }
}
