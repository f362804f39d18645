import DevP2P
import SansIO

/// The messages that await the consensus engine's verdict. Above a limit, the peer that has most of them loses its oldest.
struct UnjudgedMessages: Sendable {
    struct Entry: Sendable {
        let message: TopicMessage
        /// Nil if the message arrived on the topic.
        var outlined: OutlinedMessage?
        /// Whether the engine gets it again when the chain changes.
        var isPostponed: Bool = false

        /// The minimum also bounds the number of messages.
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
            drop(oldest)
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

    mutating func postpone(_ id: TopicMessageID) { entries[id]?.isPostponed = true }

    /// Returns the postponed messages, each peer's in order. They await a verdict again.
    mutating func resumePostponed() -> [TopicMessage] {
        let resumed = shares.sorted { $0.key < $1.key }.flatMap(\.value.ids).compactMap { entries[$0] }
            .filter(\.isPostponed).map(\.message)
        for message in resumed { entries[message.id]?.isPostponed = false }
        return resumed
    }

    mutating func expire(now: Instant) {
        while let id = expiries.popDue(now) { drop(id) }
    }

    private mutating func drop(_ id: TopicMessageID) { if remove(id) != nil { droppedCount += 1 } }
}
