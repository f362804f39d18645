public import HeapModule

/// Deadlines by key, the earliest first. Setting a key again replaces its deadline.
///
/// Replaced entries stay in the heap until they surface, or until they outnumber the live ones, when the heap is
/// rebuilt; so it has at most twice as many entries as there are keys, or 64 if that is more.
///
/// - Complexity: O(log n) amortised for each call.
public struct DeadlineHeap<Key: Hashable & Comparable & Sendable>: Sendable {
    @usableFromInline
    struct Entry: Comparable, Sendable {
        @usableFromInline let at: Instant
        @usableFromInline let key: Key

        @inlinable
        init(at: Instant, key: Key) { (self.at, self.key) = (at, key) }

        /// Ties are broken by key, so that the order never depends on hashing.
        @inlinable
        static func < (left: Self, right: Self) -> Bool {
            left.at != right.at ? left.at < right.at : left.key < right.key
        }
    }

    @usableFromInline var heap = Heap<Entry>()
    @usableFromInline var deadlines: [Key: Instant] = [:]
    /// Stored, because drivers read it after each input.
    @usableFromInline var earliest: Instant?

    /// Creates a heap with no deadlines.
    public init() {}

    /// The earliest deadline; nil if there is none.
    @inlinable public var next: Instant? { earliest }

    /// The number of keys with a deadline.
    public var count: Int { deadlines.count }

    /// The deadline of `key`; nil if it has none.
    @inlinable
    public subscript(_ key: Key) -> Instant? { deadlines[key] }

    /// Sets or replaces the deadline of a key; nil removes it.
    @inlinable
    public mutating func set(_ key: Key, to deadline: Instant?) {
        let old = deadlines[key]
        guard old != deadline else { return }
        deadlines[key] = deadline
        if let deadline { heap.insert(Entry(at: deadline, key: key)) }
        if heap.count > 64, heap.count > 2 * deadlines.count {
            heap = Heap(deadlines.map { Entry(at: $0.value, key: $0.key) })
        }
        if let old, old == next {
            surface()
        } else if let deadline {
            earliest = min(next ?? deadline, deadline)
        }
    }

    /// Drops replaced entries until the earliest live one is on top.
    @inlinable
    mutating func surface() {
        while let entry = heap.min {
            if deadlines[entry.key] == entry.at {
                earliest = entry.at
                return
            }
            heap.removeMin()
        }
        earliest = nil
    }

    /// Removes the earliest deadline that is at or before `now` and returns its key; nil if none is due.
    @inlinable
    public mutating func popDue(_ now: Instant) -> Key? {
        guard let next, next <= now else { return nil }
        surface()
        guard let entry = heap.popMin() else { return nil }
        deadlines[entry.key] = nil
        surface()
        return entry.key
    }
}
