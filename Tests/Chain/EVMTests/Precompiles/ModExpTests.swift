import StarlingBlocks
import StarlingPrimitives
import Testing

@testable import StarlingEVM

@Suite("Modular exponentiation")
struct ModExpTests {
    /// An input with these lengths, and the bytes after them.
    private static func input(_ lengths: [UInt256], _ rest: [UInt8] = []) -> [UInt8] {
        lengths.flatMap(\.bigEndian.bytes) + rest
    }

    private static func contract(_ fork: Fork) throws -> Precompile { try PrecompileTests.contract(5, fork) }

    @Test(
        "known answers",
        arguments: [
            // Base, exponent, modulus, and the result.
            ([3], [5], [7], [5]),
            ([3], [5], [8], [3]),
            ([2], [10], [0, 0], [0, 0]),
            ([], [], [5], [1]),
            ([], [], [1], [0]),
            ([9], [], [0, 10], [0, 1]),
            ([1, 0], [2], [0, 255, 255], [0, 0, 1]),
            ([6], [3], [3, 0], [0, 216]),
            ([5], [1], [], []),
        ] as [([UInt8], [UInt8], [UInt8], [UInt8])])
    func answers(base: [UInt8], exponent: [UInt8], modulus: [UInt8], result: [UInt8]) throws {
        let input = Self.input([base, exponent, modulus].map { UInt256(UInt64($0.count)) }, base + exponent + modulus)
        for fork in [Fork.byzantium, .berlin, .osaka] {
            #expect(try input.withUnsafeBytes(Self.contract(fork).run) == result)
        }
    }

    /// The examples of EIP-198, whose missing bytes are zero.
    @Test("missing bytes are zero")
    func missing() throws {
        let run = try Self.contract(.byzantium).run
        #expect([].withUnsafeBytes(run) == [])
        let input = Self.input([1, 2, 32], [3, 0xff, 0xff, 0x80])
        let full = input + [UInt8](repeating: 0, count: 31)
        #expect(input.withUnsafeBytes(run) == full.withUnsafeBytes(run))
        #expect(input.withUnsafeBytes(run)?.count == 32)
    }

    @Test(
        "the prices of EIP-198, EIP-2565 and EIP-7883, and the limit of EIP-7823",
        arguments: [
            // Lengths, the exponent's first bytes, then the gas from Byzantium, Berlin and Osaka on.
            ([1, 32, 32], [0xff], 13_056 as UInt64?, 1_360 as UInt64?, 4_080 as UInt64?),
            ([64, 1, 64], [0x02], 204, 200, 500),
            ([256, 3, 256], [1, 0, 1], 30_310, 5_461, 32_768),
            ([1_024, 1, 1_024], [3], 17_868, 5_461, 32_768),
            ([0, 0, 0], [], 0, 200, 500),
            ([1, 1_024, 1], [0xff], 409, 2_730, 258_032),
        ] as [([UInt64], [UInt8], UInt64?, UInt64?, UInt64?)])
    func gas(lengths: [UInt64], head: [UInt8], byzantium: UInt64?, berlin: UInt64?, osaka: UInt64?) throws {
        let input = Self.input(
            lengths.map { UInt256($0) }, [UInt8](repeating: 0, count: Int(lengths[0])) + head)
        for (fork, gas) in [(Fork.byzantium, byzantium), (.berlin, berlin), (.osaka, osaka)] {
            #expect(try input.withUnsafeBytes(Self.contract(fork).gas) == gas, "\(fork)")
        }
    }

    @Test("unaffordable lengths are rejected before any allocation")
    func huge() throws {
        let numbers: [UInt256] = [0, 1, UInt256(UInt64(UInt32.max)), UInt256(.max), .max]
        for fork in [Fork.byzantium, .berlin, .osaka] {
            let contract = try Self.contract(fork)
            for base in numbers {
                for exponent in numbers {
                    for modulus in numbers {
                        let input = Self.input([base, exponent, modulus], [1])
                        let gas = input.withUnsafeBytes(contract.gas)
                        let output = input.withUnsafeBytes(contract.run)
                        let longest = max(base, modulus)
                        if longest > 1 { #expect(gas.map { $0 > 1 << 50 } ?? true) }
                        #expect(output == nil || modulus <= 1)
                    }
                }
            }
        }
        // With an empty base and modulus, the exponent is free and isn't read.
        let free = Self.input([0, .max, 0])
        #expect(try free.withUnsafeBytes(Self.contract(.byzantium).gas) == 0)
        #expect(try free.withUnsafeBytes(Self.contract(.byzantium).run) == [])
        #expect(try free.withUnsafeBytes(Self.contract(.osaka).run) == nil)
    }
}
