import StarlingDevP2P
import StarlingSansIO

/// Blocks whose timestamps are in the future, because the clocks of their signers are ahead of ours. They are kept
/// until they are due.
///
/// Only blocks with a signer's seal and a checked body are kept, and only for a short time, with a share for each
/// peer. So an attacker can't fill the memory, or displace the blocks of others. The blocks of a peer stay when it
/// disconnects: copies from other peers were ignored in the meantime, so otherwise a peer could make a valid block
/// disappear.
package struct DelayedBlocks: Sendable {
    private struct Entry: Sendable {
        let until: Instant
        let checked: CheckedBlock
        let bytes: Int
    }

    /// The maximum delay (go-ethereum's `allowedFutureBlockTime` before the merge). If a timestamp is further ahead,
    /// a clock is wrong, and the downloader fetches the block later.
    package static let maxDelay: Duration = .seconds(15)
    private static let maxCount = 32
    private static let maxBytes = 8 << 20
    private static let shareCount = 16
    private static let shareBytes = 4 << 20

    private var entries: [Entry] = []

    /// When the first block is due.
    var deadline: Instant? { entries.map(\.until).min() }

    /// Adds a block. Returns false if it is due after `maxDelay`, or if the buffer or the peer's share is full.
    mutating func insert(_ checked: CheckedBlock, until moment: Instant, now: Instant) -> Bool {
        let size = checked.block.heldBytes
        let share = entries.filter { $0.checked.source.peer == checked.source.peer }
        guard moment <= now + Self.maxDelay,
            entries.count < Self.maxCount, entries.reduce(size, { $0 + $1.bytes }) <= Self.maxBytes,
            share.count < Self.shareCount, share.reduce(size, { $0 + $1.bytes }) <= Self.shareBytes
        else { return false }
        entries.append(Entry(until: moment, checked: checked, bytes: size))
        return true
    }

    mutating func takeDue(_ now: Instant) -> [CheckedBlock] {
        defer { entries.removeAll { $0.until <= now } }
        return entries.filter { $0.until <= now }.map(\.checked)
    }
}
