package import StarlingKeyValue
package import StarlingPrimitives

extension KeyValueStore {
    /// The hash of the chain's head; nil if it isn't cached, so that reading it could block.
    package var cachedHeadHash: Hash32? { cachedValue(of: Schema.headKey, in: .metadata).flatMap { Hash32($0) } }
}
