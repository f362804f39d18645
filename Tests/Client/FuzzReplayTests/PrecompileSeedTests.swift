import Foundation
import StarlingBlocks
import StarlingEVM
import StarlingFuzzTargets
import Testing

@Suite("Seeds of the precompile fuzz target")
struct PrecompileSeedTests {
    /// A fuzzer doesn't find a valid signature, point or proof by itself.
    @Test func everyPrecompileAcceptsASeed() throws {
        var accepting: Set<String> = []
        for seed in FuzzReplayTests.cases(in: "Seeds") where seed.target.name == "precompile" {
            let bytes = try Data(contentsOf: FuzzReplayTests.folder.appendingPathComponent(seed.path))
            let call = try #require(PrecompileCall([UInt8](bytes)), "\(seed.path) exceeds the gas limit")
            if call.output?.isEmpty == false { accepting.insert(call.contract.name) }
        }
        let fork = try #require(Fork.allCases.last)
        #expect(accepting == Set(Precompile.addresses(at: fork).compactMap { Precompile.at($0, fork)?.name }))
    }
}
