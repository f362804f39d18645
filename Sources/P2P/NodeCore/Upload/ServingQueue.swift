import DequeModule
import DevP2P
import SansIO

/// A fair queue of peers' requests, FIFO within each peer. The peer with the least service time is next: the time to
/// build its responses, plus the time to send them at the upload limit. A peer with many large requests therefore can't
/// delay another peer's single small one.
struct ServingQueue: Sendable {
    struct Entry: Sendable {
        let job: ServingJob
        let host: HostID
    }

    /// The maximum number of requests per peer. Most capabilities send one at a time here, and queue the others
    /// themselves.
    static let maxPerPeer = 32

    private struct Usage {
        /// The peer's service time in nanoseconds. After an idle period it is raised to `virtualTime`, so that no peer
        /// can accumulate credit.
        var serviceTime: Int64
        /// The order in which peers were last served or enqueued, which breaks ties.
        var sequence: UInt64
    }

    private var waiting: [ConnectionID: Deque<Entry>] = [:]
    /// One entry for each connected peer that has sent a request.
    private var usage: [ConnectionID: Usage] = [:]
    /// The highest service time that any peer had when it was served.
    private var virtualTime: Int64 = 0
    private var lastSequence: UInt64 = 0
    private(set) var count = 0

    var isEmpty: Bool { waiting.isEmpty }

    /// The maximum size of the next response.
    var nextBytes: Int? { next.flatMap { waiting[$0]?.first?.job.bytes } }

    /// The earliest arrival time among the peers' first requests.
    ///
    /// - Complexity: O(peers).
    var oldest: Instant? { waiting.values.compactMap { $0.first?.job.since }.min() }

    /// The next peer to serve. Among those with equal service time, such as new peers, the smallest request wins.
    ///
    /// - Complexity: O(peers).
    private var next: ConnectionID? {
        func order(_ peer: ConnectionID, _ entries: Deque<Entry>) -> (Int64, Int, UInt64) {
            (usage[peer]?.serviceTime ?? 0, entries.first?.job.bytes ?? 0, usage[peer]?.sequence ?? 0)
        }
        return waiting.min { order($0.key, $0.value) < order($1.key, $1.value) }?.key
    }

    /// Appends a request. Returns false if the peer has too many.
    mutating func append(_ entry: Entry) -> Bool {
        let peer = entry.job.connection
        guard (waiting[peer]?.count ?? 0) < Self.maxPerPeer else { return false }
        if waiting[peer] == nil { activate(peer) }
        waiting[peer, default: []].append(entry)
        count += 1
        return true
    }

    /// Removes and returns the next request.
    mutating func popFirst() -> Entry? {
        guard let peer = next else { return nil }
        recordServed(peer)
        return pop(of: peer)
    }

    /// Records that a peer's request is being served, whether or not it was queued.
    mutating func recordServed(_ peer: ConnectionID) {
        activate(peer)
        virtualTime = max(virtualTime, usage[peer]?.serviceTime ?? 0)
    }

    /// Removes and returns a request that arrived at `cutoff` or before.
    mutating func popOverdue(since cutoff: Instant) -> Entry? {
        waiting.keys.sorted().first { waiting[$0]?.first.map { $0.job.since <= cutoff } == true }.flatMap {
            pop(of: $0)
        }
    }

    /// Adds to a peer's service time.
    mutating func charge(_ time: Duration, to peer: ConnectionID) {
        usage[peer]?.serviceTime += max(0, time.nanoseconds)
    }

    /// Removes all requests of a closed connection.
    mutating func remove(_ connection: ConnectionID) {
        usage[connection] = nil
        guard let removed = waiting.removeValue(forKey: connection) else { return }
        count -= removed.count
    }

    private mutating func activate(_ peer: ConnectionID) {
        lastSequence += 1
        usage[peer] = Usage(serviceTime: max(virtualTime, usage[peer]?.serviceTime ?? 0), sequence: lastSequence)
    }

    private mutating func pop(of peer: ConnectionID) -> Entry? {
        guard let entry = waiting[peer]?.popFirst() else { return nil }
        if waiting[peer]?.isEmpty ?? false { waiting[peer] = nil }
        count -= 1
        return entry
    }
}
