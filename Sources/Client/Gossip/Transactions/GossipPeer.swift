import DequeModule
import StarlingBlocks
import StarlingDevP2P
import StarlingEthWire
import StarlingPrimitives
import StarlingSansIO

/// The state that transaction gossip keeps for a peer.
struct GossipPeer: Sendable {
    /// An entry of the queues of outgoing transactions.
    struct Outgoing: Sendable {
        let hash: Hash32
        /// Whether it is sent even if the peer knows it.
        var isRebroadcast: Bool = false
        /// Whether it is a rebroadcast that pays less than the going tip, so that proposers may omit it on purpose.
        var isCheap: Bool = false
        /// Whether it has just become ready in the pool.
        var isNew: Bool = false
    }

    /// A transaction that the peer has offered.
    struct Offer: Sendable {
        let entry: TransactionAnnouncements.Entry
        /// Whether type and size come from the peer's announcement. Otherwise this node derived them from the
        /// transaction.
        let isStated: Bool
        /// The cells that the peer has, if it is a blob transaction.
        var cells: CellMask = .all

        var isBlob: Bool { entry.type == TransactionType.blob.rawValue }
    }

    let peer: Peer
    /// Its column in `GossipPeers.knowledge`.
    let column: PeerKnowledge.Column
    /// The head that the peer claims; nil if it hasn't said.
    private(set) var head: ChainPosition?
    /// The time since which the peer's head has been ahead of the node's own.
    private(set) var aheadSince: Instant?

    /// The transactions that wait to be sent in full, if their size and their predecessors allow it.
    var transactions: Deque<Outgoing> = []
    /// The transactions that wait to be announced.
    var announcements: AnnouncementQueue
    /// The pass over the pool that is under way for this peer.
    var sync: PoolSync?
    /// Whether the peer needs a further pass: it is new, or one of its queues has overflowed.
    var needsSync: Bool = true
    /// Nil if the peer needs no flow control.
    var window: SendWindow?
    var pushes: PushAllowance
    /// The rate limit for the bytes of transactions and cells that the peer fetches.
    var served: TokenBucket
    var requests: WaitingRequests = .init()

    /// The rate limit for the peer's announcements.
    var announced: TokenBucket
    /// The offers that wait for the fetcher, oldest first.
    var backlog: Deque<Offer> = []
    /// Until this time, all its offers go to the backlog.
    var throttledUntil: Instant?
    /// The number and size of its transactions that are being validated.
    private(set) var validating: (count: Int, bytes: Int) = (0, 0)
    /// Whether reading from the peer is paused until validation has caught up.
    private var isPaused: Bool = false
    var worth = TransactionWorth()

    init(_ peer: Peer, column: PeerKnowledge.Column, rank: UInt64, limits: TransactionGossipLimits, now: Instant) {
        (self.peer, self.column) = (peer, column)
        announcements = AnnouncementQueue(for: peer, rank: rank)
        pushes = PushAllowance(clientID: peer.clientID, now: now)
        served = TokenBucket(burst: Double(limits.servedBurst), perSecond: Double(limits.servedPerSecond), now: now)
        announced = TokenBucket(
            burst: Double(limits.announcementBurst), perSecond: Double(limits.announcementsPerSecond), now: now)
    }

    /// Whether anything waits to be sent.
    var hasOutgoing: Bool { !transactions.isEmpty || !announcements.isEmpty || sync != nil || needsSync }

    func isThrottled(now: Instant) -> Bool { throttledUntil.map { now < $0 } ?? false }

    /// Stores the head that the peer claims, and compares it with the node's own.
    mutating func compare(_ head: ChainPosition?, with own: ChainPosition?, now: Instant) {
        self.head = head
        let isAhead: Bool = own.flatMap { head?.isAhead(of: $0, by: 0) } ?? false
        aheadSince = isAhead ? aheadSince ?? now : nil
    }

    /// Changes `validating`. Reading pauses at half of the peer's share, which leaves capacity for the messages that
    /// were already read, and resumes at a quarter.
    ///
    /// - Returns: `isPaused` if it has changed.
    mutating func countValidating(_ count: Int, bytes: Int, limits: TransactionGossipLimits) -> Bool? {
        validating = (validating.count + count, validating.bytes + bytes)
        let parts: Int = isPaused ? 4 : 2
        let isBusy: Bool =
            validating.count * parts > limits.validatingPerPeer || validating.bytes * parts > EthLimits.maxMessageBytes
        guard isBusy != isPaused else { return nil }
        isPaused = isBusy
        return isPaused
    }

    /// Appends a transaction to one of the two queues. If that is full, a pass over the pool sends the transaction later.
    mutating func enqueue(_ item: Outgoing, inFull: Bool, limit: Int) {
        guard (inFull ? transactions.count : announcements.count) < limit else { return needsSync = true }
        if inFull { transactions.append(item) } else { announcements.append(item) }
    }

    /// Like `enqueue`, for an announcement that may wait for the turn of the peer's group.
    mutating func enqueueStaggered(_ item: Outgoing, limit: Int) {
        guard announcements.count < limit else { return needsSync = true }
        announcements.appendStaggered(item, limit: limit)
    }
}

/// Detects a peer that sends mostly worthless transactions, which no pool at this node's head accepts.
///
/// It counts only accepted and worthless transactions. Honest peers send others too, for example known ones, or ones
/// that are underpriced here.
struct TransactionWorth: Sendable {
    enum Verdict: Sendable {
        /// Nearly all were worthless, but the peer's head may explain that.
        case worthless
        /// Nearly all were worthless at the head that the peer itself claimed, and it sent them unrequested.
        case spam
    }

    /// How long the offers of a peer wait after the verdict `worthless`.
    static let throttleTime: Duration = .seconds(5)

    private var useful: Int = 0
    private var worthless: Int = 0
    /// The number of unpayable transactions that were noted with `isEvidence`.
    private var proved: Int = 0

    /// Counts one transaction. After `window` of them it resets the counts, and returns a verdict if fewer than one in
    /// eight was useful.
    ///
    /// - Parameter isEvidence: whether the peer pushed it while both nodes had the head at which it was validated.
    mutating func note(_ error: PoolError?, isEvidence: Bool, window: Int) -> Verdict? {
        switch error {
        case nil: useful += 1
        case let error? where error.isUnpayable: (worthless, proved) = (worthless + 1, proved + (isEvidence ? 1 : 0))
        case .invalid?: worthless += 1
        default: break
        }
        guard useful + worthless >= window else { return nil }
        defer { self = TransactionWorth() }
        return window - proved < window / 8 ? .spam : useful < window / 8 ? .worthless : nil
    }
}
