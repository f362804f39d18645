import StarlingSansIO

/// The pending block requests to one peer, and how many there may be.
///
/// The window grows by one with each block until requests queue at the peer for a second, and shrinks beyond that. So it
/// covers any bandwidth-delay product, and a slow peer holds few blocks.
struct RequestPipeline: Sendable {
    private static let targetDelay: Duration = .seconds(1)
    private static let silenceTimeout: Duration = .seconds(20)
    /// For a peer that delivers other blocks, but has dropped a request.
    private static let requestTimeout: Duration = .seconds(60)

    /// The peer's `reqq`; 250 is the default that BEP 10 names.
    var limit: Int = 250
    private(set) var pending: [(range: BlockRange, sent: Instant)] = []
    private var window: Int = 8
    private var minLatency: Duration = requestTimeout
    private var lastBlock: Instant = Instant(nanoseconds: 0)
    private var pausedUntil: Instant = Instant(nanoseconds: 0)

    func hasCapacity(now: Instant) -> Bool { pending.count < min(window, limit) && now >= pausedUntil }

    func contains(_ range: BlockRange) -> Bool { pending.contains { $0.range == range } }

    mutating func add(_ range: BlockRange, now: Instant) { pending.append((range, now)) }

    /// Returns false if the block wasn't requested.
    mutating func complete(_ range: BlockRange, now: Instant) -> Bool {
        guard let index = pending.firstIndex(where: { $0.range == range }) else { return false }
        let latency: Duration = now - pending.remove(at: index).sent
        (minLatency, lastBlock) = (min(minLatency, latency), now)
        if latency > minLatency + Self.targetDelay {
            window = max(2, window - 1)
        } else if 2 * (pending.count + 1) >= window {
            window = min(limit, window + 1)
        }
        return true
    }

    /// Removes and returns the matching requests.
    mutating func remove(where matches: (BlockRange) -> Bool) -> [BlockRange] {
        let removed: [BlockRange] = pending.lazy.map(\.range).filter(matches)
        if !removed.isEmpty { pending.removeAll { matches($0.range) } }
        return removed
    }

    /// Returns whether the requests have timed out. If so, it pauses, so that other peers take the blocks.
    mutating func timeOut(now: Instant) -> Bool {
        guard let oldest = pending.first?.sent,
            now >= min(max(oldest, lastBlock) + Self.silenceTimeout, oldest + Self.requestTimeout)
        else { return false }
        (window, pausedUntil) = (1, now + .seconds(5))
        return true
    }
}
