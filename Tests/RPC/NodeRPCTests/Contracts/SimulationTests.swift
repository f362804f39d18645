import StarlingBlocks
import StarlingExecution
import StarlingJSONRPC
import StarlingNodeRPC
import StarlingPrimitives
import StarlingTestChains
import StarlingTestVectors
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

    private static func simulate(at fork: Fork, _ blocks: String, _ members: String = "") async throws -> JSONValue {
        try await withServer(try TestContract.node(fork: fork)) { (client) async throws in
            try await client.answer("eth_simulateV1", #"{"blockStateCalls":[\#(blocks)]\#(members)}"#)
        }
    }

    @Test func slotNumbersIncrease() async throws {
        let blocks = try await Self.simulate(at: .amsterdam, #"{},{"blockOverrides":{"number":"0x3"}}"#)["result"]
        #expect(blocks?.array?.map { $0["slotNumber"]?.string } == ["0x1", "0x2", "0x3"])
    }

    @Test("the block access list has the fee recipient of a free call")
    func feeRecipient() async throws {
        var hashes: Set<String?> = []
        for recipient in [TestContract.probe, .loop] {
            let block =
                #"{"blockOverrides":{"feeRecipient":"\#(recipient.address)"},"calls":[{"to":"\#(Self.sender)"}]}"#
            hashes.insert(try await Self.simulate(at: .amsterdam, block)["result"]?[0]?["blockAccessListHash"]?.string)
        }
        #expect(hashes.count == 2)
    }

    @Test func revertedLogsUseNoIndex() async throws {
        let calls = #"{"data":"0x5f5fa05f5ffd","gas":"0x80000"},{"data":"0x5f5fa0"}"#
        let block = try await Self.simulate(at: .osaka, #"{"calls":[\#(calls)]}"#)["result"]?[0]
        #expect(block?["calls"]?[1]?["logs"]?[0]?["logIndex"]?.string == "0x0")
    }

    @Test func blobsAreFreeByDefault() async throws {
        let call = #"{"to":"\#(Self.sender)","blobVersionedHashes":["0x01\#(String(repeating: "0", count: 62))"]}"#
        let block = try await Self.simulate(at: .osaka, #"{"calls":[\#(call)]}"#)["result"]?[0]
        #expect(block?["calls"]?[0]?["status"]?.string == "0x1")
    }

    @Test("a transaction's type follows from its fees and its fork")
    func types() async throws {
        for (fork, members, type) in [
            (Fork.berlin, "", "0x0"), (.london, "", "0x2"), (.london, #","gasPrice":"0x0","accessList":[]"#, "0x1"),
        ] {
            let blocks = try await Self.simulate(
                at: fork, #"{"calls":[{"to":"\#(Self.sender)"\#(members)}]}"#, #","returnFullTransactions":true"#)
            #expect(blocks["result"]?[0]?["transactions"]?[0]?["type"]?.string == type)
        }
    }

    @Test("a delegation to a precompile doesn't run the code of an earlier block's override")
    func delegationToPrecompile() async throws {
        let identity = String(repeating: "0", count: 39) + "4"
        let overrides = #"{"0x\#(identity)":{"code":"0x60015ff3"},"\#(Self.sender)":{"code":"0xef0100\#(identity)"}}"#
        let calls = #""calls":[{"to":"\#(Self.sender)"}]"#
        let blocks = try await Self.simulate(at: .osaka, #"{"stateOverrides":\#(overrides),\#(calls)},{\#(calls)}"#)
        #expect(blocks["result"]?.array?.map { $0["calls"]?[0]?["returnData"]?.string } == ["0x00", "0x"])
    }

    @Test func limitsOfRealBlocksApply() async throws {
        let call = #""from":"\#(Self.sender)","to":"\#(Self.sender)""#
        let cases: [(blocks: String, members: String, code: Int)] = [
            (#"{"blockOverrides":{"difficulty":"0x1"}}"#, "", -32602),
            (#"{"calls":[{\#(call),"gas":"0x1000001"}]}"#, #","validation":true"#, -32602),
            (
                #"{"stateOverrides":{"\#(Self.sender)":{"nonce":"0xffffffffffffffff"}},"calls":[{\#(call)}]}"#, "",
                -32603
            ),
            (#"{"blockOverrides":{"time":"0xffffffffffffffff"}},{"blockOverrides":{"number":"0x3"}}"#, "", -38021),
        ]
        for (blocks, members, code) in cases {
            #expect(try await Self.simulate(at: .osaka, blocks, members)["error"]?["code"]?.int == code, "\(blocks)")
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
