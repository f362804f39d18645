/// A store that can warm its cache on background threads.
package protocol PrefetchingStore: KeyValueStore {
    /// Calls `read` with each index below `count`, on several threads, and returns at once.
    ///
    /// - Returns: nil, without calling `read`, if the columns fit into the cache.
    func prefetch(_ columns: [Column], count: Int, _ read: @escaping @Sendable (Int) -> Void) -> Prefetch?
}

/// A running prefetch.
package struct Prefetch: Sendable {
    /// Skips the reads that haven't begun.
    package let cancel: @Sendable () -> Void

    package init(cancel: @escaping @Sendable () -> Void) { self.cancel = cancel }
}
