import StarlingBlocks
import StarlingEVM
import StarlingPrimitives
import Testing

@Suite("Rules of calls, creations and SELFDESTRUCT")
struct FrameRuleTests {
    private static let own = Address(UInt256(TestRun.contract))
    /// Returns its remaining gas after GAS, which costs 2.
    private static let gasReporter = "5a 5f52 6020 5f f3"

    /// Runs code with a second contract deployed at 0x2000.
    private func run(_ code: String, callee: String, gas: UInt64 = 1_000_000) throws -> TestRun {
        let state = TestState()
        state.add(try #require([UInt8](hex: callee.filter { $0 != " " })), at: 0x2000)
        return try TestRun(code, on: state, gas: gas)
    }

    /// Returns code that runs CREATE with `initCode`, of at most 32 bytes.
    private func creating(_ initCode: String) -> String {
        let digits = initCode.filter { $0 != " " }
        return "7f\(digits)\(String(repeating: "0", count: 64 - digits.count)) 600052 6020 6000 6000 f0"
    }

    /// The arguments cost 16, the cold account 2,600 and the memory 3.
    @Test("a caller retains 1/64 of its gas (EIP-150)")
    func retainedGas() throws {
        let run = try run("6020 5f5f5f5f 612000 5a f1 5f51", callee: Self.gasReporter, gas: 64_000 + 2_619)
        #expect(run.stack == [1, 62_998])
    }

    @Test("a value transfer adds a stipend of 2,300 gas")
    func stipend() throws {
        #expect(try run("6020 5f5f5f 6001 612000 5f f1 5f51", callee: Self.gasReporter).stack == [1, 2_298])
    }

    /// The two arguments cost 4.
    @Test("SSTORE fails with 2,300 gas or less (EIP-2200)")
    func storeSentry() throws {
        #expect(try TestRun("5f5f55", gas: 2_304, isWarm: true).halt == .outOfGas)
        #expect(try TestRun("5f5f55", gas: 2_305, isWarm: true).halt == nil)
    }

    @Test("a contract can't send more than its 100 wei")
    func balance() throws {
        #expect(try run("5f5f5f5f 6064 612000 5a f1 47", callee: "00").stack == [1, 0])
        #expect(try run("5f5f5f5f 6065 612000 5a f1 47", callee: "00").stack == [0, 100])
    }

    @Test("DELEGATECALL keeps the caller (EIP-7)")
    func delegatedCaller() throws {
        #expect(try run("6020 5f5f5f 612000 5a f4 5f51", callee: "33 5f52 6020 5f f3").stack == [1, 0xca11])
    }

    @Test("only the first access to an account is cold (EIP-2929)")
    func coldAccount() throws {
        #expect(try TestRun("612000 31 612000 31").gasUsed == 2_706)
    }

    /// 2,048 words cost 3 * 2,048 + 2,048 * 2,048 / 512, and the instructions 6.
    @Test("memory expansion cost is quadratic")
    func memoryCost() throws {
        #expect(try TestRun("61ffe0 51").gasUsed == 14_342)
    }

    @Test("code has at most 24,576 bytes (EIP-170)")
    func codeSize() throws {
        #expect(try TestRun(creating("616000 5f f3") + "3b", gas: 10_000_000).stack == [24_576])
        #expect(try TestRun(creating("616001 5f f3"), gas: 10_000_000).stack == [0])
    }

    @Test("init code has at most 49,152 bytes (EIP-3860)")
    func initCodeSize() throws {
        #expect(try TestRun("61c000 5f5f f0").halt == nil)
        #expect(try TestRun("61c001 5f5f f0").halt == .maxInitCodeSize)
    }

    @Test("from London on, deployed code can't start with 0xef (EIP-3541)")
    func reservedPrefix() throws {
        let code = creating("60ef 6000 53 6001 6000 f3")
        #expect(try TestRun(code + "3b", at: .berlin).stack == [1])
        #expect(try TestRun(code, at: .london).stack == [0])
    }

    /// CREATE2 twice with the same salt, each with ISZERO.
    @Test("creation fails on an address collision (EIP-684)")
    func collision() throws {
        #expect(try TestRun("5f5f5f5f f5 15 5f5f5f5f f5 15").stack == [0, 1])
    }

    @Test("from Cancun on, SELFDESTRUCT keeps an existing contract (EIP-6780)", arguments: [Fork.shanghai, .cancun])
    func selfDestruct(fork: Fork) throws {
        let records = try TestRun("612000 ff", at: fork).journal.finish()
        let own = try #require(records.first { $0.address == Self.own })
        #expect((own.current != nil) == (fork == .cancun))
        #expect(records.first { $0.address == Address(UInt256(0x2000)) }?.current?.balance == 100)
    }
}
