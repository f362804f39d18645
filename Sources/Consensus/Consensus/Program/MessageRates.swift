import Primitives
import SansIO

/// Limits the messages of each validator.
///
/// Anybody can repeat a signed message. So those that aren't newer than all before have a budget of their own, and can't use
/// up the one for new messages.
struct MessageRates: Sendable {
    private struct Author: Sendable {
        var newest: UInt64 = 0
        var fresh: TokenBucket
        var late: TokenBucket
        var old: TokenBucket
    }

    /// In microseconds. A replay of older messages must not use up the budget of those that were merely overtaken.
    private static let maxReordering: UInt64 = 10_000_000

    /// The callers give validators only.
    private var authors: [Address: Author] = [:]

    /// Whether a message is within the limits: 256 at once and 64 a second, where each 16 KiB and each 8 quotes count as one
    /// more.
    mutating func admits(stamp: UInt64, bytes: Int, quotes: Int, by address: Address, now: Instant) -> Bool {
        let full = TokenBucket(burst: 256, perSecond: 64, now: now)
        var author = authors[address] ?? Author(fresh: full, late: full, old: full)
        defer { authors[address] = author }
        let cost = Double(1 + bytes >> 14 + quotes / 8)
        guard stamp > author.newest else {
            return author.newest - stamp < Self.maxReordering
                ? author.late.take(cost, now: now) : author.old.take(cost, now: now)
        }
        author.newest = stamp
        return author.fresh.take(cost, now: now)
    }
}
