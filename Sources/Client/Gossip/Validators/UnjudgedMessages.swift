import StarlingDevP2P
import StarlingSansIO

/// The messages that await the consensus engine's verdict. Above a size limit, the peer with the largest share loses
/// its oldest message.
struct UnjudgedMessages: Sendable {
    struct Entry: Sendable {
        let message: TopicMessage
        /// Nil if the message arrived on the topic.
        var outlined: OutlinedMessage?
        /// Whether the engine gets it again when the chain changes.
        var isPostponed: Bool = false
        /// The other peers that have announced it over `st.bft/1`.
        var announcers: [Peer] = []

        /// The size that counts against the limits. Its minimum also bounds the number of messages.
        fileprivate var cost: Int { max(message.bytes.count, 16 << 10) }
    }

    private struct Share: Sendable {
        var ids: [TopicMessageID] = []
        var cost: Int = 0
    }

    private static let maxCost: Int = 64 << 20
    private static let maxShare: Int = 24 << 20
    private static let lifetime: Duration = .seconds(120)

    private var entries: [TopicMessageID: Entry] = [:]
    private var shares: [ConnectionID: Share] = [:]
    private var cost: Int = 0
    private var expiries = DeadlineHeap<TopicMessageID>()
    private(set) var droppedCount: UInt64 = 0
    /// The messages that were evicted at a limit. The owner must drain this list.
    var evicted: [Entry] = []

    var deadline: Instant? { expiries.next }

    func contains(_ id: TopicMessageID) -> Bool { entries[id] != nil }

    /// Adds a message that isn't here.
    mutating func insert(_ entry: Entry, now: Instant) {
        let (id, connection) = (entry.message.id, entry.message.peer.connection)
        entries[id] = entry
        shares[connection, default: Share()].ids.append(id)
        shares[connection]?.cost += entry.cost
        cost += entry.cost
        expiries.set(id, to: now + entry.message.peer.scaled(Self.lifetime))
        while cost > Self.maxCost || shares[connection]?.cost ?? 0 > Self.maxShare,
            let oldest = shares.max(by: { ($0.value.cost, $0.key) < ($1.value.cost, $1.key) })?.value.ids.first
        {
            if let entry = drop(oldest) { evicted.append(entry) }
        }
    }

    mutating func remove(_ id: TopicMessageID) -> Entry? {
        guard let entry = entries.removeValue(forKey: id) else { return nil }
        let connection = entry.message.peer.connection
        shares[connection]?.ids.removeAll { $0 == id }
        shares[connection]?.cost -= entry.cost
        if shares[connection]?.cost == 0 { shares[connection] = nil }
        cost -= entry.cost
        expiries.set(id, to: nil)
        return entry
    }

    /// - Parameter peers: the connected peers, which bound the list.
    mutating func addAnnouncer(_ peer: Peer, of id: TopicMessageID, among peers: [Peer]) {
        guard let entry = entries[id], entry.message.peer != peer, !entry.announcers.contains(peer) else { return }
        entries[id]?.announcers = entry.announcers.filter(peers.contains) + [peer]
    }

    mutating func postpone(_ id: TopicMessageID) { entries[id]?.isPostponed = true }

    /// Returns the postponed messages, each peer's in order. They await a verdict again.
    mutating func resumePostponed() -> [TopicMessage] {
        let resumed = shares.sorted { $0.key < $1.key }.flatMap(\.value.ids).compactMap { entries[$0] }
            .filter(\.isPostponed).map(\.message)
        for message in resumed { entries[message.id]?.isPostponed = false }
        return resumed
    }

    mutating func expire(now: Instant) {
        while let id = expiries.popDue(now) { _ = drop(id) }
    }

    private mutating func drop(_ id: TopicMessageID) -> Entry? {
        if contains(id) { droppedCount += 1 }
        return remove(id)
    }
}
