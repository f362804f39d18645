import StarlingPrimitives
import StarlingSansIO

/// Limits the message rate of each validator.
///
/// Anybody can replay a signed message, so replays must not use up the budget of new messages, nor old replays that of
/// reordered ones. There are three budgets: `fresh` for a stamp above all earlier ones, `late` for any other stamp
/// within `maxReordering` of the newest, and `old` for the rest.
struct MessageRates: Sendable {
    private struct Author: Sendable {
        var newest: UInt64 = 0
        var fresh: TokenBucket
        var late: TokenBucket
        var old: TokenBucket
    }

    /// How far a stamp may be behind the newest one for the message to count as reordered, in microseconds.
    private static let maxReordering: UInt64 = 10_000_000

    /// Bounded, because callers pass only validators.
    private var authors: [Address: Author] = [:]

    /// Whether a message is within the limits: a burst of 256, and 64 per second. Each 16 KiB and each 8 quotes count
    /// as one more message.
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
