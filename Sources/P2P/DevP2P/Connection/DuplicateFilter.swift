package import StarlingSansIO

/// The gossip items that a connection has sent within the last second.
///
/// Two peers often receive an item at about the same time, and send it to each other. The copy that comes back is of no
/// use, so the connection drops it before it reaches the node's home loop. The filter is a direct-mapped cache: it may
/// evict an item early, and then the node handles the duplicate itself.
package struct DuplicateFilter: Sendable {
    /// Shorter than any interval at which a peer sends an item again because the node may have lost it.
    private static let lifetime: Duration = .seconds(1)

    private let slotCounts: ClosedRange<Int>
    /// The items' keys. 0 marks a free slot.
    private var slots: [UInt64] = []
    private var insertedCount: Int = 0
    private var expiry: Instant = Instant(nanoseconds: .min)

    /// - Parameter slotCounts: the bounds of the cache's size, both powers of two.
    package init(slotCounts: ClosedRange<Int> = 16...512) { self.slotCounts = slotCounts }

    /// Whether the item was sent recently.
    package func contains(_ key: UInt64) -> Bool { key != 0 && !slots.isEmpty && slots[slot(of: key)] == key }

    /// Whether the entries are still valid. Check this before calling `contains`, which ignores their age.
    package func isCurrent(now: Instant) -> Bool { now < expiry }

    package mutating func insert(_ keys: [UInt64], now: Instant) {
        if !isCurrent(now: now) {
            // Size the cache for the number of keys that were inserted in the previous period.
            let wanted: Int = 1 << (Int.bitWidth - insertedCount.leadingZeroBitCount)
            let count: Int = min(max(wanted, slotCounts.lowerBound), slotCounts.upperBound)
            (slots, insertedCount, expiry) = (Array(repeating: 0, count: count), 0, now + Self.lifetime)
        }
        for key in keys.suffix(slots.count) { slots[slot(of: key)] = key }
        insertedCount += keys.count
    }

    private func slot(of key: UInt64) -> Int { Int(truncatingIfNeeded: key) & (slots.count - 1) }
}
