import DequeModule
import StarlingPrimitives

/// A first-in, first-out queue of hashes, some of which may have become invalid. Invalid ones are removed when the
/// queue is full.
///
/// - Complexity: O(1) amortised per call, as long as at most half of `capacity` are valid.
struct HashLine: Sendable {
    private let capacity: Int
    private(set) var hashes = Deque<Hash32>()

    init(capacity: Int) { self.capacity = max(2, capacity) }

    var isEmpty: Bool { hashes.isEmpty }
    var count: Int { hashes.count }

    mutating func popFirst() -> Hash32? { hashes.popFirst() }

    /// Appends a hash. If the queue is full, duplicates and hashes that `isValid` refuses are removed first.
    mutating func append(_ hash: Hash32, _ isValid: (Hash32) -> Bool) {
        if hashes.count >= capacity {
            var seen: Set<Hash32> = []
            hashes.removeAll { !isValid($0) || !seen.insert($0).inserted }
        }
        hashes.append(hash)
    }
}
