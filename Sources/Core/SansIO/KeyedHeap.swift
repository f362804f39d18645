public import HeapModule

/// A min-heap of keys by rank, in which a key's rank can change.
///
/// Replaced entries are deleted lazily: when they reach the top, or when they outnumber the live ones. The heap therefore has
/// at most twice as many entries as there are keys, or 64 if that is more.
///
/// - Complexity: amortized O(log n) for a change, and O(1) for the lowest key.
@usableFromInline
package struct KeyedHeap<Key: Hashable & Comparable & Sendable, Rank: Comparable & Sendable>: Sendable {
    @usableFromInline
    struct Entry: Comparable, Sendable {
        @usableFromInline let rank: Rank
        @usableFromInline let key: Key

        @inlinable
        init(rank: Rank, key: Key) {
            self.rank = rank
            self.key = key
        }

        /// Ties are broken by key, so that the order never depends on hashing.
        @inlinable
        static func < (left: Self, right: Self) -> Bool {
            left.rank != right.rank ? left.rank < right.rank : left.key < right.key
        }
    }

    /// The top entry is always live.
    @usableFromInline var heap: Heap<Entry> = []
    @usableFromInline var ranks: [Key: Rank] = [:]
    /// Stored, because runtimes read deadlines after each input.
    @usableFromInline var lowestRank: Rank?

    @inlinable package init() {}

    /// All keys, in no defined order.
    @inlinable package var keys: [Key: Rank].Keys { ranks.keys }

    /// The key with the lowest rank.
    @inlinable package var lowest: (key: Key, rank: Rank)? { heap.min.map { ($0.key, $0.rank) } }

    /// Adds a key or changes its rank; nil removes the key.
    @inlinable
    package mutating func set(_ key: Key, to rank: Rank?) {
        guard rank != nil || !ranks.isEmpty else { return }
        let old = if let rank { ranks.updateValue(rank, forKey: key) } else { ranks.removeValue(forKey: key) }
        guard old != rank else { return }
        if let rank { heap.insert(Entry(rank: rank, key: key)) }
        if heap.count > 64, heap.count > 2 * ranks.count {
            heap = Heap(ranks.map { Entry(rank: $0.value, key: $0.key) })
        }
        if old != nil, old == lowestRank {
            while let top = heap.min, (top.key == key ? rank : ranks[top.key]) != top.rank { heap.removeMin() }
        }
        lowestRank = heap.min?.rank
    }
}
