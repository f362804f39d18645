import DequeModule
import DevP2P

/// Received messages that the application hasn't read, and the readers that wait for one.
///
/// Flow control bounds the messages of each connected peer. This type bounds the rest: topic messages, and the messages
/// of peers that have disconnected.
struct Inbox: Sendable {
    struct Entry: Sendable {
        let payload: [UInt8]
        let peer: Peer
        var cost: Int { payload.count + Envelope.overhead }
    }

    private struct Queue: Sendable {
        var entries: Deque<Entry> = []
        var bytes: Int = 0
        var dropped: Int = 0
        var readers: Deque<UInt64> = []
        /// Queues that only a peer has named are removed when they are empty.
        var isRead: Bool = false
    }

    /// The limit for one topic, and for all disconnected peers together.
    static let maxBytes: Int = 16 << 20

    private var queues: [Mailbox: Queue] = [:]
    private(set) var droppedCount: UInt64 = 0

    /// Adds a message. A full topic drops its oldest messages.
    mutating func append(_ entry: Entry, to mailbox: Mailbox) {
        var queue: Queue = queues.removeValue(forKey: mailbox) ?? Queue()
        queue.entries.append(entry)
        queue.bytes += entry.cost
        while case .topic = mailbox, queue.bytes > Self.maxBytes, let oldest = queue.entries.popFirst() {
            queue.bytes -= oldest.cost
            queue.dropped += 1
            droppedCount += 1
        }
        queues[mailbox] = queue
    }

    mutating func addReader(_ ticket: UInt64, to mailbox: Mailbox) {
        queues[mailbox, default: Queue()].readers.append(ticket)
        queues[mailbox]?.isRead = true
    }

    mutating func removeReader(_ ticket: UInt64, from mailbox: Mailbox) {
        queues[mailbox]?.readers.removeAll { $0 == ticket }
    }

    /// Pairs the oldest reader with the oldest message; nil unless both exist.
    mutating func popDelivery(from mailbox: Mailbox) -> (reader: UInt64, entry: Entry, dropped: Int)? {
        guard var queue = queues.removeValue(forKey: mailbox) else { return nil }
        defer { queues[mailbox] = queue }
        guard let reader = queue.readers.first, let entry = queue.entries.popFirst() else { return nil }
        queue.readers.removeFirst()
        queue.bytes -= entry.cost
        let dropped: Int = queue.dropped
        queue.dropped = 0
        return (reader, entry, dropped)
    }

    /// Removes a mailbox, and returns its readers.
    mutating func remove(_ mailbox: Mailbox) -> [UInt64] { Array(queues.removeValue(forKey: mailbox)?.readers ?? []) }

    /// Drops a peer's one-way messages.
    ///
    /// - Complexity: O(n) in the number of unread one-way messages.
    mutating func dropMessages(of peer: Peer) {
        for mailbox in Array(queues.keys) {
            guard case .messages = mailbox, var queue = queues.removeValue(forKey: mailbox) else { continue }
            let lost: [Entry] = queue.entries.filter { $0.peer == peer }
            queue.entries.removeAll { $0.peer == peer }
            queue.bytes -= lost.reduce(0) { $0 + $1.cost }
            queue.dropped += lost.count
            droppedCount += UInt64(lost.count)
            if queue.isRead || !queue.entries.isEmpty { queues[mailbox] = queue }
        }
    }
}
