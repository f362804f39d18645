import Primitives
import SansIO

/// When a node may be dialed again after a failure: a delay by kind of failure, doubling, with jitter.
///
/// Entries outlive the candidate, so that a node that is found again isn't dialed at once. Bounded: the oldest entries
/// go.
///
/// If a dial didn't reach the node, the delay applies to that endpoint only. Otherwise, whoever announces a false
/// address of a node would keep others from dialing the right one.
struct DialBackoff: Sendable {
    private struct Entry: Sendable {
        var failures: Int
        var readyAt: Instant
        /// Where the node wasn't found; nil if it was reached, so that the delay applies to all its endpoints.
        var endpoint: Endpoint?
        var failure: DialFailure
        let at: Instant

        func applies(to other: Endpoint) -> Bool { endpoint.map { $0 == other } ?? true }
    }

    private let capacity: Int
    private var entries: [NodeID: Entry] = [:]
    private var order: [NodeID] = []
    private var oldest = 0

    init(capacity: Int) { self.capacity = max(1, capacity) }

    /// The number of failures in a row.
    func failures(of id: NodeID) -> Int { entries[id]?.failures ?? 0 }

    /// When the node may be dialed at the endpoint; nil if it may be now.
    func readyAt(_ id: NodeID, at endpoint: Endpoint, now: Instant) -> Instant? {
        guard let entry = entries[id], entry.applies(to: endpoint), entry.readyAt > now else { return nil }
        return entry.readyAt
    }

    /// Records a failure and returns when the node may be dialed again.
    ///
    /// - Parameters:
    ///   - wasReached: whether the node itself was at the other end.
    ///   - maxDelay: limits the delay after a transient failure.
    mutating func recordFailure(
        _ failure: DialFailure, of id: NodeID, at endpoint: Endpoint, wasReached: Bool, maxDelay: Duration? = nil,
        random: inout NodeRandom,
        now: Instant
    ) -> Instant {
        let (first, limit) = failure.delay(isLAN: endpoint.ip.isLAN)
        let earlier = entries[id].map { $0.applies(to: endpoint) || wasReached ? $0.failures : 0 } ?? 0
        let doubled = first * (1 << min(earlier, 20))
        let delay = min(doubled, limit, failure.isTransient ? maxDelay ?? limit : limit)
        // Nodes that failed together shall not be dialed together.
        let readyAt = now + delay + random.duration(below: delay / 8)
        set(
            id,
            Entry(
                failures: earlier + 1, readyAt: readyAt, endpoint: wasReached ? nil : endpoint, failure: failure,
                at: now))
        return readyAt
    }

    func lastFailure(of id: NodeID) -> (failure: DialFailure, at: Instant)? { entries[id].map { ($0.failure, $0.at) } }

    /// Carries a node's failures over to another of its addresses.
    mutating func move(_ id: NodeID, to endpoint: Endpoint) { entries[id]?.endpoint = endpoint }

    /// Forgets the failures of a node.
    mutating func reset(_ id: NodeID) { entries[id] = nil }

    /// Forgets the failures of a node if the last dial didn't find it at this address; false if it did.
    mutating func reset(_ id: NodeID, missedAt ip: IPAddress) -> Bool {
        guard entries[id]?.endpoint?.ip == ip else { return false }
        entries[id] = nil
        return true
    }

    /// Forgets the failures that this machine's network may have caused, and returns their nodes in order.
    mutating func resetThoseOfNetwork() -> [NodeID] {
        let ids = entries.filter(\.value.failure.mayBeOfNetwork).keys.sorted()
        for id in ids { entries[id] = nil }
        return ids
    }

    private mutating func set(_ id: NodeID, _ entry: Entry) {
        if entries.updateValue(entry, forKey: id) == nil { order.append(id) }
        while entries.count > capacity, oldest < order.count {
            entries[order[oldest]] = nil
            oldest += 1
        }
        // Ids of nodes that were reset stay in the order, and may be in it twice.
        if order.count > 2 * capacity { compact() }
    }

    private mutating func compact() {
        var seen = Set<NodeID>()
        order = order[oldest...].filter { entries[$0] != nil && seen.insert($0).inserted }
        oldest = 0
    }
}
