import StarlingBlocks
import StarlingEthCrypto
package import StarlingPrimitives

/// Stores the outputs of expensive precompiles. An import then reuses what its prefetcher has computed on other threads, and a
/// repeated call costs one hash.
package protocol PrecompileCache {
    func output(for key: Hash32) -> [UInt8]?

    func insert(_ output: [UInt8], for key: Hash32)
}

extension Precompile {
    /// A cache lookup and an insertion take about as long as this much gas.
    private static let minCachedGas: UInt64 = 300

    /// Returns nil if the call is too cheap for the size of its input, which the key hashes.
    ///
    /// The key includes the fork, because a fork can restrict the valid inputs (EIP-7823).
    func cacheKey(for input: UnsafeRawBufferPointer, cost: UInt64, at fork: Fork) -> Hash32? {
        guard cost >= Self.minCachedGas, cost >= input.count else { return nil }
        var preimage = [fork.rawValue, UInt8(name.utf8.count)]
        preimage.reserveCapacity(2 + name.utf8.count + input.count)
        preimage += name.utf8
        preimage += input
        return Keccak256.hash(preimage)
    }
}
