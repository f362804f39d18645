import StarlingSansIO

/// The rate limit that keeps a connection's bulk data from building a queue in a router, where the node's votes to other peers would
/// wait behind it (docs/specs/links.md).
struct BulkPace: Sendable {
    /// The state of a TCP connection.
    struct Sample: Sendable {
        /// The kernel's smoothed estimate.
        var roundTrip: Duration
        var acknowledgedBytes: UInt64
        var segmentsInFlight: Int
        /// Whether more bytes wait than the socket takes.
        var isBacklogged: Bool
    }

    /// How often to call `update` while `isActive`.
    static let period: Duration = .milliseconds(100)
    /// The queueing delay that is tolerated, in addition to a quarter of the shortest round trip.
    private static let target: Duration = .milliseconds(20)
    /// With no more segments in flight, a long round trip is due to delayed acknowledgements.
    private static let freeSegments: Double = 4
    /// A throughput is measured over at least this many bytes.
    private static let leastBytes: UInt64 = 4_096
    /// How long a measurement counts once the backlog has ended.
    private static let memory: Duration = .seconds(5)

    /// The limit in bytes per second; nil for none.
    private(set) var rate: Double?
    private var shortest: Duration?
    private var bestThroughput: Double = 0
    /// The start of the running measurement.
    private var start: (sample: Sample, time: Instant)?
    /// The time of the last measurement, or else of the first backlog.
    private var measuredAt: Instant?

    var isActive: Bool { measuredAt != nil }

    mutating func update(_ sample: Sample, now: Instant) {
        guard sample.isBacklogged else {
            start = nil
            if let measuredAt, now - measuredAt >= Self.memory { self = BulkPace() }
            return
        }
        measuredAt = measuredAt ?? now
        let base = min(shortest ?? sample.roundTrip, sample.roundTrip)
        shortest = base
        guard let (first, time) = start else { return start = (sample, now) }
        guard now - time > base, sample.acknowledgedBytes >= first.acknowledgedBytes + Self.leastBytes else { return }
        start = (sample, now)
        measuredAt = now
        let throughput = Double(sample.acknowledgedBytes - first.acknowledgedBytes) / (now - time).inSeconds
        let isInSlowStart = rate == nil && throughput > 1.25 * bestThroughput
        bestThroughput = max(bestThroughput, throughput)
        // The length of the queue, as a multiple of the tolerated one.
        let queue = min(
            (sample.roundTrip - base) / (Self.target + base / 4), Double(sample.segmentsInFlight) / Self.freeSegments)
        if queue <= 1 {
            rate = rate.map { min($0 * (1 + (1 - queue) / 10), 2 * bestThroughput) }
        } else if !isInSlowStart, rate == nil || sample.roundTrip >= first.roundTrip {
            // Other traffic may have built the queue, so the connection keeps a quarter of its throughput in any case.
            rate = max(bestThroughput / 4, min(rate ?? throughput, throughput * max(0.6, 1 - queue / 16)))
        }
    }
}
