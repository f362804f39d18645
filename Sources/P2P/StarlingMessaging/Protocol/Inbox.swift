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
        /// False if only a peer has named the mailbox.
        var isRead: Bool = false
    }

    /// The limit for one topic, and for all disconnected peers together.
    static let maxBytes: Int = 16 << 20

    /// Above this number of mailboxes, an empty one that was never read is forgotten with its count of dropped messages.
    private static let maxIdleQueues: Int = 256

    /// The unread bytes of each peer that has disconnected.
    private var orphans: [ConnectionID: Int] = [:]
    private(set) var orphanedBytes: Int = 0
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
        if case .messages = mailbox, let bytes = orphans[entry.peer.connection] {
            orphans[entry.peer.connection] = bytes > entry.cost ? bytes - entry.cost : nil
            orphanedBytes -= entry.cost
        }
        let dropped: Int = queue.dropped
        queue.dropped = 0
        return (reader, entry, dropped)
    }

    /// Removes a mailbox, and returns its readers.
    mutating func remove(_ mailbox: Mailbox) -> [UInt64] { Array(queues.removeValue(forKey: mailbox)?.readers ?? []) }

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
        let names: [String] = queues.keys.compactMap { if case .messages(let name) = $0 { name } else { nil } }
        for mailbox in names.sorted().map(Mailbox.messages) {
            guard var queue = queues.removeValue(forKey: mailbox) else { continue }
            let lost: [Entry] = queue.entries.filter { evicted.contains($0.peer.connection) }
            queue.entries.removeAll { evicted.contains($0.peer.connection) }
            queue.bytes -= lost.reduce(0) { $0 + $1.cost }
            queue.dropped += lost.count
            droppedCount += UInt64(lost.count)
            if queue.isRead || !queue.entries.isEmpty || queues.count < Self.maxIdleQueues { queues[mailbox] = queue }
        }
    }
}
