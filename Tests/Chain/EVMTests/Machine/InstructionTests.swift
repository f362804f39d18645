import StarlingBlocks
import StarlingEVM
import StarlingPrimitives
import Testing

/// Test vectors from the EIPs.
@Suite struct InstructionTests {
    private static let one = String(repeating: "0", count: 63) + "1"
    private static let ones = String(repeating: "f", count: 64)
    private static let highest = "8" + String(repeating: "0", count: 63)
    private static let lower = "7" + String(repeating: "f", count: 63)

    /// EIP-145: value, shift, instruction, result.
    @Test(arguments: [
        (one, "ff", "1b", highest), (one, "0100", "1b", "0"), (one, "0101", "1b", "0"), (ones, "00", "1b", ones),
        (ones, "01", "1b", String(repeating: "f", count: 63) + "e"), (ones, "ff", "1b", highest),
        (highest, "01", "1c", "4" + String(repeating: "0", count: 63)), (highest, "ff", "1c", "1"),
        (highest, "0100", "1c", "0"), (ones, "01", "1c", lower), (ones, "ff", "1c", "1"),
        (one, "01", "1d", "0"), (highest, "01", "1d", "c" + String(repeating: "0", count: 63)),
        (highest, "ff", "1d", ones), (highest, "0100", "1d", ones), (highest, "0101", "1d", ones),
        ("4" + String(repeating: "0", count: 63), "fe", "1d", "1"), (lower, "f8", "1d", "7f"),
        (lower, "0100", "1d", "0"),
    ])
    func shifts(value: String, shift: String, instruction: String, result: String) throws {
        let run = try TestRun("7f\(value) \(shift.count == 2 ? "60" : "61")\(shift) \(instruction)")
        #expect(run.stack == [try #require(UInt256("0x" + result))])
    }

    /// EIP-7939.
    @Test func leadingZeros() throws {
        let cases: [(String, UInt256)] = [
            (String(repeating: "0", count: 64), 256), (Self.highest, 0), (Self.ones, 0), (Self.lower, 1),
            (Self.one, 255),
        ]
        for (value, count) in cases { #expect(try TestRun("7f\(value) 1e").stack == [count]) }
    }

    /// EIP-8024: the stack's top is last.
    @Test func deepStack() throws {
        let zeros = { (count: Int) in [UInt256](repeating: 0, count: count) }
        let cases: [(String, [UInt256]?)] = [
            ("60016000808080808080808080808080808080e680", [1] + zeros(16) + [1]),
            ("600160008080808080808080808080808080806002e780", [2] + zeros(16) + [1]),
            ("600060016002e88e", [1, 0, 2]),
            ("600080808080808080808080808080808080808080808080808080808060016002e88f", [1] + zeros(28) + [2]),
            ("60008080e88e15", [0, 0, 1]),
            ("600456e65b", []),
            ("e75b", nil), ("e852", nil), ("6000808080808080808080808080808080e680", nil),
        ]
        for (code, stack) in cases {
            let run = try TestRun(code, at: .amsterdam)
            #expect(run.outcome.ending == .returned ? run.stack == stack : stack == nil, "\(code)")
        }
    }

    /// EIP-5656, on 32 bytes 00 01 02 …, which PUSH32 and MSTORE write.
    @Test(arguments: [
        ("6008 6001 6000", "0102030405060708 08"), ("6008 6000 6001", "00 0001020304050607"),
    ])
    func copyWithinMemory(arguments: String, result: String) throws {
        let bytes = Hex.encode((0..<32).map(UInt8.init))
        let run = try TestRun("7f\(bytes) 5f 52 \(arguments) 5e 6009 5f f3")
        #expect(Hex.encode(run.outcome.output) == result.filter { $0 != " " })
    }

    /// An opcode is invalid before the fork that introduced it.
    @Test func opcodesActivateAtTheirForks() throws {
        let cases: [(String, Fork)] = [
            ("5f", .shanghai), ("6000 6000 1b", .constantinople), ("46", .istanbul), ("48", .london), ("4a", .cancun),
            ("6000 1e", .osaka), ("4b", .amsterdam), ("6000 6000 fd", .byzantium), ("3d", .byzantium),
        ]
        for (code, fork) in cases {
            for candidate in Fork.allCases {
                let halt = try TestRun(code, at: candidate).halt
                let isUnknown = if case .invalidInstruction = halt { true } else { false }
                #expect(isUnknown == (candidate < fork), "\(code) at \(candidate)")
            }
        }
    }

    /// The errors of go-ethereum's `evm` for ADD, CALL, SWAP16, DUPN twice, SWAPN and EXCHANGE.
    @Test(arguments: [
        ("01", "0 <=> 2"), ("5f5f5f f1", "3 <=> 7"), ("5f 9f", "1 <=> 17"), ("e680", "0 <=> 1"),
        ("5f e680", "1 <=> 17"), ("5f5f e780", "2 <=> 18"), ("5f5f e88e", "2 <=> 3"),
    ])
    func underflowNamesTheSizes(code: String, sizes: String) throws {
        #expect(try TestRun(code, at: .amsterdam).halt?.description == "stack underflow (\(sizes))")
    }

    @Test func haltsForEachReason() throws {
        let cases: [(String, Halt)] = [
            ("01", .stackUnderflow(size: 0, required: 2)), ("5f 56", .invalidJump), ("6004 56 60 5b", .invalidJump),
            ("fe", .invalidInstruction(0xfe)),
            ("5b 5f 6000 56", .stackOverflow), ("60ff 5f 5f 3e", .returnDataOutOfBounds),
            ("7f\(Self.ones) 51", .outOfGas),
            ("64ffffffffff 51", .outOfGas),
        ]
        for (code, halt) in cases {
            let run = try TestRun(code)
            #expect(run.halt == halt, "\(code)")
            #expect(run.outcome.gasLeft == 0)
        }
    }
}
