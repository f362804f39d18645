/// Deadlines by key, the earliest first. Setting a key again replaces its deadline. Ties are broken by key.
///
/// - Complexity: O(log n) amortised for each call.
public struct DeadlineHeap<Key: Hashable & Comparable & Sendable>: Sendable {
    @usableFromInline var heap: KeyedHeap<Key, Instant>

    /// Creates a heap with no deadlines.
    public init() { heap = KeyedHeap() }

    /// The earliest deadline; nil if there is none.
    @inlinable public var next: Instant? { heap.lowestRank }

    /// The number of keys with a deadline.
    public var count: Int { heap.ranks.count }

    /// The deadline of `key`; nil if it has none.
    @inlinable
    public subscript(_ key: Key) -> Instant? { heap.ranks[key] }

    /// Sets or replaces the deadline of a key; nil removes it.
    @inlinable
    public mutating func set(_ key: Key, to deadline: Instant?) { heap.set(key, to: deadline) }

    /// Removes the earliest deadline that is at or before `now` and returns its key; nil if none is due.
    @inlinable
    public mutating func popDue(_ now: Instant) -> Key? {
        guard let next, next <= now, let key = heap.lowest?.key else { return nil }
        heap.set(key, to: nil)
        return key
    }
}
