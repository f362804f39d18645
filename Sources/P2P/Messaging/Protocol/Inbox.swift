import DequeModule
import StarlingDevP2P

/// The one-way messages that the application hasn't read, and the readers that wait for one.
///
/// Flow control bounds the messages of each connected peer. This type bounds those of peers that have disconnected.
struct Inbox: Sendable {
    /// The wire name of a message type.
    typealias Mailbox = String

    struct Entry: Sendable {
        let value: EncodedValue
        let peer: Peer
        var cost: Int { value.byteCount + Envelope.overhead }
    }

    private struct Queue: Sendable {
        var entries: Deque<Entry> = []
        var dropped: Int = 0
        var readers: Deque<UInt64> = []
        /// Whether the application has ever asked for this type of message.
        var isRead: Bool = false
        var isReported: Bool = false
    }

    /// The limit for all disconnected peers together.
    static let maxBytes: Int = 16 << 20

    /// Above this number of mailboxes, an empty one that was never read is forgotten with its count of dropped messages.
    private static let maxIdleQueues: Int = 256

    /// The unread bytes of each peer that has disconnected. Its messages are *orphans*.
    private var orphans: [ConnectionID: Int] = [:]
    private(set) var orphanedBytes: Int = 0
    private var queues: [Mailbox: Queue] = [:]
    private(set) var droppedCount: UInt64 = 0

    mutating func append(_ envelope: Envelope, from peer: Peer) {
        queues[envelope.name, default: Queue()].entries.append(Entry(value: envelope.value, peer: peer))
    }

    /// Whether a mailbox has never had a reader, and `UnreadWatch` hasn't reported that yet.
    func awaitsReport(_ mailbox: Mailbox) -> Bool { queues[mailbox].map { !$0.isRead && !$0.isReported } ?? false }

    /// Marks a mailbox as reported, and returns whether it awaited that.
    mutating func takeReport(of mailbox: Mailbox) -> Bool {
        guard awaitsReport(mailbox) else { return false }
        queues[mailbox]?.isReported = true
        return true
    }

    mutating func addReader(_ ticket: UInt64, of mailbox: Mailbox) {
        queues[mailbox, default: Queue()].readers.append(ticket)
        queues[mailbox]?.isRead = true
    }

    mutating func removeReader(_ ticket: UInt64, of mailbox: Mailbox) {
        queues[mailbox]?.readers.removeAll { $0 == ticket }
    }

    /// Pairs the oldest reader with the oldest message; nil unless both exist.
    mutating func popDelivery(from mailbox: Mailbox) -> (reader: UInt64, entry: Entry, dropped: Int)? {
        guard var queue = queues.removeValue(forKey: mailbox) else { return nil }
        defer { queues[mailbox] = queue }
        guard let reader = queue.readers.first, let entry = queue.entries.popFirst() else { return nil }
        queue.readers.removeFirst()
        if let bytes = orphans[entry.peer.connection] {
            orphans[entry.peer.connection] = bytes > entry.cost ? bytes - entry.cost : nil
            orphanedBytes -= entry.cost
        }
        return (reader, entry, exchange(&queue.dropped, with: 0))
    }

    /// Keeps a departing peer's messages readable, because a peer may send its last message and exit. Above `maxBytes`,
    /// drops those of the oldest connections until a quarter of the space is free.
    ///
    /// - Complexity: O(n log n) in the number of unread one-way messages if any are dropped, otherwise O(1).
    mutating func peerLeft(_ peer: Peer, unreadBytes: Int) {
        guard unreadBytes > 0 else { return }
        orphans[peer.connection] = unreadBytes
        orphanedBytes += unreadBytes
        guard orphanedBytes > Self.maxBytes else { return }
        var evicted: Set<ConnectionID> = []
        for connection in orphans.keys.sorted()
        where orphanedBytes > Self.maxBytes / 4 * 3 && connection != peer.connection {
            orphanedBytes -= orphans.removeValue(forKey: connection) ?? 0
            evicted.insert(connection)
        }
        for mailbox in queues.keys.sorted() {
            guard var queue = queues.removeValue(forKey: mailbox) else { continue }
            let lost = queue.entries.count { evicted.contains($0.peer.connection) }
            queue.entries.removeAll { evicted.contains($0.peer.connection) }
            queue.dropped += lost
            droppedCount += UInt64(lost)
            if queue.isRead || !queue.entries.isEmpty || queues.count < Self.maxIdleQueues { queues[mailbox] = queue }
        }
    }
}
