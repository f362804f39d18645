import DequeModule
import DevP2P
import SansIO

/// The requests that wait to be answered. Those of one peer stay in order. The next one is of the peer for which least has been done:
/// the time to build its responses, and the time that the upload limits need to send them. So a peer with many large requests doesn't
/// make another one wait that has a single small one.
struct ServingQueue: Sendable {
    struct Entry: Sendable {
        let job: ServingJob
        /// The index of the host that answers the request.
        let host: HostID
    }

    /// The maximum number of requests per peer. Most capabilities send one at a time here, and queue the others
    /// themselves.
    static let maxPerPeer = 32

    /// A peer's place in the queue.
    private struct Place {
        /// What was done for the peer, in nanoseconds. A peer that has asked for nothing for a while begins with as much as others have
        /// had: nobody can save up.
        var done: Int64
        /// When it was served last, or has come.
        var turn: UInt64
    }

    private var waiting: [ConnectionID: Deque<Entry>] = [:]
    /// Of all peers that have asked since they connected.
    private var places: [ConnectionID: Place] = [:]
    /// What had been done for the peer that was served last.
    private var level: Int64 = 0
    private var lastTurn: UInt64 = 0
    private(set) var count = 0

    var isEmpty: Bool { waiting.isEmpty }

    /// The maximum size of the next response.
    var nextBytes: Int? { next.flatMap { waiting[$0]?.first?.job.bytes } }

    /// When the request arrived that has waited longest, among the first ones of each peer.
    ///
    /// - Complexity: O(peers).
    var oldest: Instant? { waiting.values.compactMap { $0.first?.job.since }.min() }

    /// The peer whose turn it is. Among those for which equally much was done, such as newcomers, the smallest request comes first.
    ///
    /// - Complexity: O(peers).
    private var next: ConnectionID? {
        func order(_ peer: ConnectionID, _ entries: Deque<Entry>) -> (Int64, Int, UInt64) {
            (places[peer]?.done ?? 0, entries.first?.job.bytes ?? 0, places[peer]?.turn ?? 0)
        }
        return waiting.min { order($0.key, $0.value) < order($1.key, $1.value) }?.key
    }

    /// Appends a request. Returns false if the peer has too many.
    mutating func append(_ entry: Entry) -> Bool {
        let peer = entry.job.connection
        guard (waiting[peer]?.count ?? 0) < Self.maxPerPeer else { return false }
        if waiting[peer] == nil { enter(peer) }
        waiting[peer, default: []].append(entry)
        count += 1
        return true
    }

    /// Removes and returns the next request.
    mutating func popFirst() -> Entry? {
        guard let peer = next else { return nil }
        serve(peer)
        return pop(of: peer)
    }

    /// A request of a peer is answered now, from the queue or without having waited.
    mutating func serve(_ peer: ConnectionID) {
        enter(peer)
        level = max(level, places[peer]?.done ?? 0)
    }

    /// Removes and returns a request that arrived at `moment` or before.
    mutating func popOverdue(since moment: Instant) -> Entry? {
        waiting.keys.sorted().first { waiting[$0]?.first.map { $0.job.since <= moment } == true }.flatMap {
            pop(of: $0)
        }
    }

    /// Notes what was done for a peer that was served.
    mutating func charge(_ time: Duration, to peer: ConnectionID) { places[peer]?.done += max(0, time.nanoseconds) }

    /// Removes all requests of a closed connection.
    mutating func remove(_ connection: ConnectionID) {
        places[connection] = nil
        guard let removed = waiting.removeValue(forKey: connection) else { return }
        count -= removed.count
    }

    private mutating func enter(_ peer: ConnectionID) {
        lastTurn += 1
        places[peer] = Place(done: max(level, places[peer]?.done ?? 0), turn: lastTurn)
    }

    private mutating func pop(of peer: ConnectionID) -> Entry? {
        guard let entry = waiting[peer]?.popFirst() else { return nil }
        if waiting[peer]?.isEmpty ?? false { waiting[peer] = nil }
        count -= 1
        return entry
    }
}
