import DequeModule
import StarlingDevP2P
import StarlingSansIO

/// The messages of a topic that its owner hasn't validated yet, oldest first.
struct PendingVerdicts: Sendable {
    struct Message: Sendable {
        let entry: MessageLog.Entry
        /// Nil if the message arrived over `st.piece/1`.
        let source: ConnectionID?
        let wasRequested: Bool
        /// The neighbours that have it.
        var holders: [ConnectionID]
    }

    private var messages: [TopicMessageID: Message] = [:]
    /// The IDs in order of arrival. The first is always pending; later ones may already have a verdict.
    private var order: Deque<TopicMessageID> = []
    private(set) var cost: Int = 0

    var oldest: Instant? { order.first.flatMap { messages[$0]?.entry.time } }

    func contains(_ id: TopicMessageID) -> Bool { messages.keys.contains(id) }

    mutating func append(_ message: Message) {
        cost += message.entry.cost - (messages.updateValue(message, forKey: message.entry.id)?.entry.cost ?? 0)
        order.append(message.entry.id)
    }

    mutating func addHolder(_ connection: ConnectionID, of id: TopicMessageID) {
        if messages[id]?.holders.contains(connection) == false { messages[id]?.holders.append(connection) }
    }

    mutating func remove(_ id: TopicMessageID) -> Message? {
        guard let message = messages.removeValue(forKey: id) else { return nil }
        cost -= message.entry.cost
        while let first = order.first, !contains(first) { order.removeFirst() }
        return message
    }

    mutating func popFirst() -> Message? { order.first.flatMap { remove($0) } }
}
