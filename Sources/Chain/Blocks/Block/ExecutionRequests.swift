import StarlingEthCrypto
package import StarlingPrimitives

/// The requests of a block to the beacon chain (EIP-7685): byte strings that begin with their type, ascending by type. They aren't
/// part of the block; only their hash is, from Prague on.
package enum ExecutionRequests {
    /// Returns the header's `requestsHash`: the SHA-256 of the concatenated hashes of all non-empty requests.
    package static func hash(_ requests: [[UInt8]]) -> Hash32 {
        SHA256.hash(requests.filter { $0.count > 1 }.flatMap { SHA256.hash($0).bytes })
    }
}
