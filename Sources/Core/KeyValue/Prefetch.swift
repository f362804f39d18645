/// A store that can fill its cache on background threads.
package protocol PrefetchingStore: KeyValueStore {
    /// Whether the columns are too large for the cache, so that their reads may have to wait for the disk.
    func exceedsCache(_ columns: [Column]) -> Bool

    /// Calls `read` with each index below `count`, on several threads, and returns at once.
    func prefetch(count: Int, _ read: @escaping @Sendable (Int) -> Void) -> Prefetch
}

/// A running prefetch.
package struct Prefetch: Sendable {
    /// Skips the reads that haven't begun.
    package let cancel: @Sendable () -> Void

    package init(cancel: @escaping @Sendable () -> Void) { self.cancel = cancel }
}
