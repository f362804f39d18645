/// A store that keeps recently read values in memory.
package protocol CachingStore: KeyValueStore {
    /// Returns what `get` would, if that is cached, and otherwise nil. It never blocks, so an event loop may call it.
    func cachedValue(of key: [UInt8], in column: Column) -> [UInt8]?
}

/// A store or snapshot whose cache also holds decoded values.
package protocol ObjectCachingReader: KeyValueReader {
    /// Objects by the hash of the value that they were decoded from. A store shares them with its snapshots.
    var objects: HashCache<any AnyObject & Sendable> { get }
}
