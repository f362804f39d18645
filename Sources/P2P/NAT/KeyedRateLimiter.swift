import StarlingDiscovery
import StarlingSansIO

/// A rate limiter with one token bucket per key. Only the most recent keys are remembered.
struct KeyedRateLimiter<Key: Hashable & Sendable>: Sendable {
    private let burst: Double
    private let perSecond: Double
    private var buckets = BoundedMap<Key, TokenBucket>(capacity: 1024)

    init(burst: Double, perSecond: Double) { (self.burst, self.perSecond) = (burst, perSecond) }

    mutating func take(_ amount: Double = 1, of key: Key, now: Instant) -> Bool {
        var bucket = buckets[key] ?? TokenBucket(burst: burst, perSecond: perSecond, now: now)
        defer { buckets[key] = bucket }
        return bucket.take(amount, now: now)
    }
}
