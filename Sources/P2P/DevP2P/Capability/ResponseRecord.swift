package import StarlingSansIO

/// The latency, success rate and throughput of one peer's responses to recent requests.
public struct ResponseRecord: Sendable {
    /// The number of requests that percentiles and the success rate cover.
    public static let window = 128

    /// The latency of each request; nil if it timed out. A ring buffer: once it is full, `next` is the oldest.
    private var outcomes: [Duration?] = []
    private var next = 0

    private var bytes = 0.0
    /// The time in seconds during which at least one request was pending.
    private var busy = 0.0
    /// Since when the peer has had at least one pending request.
    private var busySince: Instant?

    /// Once `busy` exceeds this many seconds, it and `bytes` are halved, so that old measurements lose weight.
    private static let busyMemory = 30.0

    package init() {}

    /// The number of requests covered, answered or timed out, at most `window`.
    public var count: Int { outcomes.count }

    /// The share of requests that were answered in time, from 0 to 1; nil before the first.
    public var successRate: Double? {
        outcomes.isEmpty ? nil : Double(outcomes.count { $0 != nil }) / Double(outcomes.count)
    }

    /// The throughput in response bytes per second, counting only the time in which a request was pending; nil until a
    /// request has been answered or has timed out.
    public var bytesPerSecond: Double? { busy > 0 ? bytes / busy : nil }

    /// The latency at a percentile, by nearest rank; nil if no response has arrived. For `percent` 95, 95 % of the
    /// responses took at most this long.
    ///
    /// - Complexity: O(n log n) in `window`.
    public func latency(percentile percent: Int) -> Duration? {
        let sorted = outcomes.compactMap { $0 }.sorted()
        guard !sorted.isEmpty else { return nil }
        let rank = (sorted.count * min(max(percent, 1), 100) + 99) / 100
        return sorted[rank - 1]
    }

    /// The median latency.
    public var p50: Duration? { latency(percentile: 50) }
    /// The 95th percentile latency.
    public var p95: Duration? { latency(percentile: 95) }
    /// The 99th percentile latency.
    public var p99: Duration? { latency(percentile: 99) }

    package mutating func asked(_ now: Instant) {
        if busySince == nil { busySince = now }
    }

    /// - Parameter owesMore: whether the peer still has other pending requests.
    package mutating func answered(after latency: Duration, bytes count: Int, owesMore: Bool, _ now: Instant) {
        note(latency)
        bytes += Double(count)
        measure(until: now, owesMore)
    }

    package mutating func timedOut(owesMore: Bool, _ now: Instant) {
        note(nil)
        measure(until: now, owesMore)
    }

    private mutating func note(_ outcome: Duration?) {
        if outcomes.count < Self.window {
            outcomes.append(outcome)
        } else {
            outcomes[next] = outcome
            next = (next + 1) % Self.window
        }
    }

    private mutating func measure(until now: Instant, _ owesMore: Bool) {
        if let since = busySince { busy += max(0, (now - since).inSeconds) }
        busySince = owesMore ? now : nil
        if busy > Self.busyMemory {
            busy /= 2
            bytes /= 2
        }
    }
}
