import StarlingJSONRPC

/// The clock of a development chain: the system time plus an offset that the user controls.
///
/// Timestamps must increase, so a burst of blocks runs ahead of this clock, which then catches up at one second per
/// second. Changes that are relative to the chain's time therefore first move the clock to the head's timestamp.
///
/// In all methods, `parent` is the head's timestamp, and `now` is the system time, both in seconds since the Unix
/// epoch.
struct DevelopmentClock: Sendable {
    /// The highest timestamp that a header may have (`HeaderRule.timestampRange`).
    static let latest: UInt64 = 1 << 48

    /// The seconds by which the user has shifted the time in total, which `evm_increaseTime` returns.
    private(set) var adjustment: Int64 = 0
    /// The fixed number of seconds between two blocks; nil if they follow the clock.
    private(set) var interval: UInt64?
    /// The chain's time minus the system time.
    private var offset: Int64 = 0
    /// The exact timestamp of the next block.
    private var next: UInt64?
    /// The sum of the increases since the last block.
    private var increase: UInt64 = 0

    /// Creates a clock that continues from a stored chain, which may be in the future.
    init(after parent: UInt64, now: Int64) { catchUp(with: parent, now: now) }

    /// Creates a clock that starts at a timestamp, which may be in the past.
    init(at timestamp: UInt64, now: Int64) { offset = Int64(min(timestamp, Self.latest)) - now }

    func time(now: Int64) -> UInt64 { UInt64(clamping: now + offset) }

    /// The timestamp of the next block.
    func timestamp(after parent: UInt64, now: Int64) -> UInt64 {
        if let next { return max(next, parent + 1) }
        if let interval { return parent + interval + increase }
        return max(time(now: now), parent + max(1, increase))
    }

    /// Moves the time forward.
    mutating func advance(by seconds: UInt64, after parent: UInt64, now: Int64) throws(RPCError) {
        let due: UInt64 = timestamp(after: parent, now: now)
        try Self.check(max(due, increase) + min(seconds, Self.latest))
        catchUp(with: parent, now: now)
        (offset, adjustment, increase) = (offset + Int64(seconds), adjustment + Int64(seconds), increase + seconds)
    }

    /// Sets the exact timestamp of the next block. Later blocks continue from there.
    mutating func choose(_ timestamp: UInt64, after parent: UInt64) throws(RPCError) {
        guard timestamp > parent else {
            throw .failed("Timestamp \(timestamp) is lower than or equal to previous block's timestamp \(parent)")
        }
        try Self.check(timestamp)
        next = timestamp
    }

    /// Sets the clock, which continues to run.
    mutating func set(to time: UInt64, after parent: UInt64, now: Int64) throws(RPCError) {
        guard time >= parent else {
            throw .failed("Timestamp \(time) is lower than previous block's timestamp \(parent)")
        }
        try Self.check(time)
        (next, increase, offset) = (nil, interval == nil ? 0 : time - parent, Int64(time) - now)
        adjustment = offset
    }

    /// - Parameter seconds: nil to follow the clock again.
    mutating func setInterval(_ seconds: UInt64?, after parent: UInt64, now: Int64) throws(RPCError) {
        if let seconds {
            guard seconds > 0 else {
                throw .failed("the interval must be at least one second: timestamps must increase")
            }
            try Self.check(parent + min(seconds, Self.latest))
        } else if interval != nil {
            catchUp(with: parent + increase, now: now)
        }
        interval = seconds
    }

    /// Records that a block was mined.
    ///
    /// - Parameter isChosen: whether the user determined the block's timestamp without `choose`, such as with a mining
    ///   call's interval. The clock then continues from that timestamp.
    mutating func passed(_ timestamp: UInt64, isChosen: Bool = false, now: Int64) {
        if isChosen || next != nil {
            offset = Int64(timestamp) - now
            adjustment = offset
        }
        (next, increase) = (nil, 0)
    }

    /// Sets the clock back by the time between a snapshot and the revert to it.
    mutating func discount(_ seconds: Int64) { offset -= seconds }

    /// Moves the clock forward to a timestamp, unless it is already past it.
    mutating func catchUp(with timestamp: UInt64, now: Int64) {
        offset = max(offset, Int64(min(timestamp, Self.latest)) - now)
    }

    static func check(_ timestamp: UInt64) throws(RPCError) {
        guard timestamp <= latest else { throw .failed("timestamp \(timestamp) is too high: the limit is 2^48") }
    }
}
