import StarlingBlocks
import StarlingEVM
import StarlingPrimitives
import Testing

@Suite struct RandomCodeTests {
    /// No code may trap, and execution is deterministic: a second run has the same status and gas.
    @Test func randomCodeIsDeterministic() throws {
        var random = SplitMix(state: 7)
        for number in 0..<400 {
            let code = Self.code(&random)
            let fork = Fork.allCases[number % Fork.allCases.count]
            let first = try TestRun(Hex.encode(code), at: fork, gas: 100_000)
            let second = try TestRun(Hex.encode(code), at: fork, gas: 100_000)
            #expect(first.outcome.ending == second.outcome.ending)
            #expect(first.outcome.gasLeft == second.outcome.gasLeft)
        }
    }

    /// Generates random opcodes, with enough pushes to avoid most underflows, and occasional boundary values.
    private static func code(_ random: inout SplitMix) -> [UInt8] {
        var code: [UInt8] = []
        for _ in 0..<Int.random(in: 1...60, using: &random) {
            switch Int.random(in: 0..<10, using: &random) {
            case 0..<5: code += [0x60, UInt8.random(in: 0...255, using: &random)]
            case 5: code += [0x7f] + (0..<32).map { _ in [0, 0xff, 0x80, 0x7f].randomElement(using: &random) ?? 0 }
            case 6: code += [0x30, 0x5a]
            default: code.append(UInt8.random(in: 0...255, using: &random))
            }
        }
        return code
    }
}

/// Steele, Lea and Flood, "Fast splittable pseudorandom number generators", 2014.
private struct SplitMix: RandomNumberGenerator {
    var state: UInt64

    mutating func next() -> UInt64 {
        state &+= 0x9e37_79b9_7f4a_7c15
        var mixed = (state ^ state >> 30) &* 0xbf58_476d_1ce4_e5b9
        mixed = (mixed ^ mixed >> 27) &* 0x94d0_49bb_1331_11eb
        return mixed ^ mixed >> 31
    }
}
