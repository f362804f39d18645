import DequeModule
import StarlingDevP2P
import StarlingSansIO

/// A fair queue of peers' requests, FIFO within each peer. The peer with the least service time is next: the time to
/// build its responses, plus the time to send them at the upload limit. A peer with many large requests therefore can't
/// delay another peer's single small one.
///
/// The queue also keeps each peer's *time budget*: a twentieth of the time of one thread.
struct ServingQueue: Sendable {
    struct Entry: Sendable {
        let job: ServingJob
        let host: HostID
    }

    /// The maximum number of requests per peer. Most capabilities send one at a time here, and queue the others
    /// themselves.
    static let maxPerPeer = 32
    /// After a response, a peer is over its time budget for this multiple of the time that it took to build.
    private static let recoveryFactor: Int = 19
    /// The longest time for which a peer that requests nothing stays over its budget.
    private static let maxRecovery: Duration = .seconds(60)

    private struct Usage {
        /// The peer's service time in nanoseconds. After an idle period it is raised to `virtualTime`, so that no peer
        /// can accumulate credit.
        var serviceTime: Int64 = 0
        /// The order in which peers were last served or enqueued, which breaks ties.
        var sequence: UInt64 = 0
        /// The number of the peer's responses that are being built.
        var running: Int = 0
        /// From when on the peer is within its time budget.
        var recoveredAt: Instant = .init(nanoseconds: .min)
    }

    private var waiting: [ConnectionID: Deque<Entry>] = [:]
    /// One entry for each connected peer that has sent a request.
    private var usage: [ConnectionID: Usage] = [:]
    /// The highest service time that any peer had when it was served.
    private var virtualTime: Int64 = 0
    private var lastSequence: UInt64 = 0
    private(set) var count = 0

    /// When the upload budget has recovered from the last response that exceeded a burst.
    var blockedUntil: Instant = .init(nanoseconds: .min)

    var isEmpty: Bool { waiting.isEmpty }

    /// When a request gets an empty response. Most clients time out after five seconds or more; with an empty response they can
    /// retry with another peer sooner. An indivisible response has no such substitute. The wait for another peer's doesn't
    /// count, or that peer could starve all others.
    private func expiry(of entry: Entry) -> Instant {
        let latest = entry.job.since + .seconds(60)
        return entry.job.isIndivisible ? latest : min(max(entry.job.since, blockedUntil) + .seconds(4), latest)
    }

    /// The earliest expiry of a request.
    ///
    /// - Complexity: O(requests).
    var nextExpiry: Instant? { waiting.values.lazy.joined().map(expiry).min() }

    /// The next request to serve. Among peers with equal service time, such as new ones, the smallest request wins.
    ///
    /// - Complexity: O(peers).
    var next: Entry? {
        func order(_ entry: Entry) -> (Int64, Int, UInt64) {
            let usage = usage[entry.job.connection] ?? Usage()
            return (usage.serviceTime, entry.job.bytes, usage.sequence)
        }
        return waiting.values.lazy.compactMap(\.first).min { order($0) < order($1) }
    }

    /// Among the peers for which no response is being built, the request of the first one to be within its time budget,
    /// and from when on it is.
    ///
    /// - Complexity: O(peers).
    var nextWithinBudget: (entry: Entry, at: Instant)? {
        let idle = waiting.lazy.compactMap { peer, entries -> (entry: Entry, usage: Usage)? in
            guard let usage = usage[peer], usage.running == 0, let entry = entries.first else { return nil }
            return (entry, usage)
        }
        return idle.min { ($0.usage.recoveredAt, $0.usage.sequence) < ($1.usage.recoveredAt, $1.usage.sequence) }
            .map { ($0.entry, $0.usage.recoveredAt) }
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

    /// Removes and returns a peer's first request, in order to serve it.
    mutating func popFirst(of peer: ConnectionID) -> Entry? {
        recordServed(peer)
        return remove(at: 0, of: peer)
    }

    /// Records that a peer's request is being served, whether or not it was queued.
    mutating func recordServed(_ peer: ConnectionID) {
        activate(peer)
        virtualTime = max(virtualTime, usage[peer]?.serviceTime ?? 0)
    }

    /// Removes and returns a request that has expired.
    mutating func popExpired(now: Instant) -> Entry? {
        for peer in waiting.keys.sorted() {
            if let index = waiting[peer]?.firstIndex(where: { expiry(of: $0) <= now }) {
                return remove(at: index, of: peer)
            }
        }
        return nil
    }

    /// Records that a response is being built for a peer.
    mutating func jobStarted(for peer: ConnectionID) { usage[peer]?.running += 1 }

    /// Charges the time that a response took to build to the peer's service time and to its time budget.
    mutating func jobEnded(for peer: ConnectionID, after time: Duration, now: Instant) {
        guard var entry = usage[peer] else { return }
        entry.running -= 1
        entry.recoveredAt = min(max(entry.recoveredAt, now) + time * Self.recoveryFactor, now + Self.maxRecovery)
        usage[peer] = entry
        charge(time, to: peer)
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
        var entry = usage[peer] ?? Usage()
        entry.serviceTime = max(virtualTime, entry.serviceTime)
        entry.sequence = lastSequence
        usage[peer] = entry
    }

    private mutating func remove(at index: Int, of peer: ConnectionID) -> Entry? {
        guard let entry = waiting[peer]?.remove(at: index) else { return nil }
        if waiting[peer]?.isEmpty ?? false { waiting[peer] = nil }
        count -= 1
        return entry
    }
}
