import DequeModule

/// The bounded queue of events from a `Relay` to its program, which may be slow.
///
/// Messages beyond the bounds are dropped, and the program learns how many. Joins and leaves are never dropped, but a
/// peer that joins and leaves before the program reads the queue disappears from it, and its messages count as dropped.
public struct RelayQueue<Content: CapabilityMessage>: Sendable {
    /// An entry of the queue.
    public enum Item: Sendable {
        /// A peer that shares the capability is connected.
        case joined(Peer)
        /// A message from a peer has arrived.
        case received(Content, from: Peer)
        /// The peer has disconnected. Once for each `joined`.
        case left(Peer)
        /// A message of a topic, which waits for a verdict.
        case topicMessage(TopicMessage)
        /// The number of messages dropped at this point because the queue was full, or a topic has lagged.
        case lost(UInt64)
    }

    /// The maximum number of waiting messages.
    public let maxMessages: Int
    /// The maximum size of all waiting messages, in bytes.
    public let maxBytes: Int

    private var items = Deque<(item: Item, bytes: Int)>()
    private var messages = 0
    private var bytes = 0
    /// Peers whose `joined` is still in the queue.
    private var unread: Set<ConnectionID> = []

    /// Creates an empty queue. A message larger than `maxBytes` is accepted only if no other message is queued.
    public init(maxMessages: Int, maxBytes: Int) {
        self.maxMessages = maxMessages
        self.maxBytes = maxBytes
    }

    /// Whether nothing waits.
    public var isEmpty: Bool { items.isEmpty }

    /// The number of waiting items.
    public var count: Int { items.count }

    /// The number of waiting messages, and of dropped ones that the program hasn't been told of.
    package var undeliveredCount: UInt64 {
        items.reduce(UInt64(messages)) { if case .lost(let count) = $1.item { $0 &+ count } else { $0 } }
    }

    /// Adds an event, or counts it as lost if the queue is full.
    ///
    /// - Complexity: O(1) amortised; O(count) for a peer whose `joined` is still in the queue when it leaves.
    public mutating func append(_ event: RelayEvent<Content>) {
        switch event {
        case .attached(_, let peers): for peer in peers { append(.joined(peer)) }
        case .joined(let peer):
            unread.insert(peer.connection)
            items.append((.joined(peer), 0))
        case .received(let message, let peer):
            add(.received(message.content, from: peer), bytes: message.byteCount)
        case .topicMessage(let message): add(.topicMessage(message), bytes: message.bytes.count)
        case .left(let peer):
            if unread.remove(peer.connection) != nil {
                forget(peer)
            } else {
                items.append((.left(peer), 0))
            }
        }
    }

    /// Removes and returns the oldest item; nil if nothing waits.
    public mutating func popFirst() -> Item? {
        guard let (item, size) = items.popFirst() else { return nil }
        switch item {
        case .received, .topicMessage:
            messages -= 1
            bytes -= size
        case .joined(let peer): unread.remove(peer.connection)
        case .left, .lost: break
        }
        return item
    }

    /// Adds a message if there is room. An empty queue accepts any size; otherwise a large message could never pass.
    private mutating func add(_ item: Item, bytes size: Int) {
        guard messages < maxMessages, messages == 0 || size <= maxBytes - bytes else { return lose(1) }
        items.append((item, size))
        messages += 1
        bytes += size
    }

    /// Records that messages were dropped at this point.
    package mutating func lose(_ count: UInt64) {
        if case .lost(let before)? = items.last?.item {
            items[items.count - 1].item = .lost(before &+ count)
        } else {
            items.append((.lost(count), 0))
        }
    }

    /// Removes a peer's `joined` item from the queue, and drops its direct messages.
    private mutating func forget(_ peer: Peer) {
        let all = items
        items = []
        for (item, size) in all {
            switch item {
            case .joined(peer): break
            case .received(_, from: peer):
                messages -= 1
                bytes -= size
                lose(1)
            case .lost(let count): lose(count)
            default: items.append((item, size))
            }
        }
    }
}
