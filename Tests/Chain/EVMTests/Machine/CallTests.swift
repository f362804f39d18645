import StarlingBlocks
import StarlingEVM
import StarlingPrimitives
import Testing

@Suite struct CallTests {
    /// The examples of EIP-1014: creator, salt, code, address.
    @Test(arguments: [
        ("0000000000000000000000000000000000000000", "00", "00", "4d1a2e2bb4f88f0250f26ffff098b0b30b26bf38"),
        ("deadbeef00000000000000000000000000000000", "00", "00", "b928f69bb1d91cd65274e3c79d8986362984fda3"),
        (
            "00000000000000000000000000000000deadbeef", "cafebabe", "deadbeef",
            "60f3f640a8508fc6a86d45df051962668e1e8ac7"
        ),
        ("0000000000000000000000000000000000000000", "00", "", "e33c0c7f7df4809055c3eba6c09cfe4baf1bd9e0"),
    ])
    func create2Addresses(creator: String, salt: String, code: String, address: String) throws {
        let found = Address(
            ofContractBy: try #require(Address(hex: creator)), salt: try #require(UInt256("0x" + salt)).bigEndian,
            code: ContractCode(try #require([UInt8](hex: code))).hash)
        #expect(found.hex == address)
    }

    /// The contract calls itself with all its gas, and counts the calls in a slot: the top-level call, and 1,024 nested
    /// ones.
    @Test func depthIsLimited() throws {
        // SLOAD(0) + 1 → SSTORE(0), then CALL(GAS, ADDRESS, 0, 0, 0, 0, 0), whose result is ignored.
        let code = "5f54 6001 01 5f55 5f5f5f5f5f 30 5a f1"
        let run = try TestRun(code, gas: 1 << 50)
        #expect(try run.journal.slot(0, of: Address(UInt256(TestRun.contract))) == 1025)
    }

    /// A failed call's changes are reverted. It has return data only after REVERT.
    @Test func results() throws {
        let cases: [(callee: String, succeeds: UInt256, slot: UInt256, size: UInt256)] = [
            ("60aa5f52 60015f55 60205ff3", 1, 1, 32), ("60aa5f52 60015f55 60205ffd", 0, 0, 32),
            ("60015f55 fe", 0, 0, 0),
        ]
        for (callee, succeeds, slot, size) in cases {
            let state = TestState()
            state.add(try #require([UInt8](hex: callee.filter { $0 != " " })), at: 0x2000)
            // CALL(100000, 0x2000, 0, 0, 0, 0, 0), RETURNDATASIZE.
            let run = try TestRun("5f5f5f5f5f 612000 620186a0 f1 3d", on: state)
            #expect(run.stack == [succeeds, size])
            #expect(try run.journal.slot(0, of: Address(UInt256(0x2000))) == slot)
        }
    }

    /// EIP-214: SSTORE, LOG0, CREATE, SELFDESTRUCT, TSTORE, and a CALL with value fail in a static call.
    @Test(arguments: ["5f5f55", "5f5fa0", "5f5f5ff0", "5fff", "5f5f5d", "5f5f5f5f 6001 5f 5a f1"])
    func staticCalls(callee: String) throws {
        let state = TestState()
        state.add(try #require([UInt8](hex: callee.filter { $0 != " " })), at: 0x2000)
        #expect(try TestRun("5f5f5f5f 612000 620186a0 fa", on: state).stack == [0])
        #expect(try TestRun("5f5f5f5f5f 612000 620186a0 f1", on: state).stack == [1])
    }

    /// CREATE deploys the code 5b, with the endowment and nonce 1.
    @Test func creation() throws {
        // The init code writes 5b to memory and returns it. PUSH8 and MSTORE put it at offsets 24 ... 31.
        let run = try TestRun("67 605b5f5360015ff3 5f52 6008 6018 6001 f0")
        let address = Address(try #require(run.stack.last))
        #expect(address == Address(ofContractBy: Address(UInt256(TestRun.contract)), nonce: 1))
        let record = try #require(run.journal.finish().first { $0.address == address })
        #expect(record.code?.bytes == [0x5b])
        #expect(record.current?.balance == 1)
        #expect(record.current?.nonce == 1)
    }
}
