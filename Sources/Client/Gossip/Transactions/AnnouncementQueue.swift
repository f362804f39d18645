import DequeModule
import StarlingDevP2P

/// The transactions that wait to be announced to one peer.
///
/// A *prompt* announcement is sent with the next batch, and a *staggered* one waits for the peer's turn
/// (`AnnouncementSchedule`). A prompt one also releases all before it, so each sender's nonces stay in order.
struct AnnouncementQueue: Sendable {
    /// A batch of this size doesn't wait for its turn.
    private static let maxStaggered: Int = 256
    /// A peer that fetches at least one in this many transactions is always served promptly.
    private static let creditPerFetch: Int = 32
    private static let maxCredit: Int = 1_024

    /// The peer's keyed hash, from which `AnnouncementSchedule` derives its role.
    let rank: UInt64
    /// Static and trusted peers may have no other link, like a validator behind a sentry. Browser tabs get no pushes.
    private let isAlwaysPrompt: Bool
    private var items: Deque<GossipPeer.Outgoing> = []
    /// The number of further announcements that are prompt because the peer has had to fetch transactions.
    private var credit: Int = 0
    /// Whether the queue is sent with the next batch. Never true of an empty queue.
    private(set) var isDue: Bool = false
    /// The number of prompt announcements since the queue was last empty.
    private(set) var promptCount: Int = 0

    init(for peer: Peer, rank: UInt64) {
        self.rank = rank
        isAlwaysPrompt = peer.traits.isConfigured || peer.connection.isBrowser
    }

    var count: Int { items.count }
    var isEmpty: Bool { items.isEmpty }
    /// Whether the peer can be expected to get flooded transactions without an announcement.
    var mayWait: Bool { !isAlwaysPrompt && credit == 0 }

    /// Appends a prompt announcement.
    mutating func append(_ item: GossipPeer.Outgoing) {
        items.append(item)
        isDue = true
        promptCount += 1
        if item.isNew, credit > 0 { credit -= 1 }
    }

    /// Appends an announcement that waits for `release`, unless the queue is getting long.
    mutating func appendStaggered(_ item: GossipPeer.Outgoing, limit: Int) {
        items.append(item)
        if count >= min(Self.maxStaggered, limit / 4) { release() }
    }

    mutating func release() { isDue = !isEmpty }

    mutating func popFirst() -> GossipPeer.Outgoing? {
        if count == 1 {
            isDue = false
            promptCount = 0
        }
        return items.popFirst()
    }

    /// Records that the peer has fetched transactions that pushes should have brought it.
    mutating func recordFetches(_ count: Int) {
        guard count > 0 else { return }
        credit = min(credit + count * Self.creditPerFetch, Self.maxCredit)
        release()
    }
}
