import DequeModule
import DevP2P

/// The one-way messages that the application hasn't read, and the readers that wait for one.
///
/// Flow control bounds the messages of each connected peer. This type bounds those of peers that have disconnected.
struct Inbox: Sendable {
    enum Mailbox: Hashable, Comparable, Sendable {
        case qualified(String)
        /// Messages of version 1 peers, until the application reads a type with this unqualified name.
        case legacy(String)
    }

    struct Entry: Sendable {
        let value: EncodedValue
        let peer: Peer
        let alias: MessageAlias?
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
    /// The types that the application reads, by their unqualified name and their mailbox.
    private var aliases: [String: [Mailbox: MessageName]] = [:]
    private(set) var droppedCount: UInt64 = 0

    /// Adds a message, and returns its mailbox. Drops it and returns nil if its name matches several types.
    mutating func append(_ envelope: Envelope, from peer: Peer) -> Mailbox? {
        var mailbox = Mailbox.qualified(envelope.name)
        if envelope.isLegacy {
            let candidates = aliases[envelope.name] ?? [:]
            guard candidates.count <= 1 else {
                for candidate in candidates.keys { queues[candidate]?.dropped += 1 }
                droppedCount += 1
                return nil
            }
            mailbox = candidates.keys.first ?? .legacy(envelope.name)
        } else if let alias = envelope.alias, queues[mailbox]?.isRead != true, aliases[alias.name]?.count == 1,
            let (candidate, name) = aliases[alias.name]?.first, alias.matches(name, qualified: envelope.name)
        {
            mailbox = candidate
        }
        queues[mailbox, default: Queue()].entries.append(
            Entry(value: envelope.value, peer: peer, alias: envelope.alias))
        return mailbox
    }

    /// Whether a mailbox has never had a reader, and `UnreadWatch` hasn't reported that yet.
    func awaitsReport(_ mailbox: Mailbox) -> Bool { queues[mailbox].map { !$0.isRead && !$0.isReported } ?? false }

    /// Returns the name of a mailbox that has never had a reader, once.
    mutating func takeUnreadName(of mailbox: Mailbox) -> String? {
        guard awaitsReport(mailbox) else { return nil }
        queues[mailbox]?.isReported = true
        switch mailbox {
        case .qualified(let name), .legacy(let name): return name
        }
    }

    /// Adds a reader of a type, and returns the type's mailbox.
    mutating func addReader(_ ticket: UInt64, of name: MessageName) -> Mailbox {
        let mailbox = Mailbox.qualified(name.qualified)
        queues[mailbox, default: Queue()].readers.append(ticket)
        guard aliases[name.legacy, default: [:]].updateValue(name, forKey: mailbox) == nil else { return mailbox }
        queues[mailbox]?.isRead = true
        if let early = queues.removeValue(forKey: .legacy(name.legacy)) {
            queues[mailbox]?.entries += early.entries
            queues[mailbox]?.dropped += early.dropped
        }
        if aliases[name.legacy]?.count == 1 { adoptAliases(of: name) }
        return mailbox
    }

    /// Moves messages to a type's mailbox if they arrived before its first reader, under a name that matches by
    /// `MessageAlias`.
    private mutating func adoptAliases(of name: MessageName) {
        for case .qualified(let other) in queues.keys.sorted() {
            guard var queue = queues[.qualified(other)], !queue.isRead else { continue }
            let matching = Set(queue.entries.map(\.alias)).filter { $0?.matches(name, qualified: other) == true }
            guard !matching.isEmpty else { continue }
            queues[.qualified(name.qualified)]?.entries += queue.entries.filter { matching.contains($0.alias) }
            queues[.qualified(name.qualified)]?.dropped += exchange(&queue.dropped, with: 0)
            queue.entries.removeAll { matching.contains($0.alias) }
            queues[.qualified(other)] = queue.entries.isEmpty ? nil : queue
        }
    }

    mutating func removeReader(_ ticket: UInt64, of name: MessageName) {
        queues[.qualified(name.qualified)]?.readers.removeAll { $0 == ticket }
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
