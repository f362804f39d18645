package import StarlingPrimitives
import Synchronization

/// A thread-safe cache of values that a hash determines, so that no entry becomes stale.
///
/// It has two generations. When the newer one is full, the entries that weren't used since it began are evicted.
public final class HashCache<Value: Sendable>: Sendable {
    private typealias Entry = (value: Value, bytes: Int)

    private struct Generations {
        var newer: [Hash32: Entry] = [:]
        var older: [Hash32: Entry] = [:]
        var newerBytes: Int = 0
    }

    /// The memory of an entry besides its value.
    private static var overhead: Int { 256 }

    private let generationBytes: Int
    private let generations: Mutex<Generations> = Mutex(Generations())

    package init(maxBytes: Int) { generationBytes = maxBytes / 2 }

    package subscript(hash: Hash32) -> Value? {
        if let entry = generations.withLock({ $0.newer[hash] }) { return entry.value }
        guard let entry = generations.withLock({ $0.older[hash] }) else { return nil }
        insert(entry.value, bytes: entry.bytes, for: hash)
        return entry.value
    }

    /// Adds or replaces a value, unless it exceeds half of the limit.
    package func insert(_ value: Value, bytes: Int, for hash: Hash32) {
        let cost = bytes + Self.overhead
        guard cost <= generationBytes else { return }
        generations.withLock { generations in
            if let old = generations.newer.removeValue(forKey: hash) {
                generations.newerBytes -= old.bytes + Self.overhead
            }
            if generations.newerBytes + cost > generationBytes { generations = Generations(older: generations.newer) }
            generations.newer[hash] = (value, bytes)
            generations.newerBytes += cost
        }
    }
}
