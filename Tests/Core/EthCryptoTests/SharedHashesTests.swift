import StarlingEthCrypto
import StarlingPrimitives
import Testing

@Suite("The hash cache of simulations") struct SharedHashesTests {
    @Test func inputsThatDifferOnlyInTheMiddleKeepTheirHashes() {
        let first = [UInt8](repeating: 7, count: 10_000)
        var second = first
        second[5_000] = 8
        let inputs = [first, first, second, second, first, first + [7]]
        let cached = SharedHashes.current.withValue(SharedHashes()) { inputs.map { Keccak256.hash($0) } }
        #expect(cached == inputs.map { Keccak256.hash($0) })
    }
}
