import StarlingBlocks
import StarlingPrimitives
import StarlingSansIO

/// The undecided blocks that this node has built or validated, and so may have signed. Its key's signature on any other
/// block above the record was made by another node, or is missing from the record.
struct OwnBlocks: Sendable {
    /// Identifies a block before and after it is sealed.
    private struct Content: Equatable, Sendable {
        let number: UInt64
        let parent: Hash32
        let timestamp: UInt64
        let transactions: Hash32

        init(_ header: Header) {
            number = header.number
            parent = header.parentHash
            timestamp = header.timestamp
            transactions = header.transactionsRoot
        }
    }

    /// A height has one block per round. Beyond this many, the height is exempt.
    private static let capacity: Int = 256

    /// Signatures up to this height may be from before the start, and anybody can replay them.
    private var floor: UInt64
    private let start: Instant
    private var blocks: [Content] = []

    init(above floor: UInt64, since start: Instant) {
        self.floor = floor
        self.start = start
    }

    mutating func add(_ header: Header) {
        guard header.number > floor, !blocks.contains(Content(header)) else { return }
        blocks.append(Content(header))
        if blocks.count > Self.capacity { exempt(upTo: header.number) }
    }

    mutating func exempt(upTo number: UInt64) {
        floor = max(floor, number)
        blocks.removeAll { $0.number <= number }
    }

    /// Whether neither the record nor this node's work covers a block.
    func lacks(_ header: Header) -> Bool { header.number > floor && !blocks.contains(Content(header)) }

    /// The Unix time of the start. It is derived from the monotonic clock, so that it follows corrections of the wall clock.
    func startTime(now: Instant, unixTime: UInt64) -> UInt64 {
        unixTime - min(unixTime, UInt64(clamping: (now - start).components.seconds))
    }
}
