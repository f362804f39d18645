/// The time of a development chain: that of the clock, unless its user has moved it.
struct DevelopmentClock: Sendable {
    /// Year 140,000,000: far beyond what contracts are tested with, and far from where numbers end.
    static let latest: UInt64 = 1 << 52

    /// How many seconds the chain is ahead of the clock; negative if it is behind.
    private(set) var offset: Int64 = 0
    /// What the user has chosen for the next block.
    private var next: UInt64?

    /// The timestamp of the next block. Without a choice, blocks of the same second get the seconds after it.
    ///
    /// - Parameters:
    ///   - parent: that of the last block.
    ///   - now: the clock, in seconds since the Unix epoch.
    func timestamp(after parent: UInt64, now: Int64) -> UInt64 {
        max(next ?? UInt64(clamping: now + offset), parent + 1)
    }

    /// Moves the time.
    mutating func advance(by seconds: UInt64) {
        offset = min(offset + Int64(min(seconds, Self.latest)), Int64(Self.latest))
    }

    /// Chooses the timestamp of the next block. The blocks after it follow from there.
    mutating func choose(_ timestamp: UInt64) { next = timestamp }

    /// A block with this timestamp was made.
    mutating func passed(_ timestamp: UInt64, now: Int64) {
        guard next != nil else { return }
        (next, offset) = (nil, Int64(min(timestamp, Self.latest)) - now)
    }
}
