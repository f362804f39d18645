/// A store that slows down all writes while its compactions are behind.
package protocol CompactingStore: KeyValueStore {
    /// Blocks for up to two seconds while more writes would bring on or prolong a stall. Call it before work that nothing waits for.
    func yieldToCompactions()
}
