public import StarlingSansIO

/// The pending requests of a capability: ids, one deadline for each, a maximum per peer and in total.
///
/// The table remembers timed-out requests for a while, to tell a late response from an unsolicited one.
///
/// - Complexity: O(log n) per call; `removeAll` O(n log n).
public struct RequestTable<Pending: Sendable>: Sendable {
    /// The result of matching a response against the pending requests.
    public enum Answer {
        /// The response to this request, which the table has now removed.
        case expected(Pending)
        /// The response to a request that has timed out. Harmless.
        case late
        /// A response that matches no request sent to this peer.
        case unsolicited
    }

    /// A request that has timed out, or whose peer has disconnected.
    public struct Failed: Sendable {
        /// The id that was sent with the request.
        public let id: UInt64
        /// The connection that the request was sent on.
        public let connection: ConnectionID
        /// The value that the capability stored with the request.
        public let pending: Pending
    }

    private struct Entry: Sendable {
        let connection: ConnectionID
        let pending: Pending
    }

    /// A request id with its receiver: identifies a late response.
    private struct Key: Hashable, Sendable {
        let id: UInt64
        let connection: ConnectionID
    }

    /// The maximum number of pending requests per peer.
    public let maxPerPeer: Int
    /// The maximum number of pending requests of all peers together.
    public let maxCount: Int

    private var entries: [UInt64: Entry] = [:]
    private var countByPeer: [ConnectionID: Int] = [:]
    private var deadlines = DeadlineHeap<UInt64>()
    private var timedOut: RecentSet<Key>
    private var nextID: UInt64

    /// When the next request times out; nil if none is pending.
    public private(set) var deadline: Instant?

    /// - Parameters:
    ///   - maxPerPeer: the maximum number of pending requests per peer.
    ///   - maxCount: the maximum number of pending requests of all peers together.
    ///   - firstID: the id of the first request; later ones count up from it. If a capability has several tables, their
    ///     id ranges must not overlap.
    public init(maxPerPeer: Int, maxCount: Int, firstID: UInt64 = 1) {
        nextID = firstID
        self.maxPerPeer = maxPerPeer
        self.maxCount = maxCount
        timedOut = RecentSet(capacity: max(1, maxCount))
    }

    /// The number of pending requests.
    public var count: Int { entries.count }

    /// Whether no request is pending.
    public var isEmpty: Bool { entries.isEmpty }

    /// The number of pending requests to a peer.
    public func count(of peer: Peer) -> Int { count(of: peer.connection) }

    func count(of connection: ConnectionID) -> Int { countByPeer[connection] ?? 0 }

    /// Records a request to `peer` and returns the id to send with it; nil if `maxCount` or `maxPerPeer` is reached.
    public mutating func add(_ pending: Pending, to peer: Peer, timeout: Duration, now: Instant) -> UInt64? {
        let owed = count(of: peer)
        guard owed < maxPerPeer, entries.count < maxCount else { return nil }
        let id = nextID
        nextID &+= 1
        entries[id] = Entry(connection: peer.connection, pending: pending)
        countByPeer[peer.connection] = owed + 1
        deadlines.set(id, to: now + timeout)
        deadline = deadlines.next
        return id
    }

    /// Removes and returns the request that a response with this id answers. A response from another peer is
    /// unsolicited.
    public mutating func answer(_ id: UInt64, from peer: Peer) -> Answer {
        guard let entry = entries[id], entry.connection == peer.connection else {
            return timedOut.contains(Key(id: id, connection: peer.connection)) ? .late : .unsolicited
        }
        remove(id, of: entry.connection)
        return .expected(entry.pending)
    }

    /// Removes and returns the next request that has timed out; nil if there is none. Call it until it returns nil.
    public mutating func popTimedOut(now: Instant) -> Failed? {
        guard let id = deadlines.popDue(now), let entry = entries[id] else { return nil }
        remove(id, of: entry.connection)
        timedOut.insert(Key(id: id, connection: entry.connection), now: now)
        return Failed(id: id, connection: entry.connection, pending: entry.pending)
    }

    /// Removes and returns all requests to a peer that has disconnected, in the order in which they were sent.
    public mutating func removeAll(of peer: Peer) -> [Failed] {
        guard count(of: peer) > 0 else { return [] }
        let ids = entries.filter { $0.value.connection == peer.connection }.keys.sorted()
        var failed: [Failed] = []
        for id in ids {
            guard let entry = entries[id] else { continue }
            remove(id, of: entry.connection)
            failed.append(Failed(id: id, connection: entry.connection, pending: entry.pending))
        }
        return failed
    }

    private mutating func remove(_ id: UInt64, of connection: ConnectionID) {
        entries[id] = nil
        deadlines.set(id, to: nil)
        deadline = deadlines.next
        let owed = (countByPeer[connection] ?? 1) - 1
        countByPeer[connection] = owed > 0 ? owed : nil
    }
}
