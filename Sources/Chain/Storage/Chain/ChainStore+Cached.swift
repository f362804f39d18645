import KeyValue
package import Primitives

extension ChainStore {
    /// The hash of the head; nil if finding it could block.
    package var cachedHeadHash: Hash32? {
        (store as? any CachingStore)?.cachedValue(of: Schema.headKey, in: .metadata).flatMap { Hash32($0) }
    }
}
