import StarlingPrimitives
import StarlingSansIO

/// Exponential dial backoff with jitter. The initial delay depends on the kind of failure.
///
/// Entries outlive their candidates, so that a rediscovered node isn't dialed immediately. When full, it evicts the
/// oldest entry.
///
/// If a dial didn't reach the node, the backoff applies only to that endpoint. Otherwise, advertising a false address
/// for a node would keep others from dialing its real one.
struct DialBackoff: Sendable {
    private struct Entry: Sendable {
        var failures: Int
        /// Those of `failures` that were followed by a quick redial. They don't lengthen the backoff.
        var quickFailures: Int
        var readyAt: Instant
        /// The unreachable endpoint; nil if the node was reached, in which case the backoff applies to all its
        /// endpoints.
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

    /// The number of consecutive failures.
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
    ///   - quickRedials: the number of failures that get at most this delay before the backoff starts, if a restart or an outage
    ///     can explain them.
    mutating func recordFailure(
        _ failure: DialFailure, of id: NodeID, at endpoint: Endpoint, wasReached: Bool, maxDelay: Duration? = nil,
        quickRedials: (count: Int, delay: Duration) = (0, .zero), random: inout NodeRandom, now: Instant
    ) -> Instant {
        let (first, limit) = failure.delay(isLAN: endpoint.ip.isLAN)
        let earlier = entries[id].map { $0.applies(to: endpoint) || wasReached ? $0.failures : 0 } ?? 0
        let quick = min(earlier, entries[id]?.quickFailures ?? 0)
        let isQuick = failure.mayBeLocalOutage && quick < quickRedials.count
        let doubled = first * (1 << min(earlier - quick, 20))
        let delay = min(doubled, limit, failure.isTransient ? maxDelay ?? limit : limit)
        // Jitter keeps nodes that failed together from being redialed together.
        var readyAt = now + delay + random.duration(below: delay / 8)
        if isQuick { readyAt = min(readyAt, now + quickRedials.delay) }
        set(
            id,
            Entry(
                failures: earlier + 1, quickFailures: quick + (isQuick ? 1 : 0), readyAt: readyAt,
                endpoint: wasReached ? nil : endpoint, failure: failure,
                at: now))
        return readyAt
    }

    func lastFailure(of id: NodeID) -> (failure: DialFailure, at: Instant)? { entries[id].map { ($0.failure, $0.at) } }

    /// Carries a node's failures over to another of its addresses.
    mutating func move(_ id: NodeID, to endpoint: Endpoint) { entries[id]?.endpoint = endpoint }

    /// Forgets the failures of a node.
    mutating func reset(_ id: NodeID) { entries[id] = nil }

    /// Resets a node's backoff if its last dial failed to reach it at this address. Returns whether it was reset.
    mutating func reset(_ id: NodeID, unreachableAt ip: IPAddress) -> Bool {
        guard entries[id]?.endpoint?.ip == ip else { return false }
        entries[id] = nil
        return true
    }

    /// Resets the backoffs that a local network outage may have caused, and returns their nodes, sorted.
    mutating func resetAfterLocalOutage() -> [NodeID] {
        let ids = entries.filter(\.value.failure.mayBeLocalOutage).keys.sorted()
        for id in ids { entries[id] = nil }
        return ids
    }

    private mutating func set(_ id: NodeID, _ entry: Entry) {
        if entries.updateValue(entry, forKey: id) == nil { order.append(id) }
        while entries.count > capacity, oldest < order.count {
            entries[order[oldest]] = nil
            oldest += 1
        }
        // IDs of nodes that were reset remain in `order`, and may occur twice.
        if order.count > 2 * capacity { compact() }
    }

    private mutating func compact() {
        var seen = Set<NodeID>()
        order = order[oldest...].filter { entries[$0] != nil && seen.insert($0).inserted }
        oldest = 0
    }
}
