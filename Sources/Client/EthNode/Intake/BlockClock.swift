import StarlingBlocks
import StarlingSansIO

/// Estimates the offset between other nodes' clocks and the local one from the timestamps of new blocks.
///
/// A block that arrives before its timestamp proves an offset. One that arrives late may instead have been delayed by
/// voting rounds, execution or a slow link.
struct BlockClock: Sendable {
    private struct Arrival: Sendable {
        let number: UInt64
        let unixTime: Instant
        let isHeavy: Bool
    }

    /// The normal propagation delay. A block that arrives within it always yields a sample.
    private static let usualDelay: Duration = .seconds(2)
    /// The gas used above which a block may take seconds to transfer and execute.
    private static let heavyGas: UInt64 = 1_000_000

    /// The gas of half a megabyte of call data. The traffic around such a block can delay later ones on a slow link.
    private static let congestingGas: UInt64 = 8_000_000
    private static let congestionTime: Duration = .seconds(120)

    private var congested: Range<Instant>?
    private var newest: Arrival?
    private var previous: Arrival?

    /// Notes a block that has arrived by any route, including a download.
    mutating func note(gasUsed: UInt64, unixTime: Instant) {
        if gasUsed > Self.congestingGas { congested = unixTime..<unixTime + Self.congestionTime }
    }

    /// Returns how far the proposer's clock is ahead, negative if it is behind; nil if the block allows no estimate.
    ///
    /// - Parameter isPrompt: whether the consensus publishes this block at its timestamp.
    mutating func sample(_ header: Header, isPrompt: Bool, unixTime: Instant) -> Duration? {
        note(gasUsed: header.gasUsed, unixTime: unixTime)
        let isHeavy = header.gasUsed > Self.heavyGas
        if newest?.number != header.number {
            previous = newest
            newest = Arrival(number: header.number, unixTime: unixTime, isHeavy: isHeavy)
        }
        let timestamp = Instant(unixSeconds: header.timestamp)
        guard unixTime - timestamp > Self.usualDelay else { return timestamp - unixTime }
        guard !isHeavy, previous?.isHeavy != true, congested?.contains(unixTime) != true else { return nil }
        if isPrompt { return timestamp - unixTime }
        // However long the voting takes, a block is proposed after its parent was published.
        guard let previous, previous.number &+ 1 == header.number else { return nil }
        return min(.zero, timestamp - previous.unixTime)
    }
}
