import StarlingBlocks
import StarlingKeyValue
import StarlingPrimitives
import StarlingStorage
import Testing

@testable import StarlingEVM
@testable import StarlingExecution

struct PrecompileCacheTests {
    private static let caller = Address(filledWith: 0xcc)
    /// Passes its input to RIPEMD-160, and stores the output in slot 0.
    private static let code: [UInt8] = [
        0x36, 0x5f, 0x5f, 0x37, 0x60, 32, 0x5f, 0x36, 0x5f, 0x60, 3, 0x5a, 0xfa, 0x5f, 0x51, 0x5f, 0x55,
    ]

    private static func key(_ input: [UInt8], of number: UInt256 = 3, at fork: Fork = .osaka) -> Hash32? {
        input.withUnsafeBytes { input in
            guard let precompile = Precompile.at(Address(lastBytesOf: number.bigEndian), fork) else { return nil }
            return precompile.gas(input).flatMap { precompile.cacheKey(for: input, cost: $0, at: fork) }
        }
    }

    /// Returns the output that the contract has received.
    private static func call(_ executor: any BlockExecutor, with input: [UInt8], on net: Devnet) throws -> UInt256 {
        var state = try net.states.state()
        try state.setCode(code, of: caller)
        let transaction = try RecoveredTransaction(
            recovering: Devnet.transfer(to: caller, gasLimit: 100_000, data: input))
        _ = try executor.apply(transaction, on: &state, in: net.context, gasUsed: 0, config: net.config)
        return try state.slot(.zero, of: caller)
    }

    @Test func anImportStoresTheOutputInTheStoresCache() throws {
        var net = try Devnet(at: .osaka)
        let (key, output) = (try #require(Self.key([1])), try Self.call(EVMExecutor(), with: [1], on: net))
        #expect(output != 0)
        #expect(try StateLoan.with(&net.state, in: net.context) { $0.output(for: key) } == output.bigEndian.bytes)
        #expect(try Self.call(EVMExecutor(), with: [1], on: net) == output)
        #expect(try Self.call(EVMExecutor(), with: [2], on: net) != output)
    }

    @Test func anImportReadsTheCacheAndABuilderDoesNot() throws {
        var net = try Devnet(at: .osaka)
        let (key, output) = (try #require(Self.key([1])), try Self.call(EVMExecutor(), with: [1], on: net))
        try StateLoan.with(&net.state, in: net.context) { $0.insert(UInt256(7).bigEndian.bytes, for: key) }
        #expect(try Self.call(EVMExecutor(), with: [1], on: net) == 7)
        #expect(try Self.call(EVMExecutor().forNewBlock(within: .seconds(1)), with: [1], on: net) == output)
    }

    @Test func aKeyDependsOnThePrecompileTheInputAndTheFork() {
        let keys = [Self.key([1]), Self.key([1, 0]), Self.key([1], of: 1), Self.key([1], at: .prague)]
        #expect(Set(keys.compactMap(\.self)).count == 4)
    }

    @Test func cheapCallsAreNotCached() {
        let long = [UInt8](repeating: 1, count: 10_000)
        #expect([Self.key([1], of: 2), Self.key(long, of: 2), Self.key(long, of: 1)] == [nil, nil, nil])
    }
}
