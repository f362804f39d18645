import StarlingBlocks
import StarlingEVM
import StarlingPrimitives
import Testing

/// Counts polls and gas, never time.
@Suite("Cancelling a run")
struct CancellationTests {
    /// Calls a contract with this code, or a precompile.
    ///
    /// - Parameter limit: the poll at which the run is cancelled; nil for a run that can't be cancelled.
    private static func run(
        _ code: String = "", to address: UInt64 = TestRun.contract, input: [UInt8] = [], gas: UInt64 = 3_000_000,
        at fork: Fork = .prague, cancelAt limit: Int?
    ) throws -> (outcome: Outcome, polls: Int) {
        let state = TestState()
        state.add(try #require([UInt8](hex: code.filter { $0 != " " })), at: TestRun.contract)
        var machine = Machine(Environment(fork, chainID: 1), Journal(state, at: fork))
        var polls = 0
        if let limit {
            machine.isOver = {
                polls += 1
                return polls >= limit
            }
        }
        let message = Message(from: Address(UInt256(0xca11)), to: Address(UInt256(address)), input: input, gas: gas)
        return (try machine.run(message), polls)
    }

    /// Each of them spends its gas with far fewer than 10,000 jumps.
    static let programs: [String: String] = [
        "long loop body": "5b" + String(repeating: "5f5f5f0950", count: 1000) + "5f56",
        "hashes without a jump": String(repeating: "62020000 5f 20 50", count: 130),
        "copies": "5b 62020000 5f 5f 5e 5f56",
        "identity precompile": "5b 5f 5f 62020000 5f 6004 5a fa 50 5f56",
        "logs": "5b 611000 5f a0 5f56",
        "recursion": "61c000 5f 20 50 5f5f5f5f 30 5a fa",
    ]

    @Test("every kind of work leads to polls", arguments: programs.keys.sorted())
    func pollsFollowGas(_ name: String) throws {
        let code = try #require(Self.programs[name])
        let (outcome, polls) = try Self.run(code, cancelAt: .max)
        let gasUsed = 3_000_000 - outcome.gasLeft
        #expect(gasUsed > 1_000_000 && UInt64(polls) >= gasUsed / 150_000)
        #expect(try Self.run(code, cancelAt: nil).outcome.gasLeft == outcome.gasLeft)
        #expect(throws: Interruption.cancelled) { try Self.run(code, cancelAt: 3) }
    }

    private static func words(_ numbers: Int...) -> [UInt8] { numbers.flatMap { UInt256(UInt64($0)).bigEndian.bytes } }

    private static func noise(_ count: Int) -> [UInt8] { (0..<count).map { UInt8(truncatingIfNeeded: $0 * $0 &+ 77) } }

    private static func output(of address: UInt64, _ input: [UInt8]) throws -> [UInt8] {
        try run(to: address, input: input, cancelAt: nil).outcome.output
    }

    private static let bn254G2: String =
        "198e9393920d483a7260bfb731fb5d25f1aa493335a9e71297e485b7aef312c2"
        + "1800deef121f1e76426a00665e5c4479674322d4f75edadd46debd5cd992f6ed"
        + "090689d0585ff075ec9e99ad690c3395bc4b313370b38ef355acdadcd122975b"
        + "12c85ea5db8c6deb4aab71808dcb408fe3d1e7690c43d37b4ce6cc0166fa7daa"

    /// A precompile call that costs more than 2 million gas.
    private static func expensiveCall(_ name: String) throws -> (address: UInt64, input: [UInt8]) {
        switch name {
        case "blake2f": return (9, [0, 0x1f, 0, 3] + noise(208) + [1])
        case "modexp, odd": return (5, words(256, 1001, 256) + noise(256 + 1001 + 255) + [0x35])
        case "modexp, even": return (5, words(256, 1001, 256) + noise(256 + 1001 + 255) + [0x34])
        case "pairing":
            // e(P, Q)^69 · e(-69·P, Q) is 1, but no part of that product is.
            let second = try #require([UInt8](hex: bn254G2))
            let minus69 = "30644e72e131a029b85045b68181585d2833e84879b9709143e1f593efffffbc"
            let last = try output(of: 7, words(1, 2) + (try #require([UInt8](hex: minus69))))
            return (8, Array(repeatElement(words(1, 2) + second, count: 69).joined()) + last + second)
        default:
            let point = try output(of: 0x10, words(0, 5))
            return (0x0c, (1...400).flatMap { point + words($0) })
        }
    }

    @Test(
        "an expensive precompile can be cancelled, and its result doesn't depend on that",
        arguments: ["blake2f", "modexp, odd", "modexp, even", "pairing", "multi-scalar multiplication"])
    func precompiles(_ name: String) throws {
        let (address, input) = try Self.expensiveCall(name)
        let expected = try Self.run(to: address, input: input, cancelAt: nil).outcome
        #expect(expected.ending == .returned && expected.output.contains { $0 != 0 })
        let (outcome, polls) = try Self.run(to: address, input: input, cancelAt: .max)
        #expect(outcome.output == expected.output && outcome.gasLeft == expected.gasLeft && polls > 0)
        #expect(throws: Interruption.cancelled) { try Self.run(to: address, input: input, cancelAt: 1) }
    }

    @Test("a cancellable run doesn't expand its memory without bound")
    func hugeMemory() throws {
        // MLOAD at 1 MiB, and at 256 MiB.
        #expect(try Self.run("63 00100000 51", gas: 1 << 50, cancelAt: .max).outcome.ending == .returned)
        #expect(throws: Interruption.cancelled) { try Self.run("63 10000000 51", gas: 1 << 50, cancelAt: .max) }
    }

    @Test("a cancellable run refuses MODEXP operands that it couldn't interrupt")
    func hugeModulus() {
        let input = Self.words(1, 1, 1 << 20) + [2, 3, 0xff]
        #expect(throws: Interruption.uninterruptible) {
            try Self.run(to: 5, input: input, gas: 1 << 40, cancelAt: .max)
        }
    }
}
