import StarlingDevP2P
import StarlingSansIO

/// Decides when each peer is sent its announcements.
///
/// Pushes alone flood a well-connected network. Announcements only serve the few nodes that the flood misses, and such
/// a node needs just one. A busy node therefore announces promptly to a few peers, and *staggers* the rest: they form
/// groups that take turns, and get all their queued announcements in one message.
struct AnnouncementSchedule: Sendable {
    /// Up to this number of peers, nothing is staggered: a flood with four pushes per node misses 2% of the nodes.
    static let maxSparsePeers: Int = 16
    private static let groupCount: UInt64 = 5
    /// After announcing fewer hashes than this, the node waits only a proportional part of `announceInterval`. With the
    /// default interval, batches stay small and prompt below 50 transactions per second, and grow above that.
    private static let fullBatch: Int = 5

    private let interval: Duration
    private let promptPeers: Int
    /// The highest rank of the peers that are always served promptly.
    private var maxPromptRank: UInt64 = .max
    private var lastArrival: Instant?
    private var nextGroup: UInt64 = 0
    /// When the next group has its turn; nil while no announcement waits for one.
    private(set) var nextTurn: Instant?
    /// The earliest time for the next batch of announcements.
    private(set) var nextBatch: Instant?

    init(limits: TransactionGossipLimits) {
        interval = limits.announceInterval
        promptPeers = limits.promptPeers
    }

    private var turnInterval: Duration { interval * 2 }

    /// Chooses the prompt peers again.
    mutating func peersChanged(_ peers: GossipPeers) {
        let ranks = peers.states.filter { !$0.peer.connection.isBrowser }.map(\.announcements.rank).sorted()
        maxPromptRank = ranks.count > Self.maxSparsePeers ? ranks.prefix(promptPeers).last ?? 0 : .max
    }

    /// Records that transactions have become ready. Returns whether they are frequent enough for batches to save messages.
    mutating func recordArrival(now: Instant) -> Bool {
        defer { lastArrival = now }
        return lastArrival.map { now - $0 < turnInterval * Self.groupCount } ?? false
    }

    /// Whether announcements of flooded transactions may wait for the turn of this queue's group.
    func staggers(_ queue: borrowing AnnouncementQueue) -> Bool { queue.rank > maxPromptRank && queue.mayWait }

    /// Schedules the next turn, because announcements are waiting.
    mutating func scheduleTurn(now: Instant) { nextTurn = nextTurn ?? now + turnInterval }

    /// Releases the queues of the next group if its turn has come.
    mutating func advance(_ peers: inout GossipPeers, now: Instant) {
        guard let due = nextTurn, due <= now else { return }
        for index in peers.states.indices where peers.states[index].announcements.rank % Self.groupCount == nextGroup {
            peers.states[index].announcements.release()
        }
        nextGroup = (nextGroup + 1) % Self.groupCount
        nextTurn = nil
    }

    /// Lets the next batch be sent at once.
    mutating func skipInterval() { nextBatch = nil }

    /// Records a batch whose largest message had `count` prompt announcements. Staggered ones delay no later batch.
    mutating func recordBatch(promptCount count: Int, now: Instant) {
        if count > 0 { nextBatch = now + interval * min(count, Self.fullBatch) / Self.fullBatch }
    }
}
