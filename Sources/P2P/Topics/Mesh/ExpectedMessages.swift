import StarlingDevP2P
import StarlingSansIO

/// The messages that are being exchanged over `st.piece/1`, so that the mesh neither requests nor pushes them in full.
struct ExpectedMessages: Sendable {
    struct Entry: Sendable {
        let id: TopicMessageID
        /// The peers that take part in the exchange.
        let peers: [ConnectionID]
        /// When the mesh stops waiting and requests the message.
        let deadline: Instant
    }

    /// As many as `PieceStore` can hold.
    private static let capacity: Int = 256

    private var entries: [Entry] = []

    subscript(id: TopicMessageID) -> Entry? { entries.last { $0.id == id } }

    /// Adds an entry unless the message has one, so that further manifests can't extend its deadline.
    mutating func insert(_ entry: Entry, now: Instant) {
        entries.removeAll { $0.deadline + PieceStore.lifetime < now }
        guard self[entry.id] == nil else { return }
        if entries.count == Self.capacity { entries.removeFirst() }
        entries.append(entry)
    }

    mutating func remove(_ id: TopicMessageID) -> Entry? {
        entries.lastIndex { $0.id == id }.map { entries.remove(at: $0) }
    }
}
