import StarlingSansIO

/// Bytes that have arrived from a peer, as they were on the wire.
public struct Arrival: Hashable, Sendable {
    package let bytes: Int
    /// The time in which they arrived, which ends now.
    package let duration: Duration
    /// Whether they belong to a message that is still arriving.
    package let isPartial: Bool

    /// The connection's round-trip time, if these bytes have shown it to be shorter than was known.
    package var roundTrip: Duration?

    package init(bytes: Int, duration: Duration, isPartial: Bool, roundTrip: Duration? = nil) {
        self.roundTrip = roundTrip
        self.bytes = bytes
        self.duration = duration
        self.isPartial = isPartial
    }
}

/// Sums a connection's reads for the node's `Downlink`: rarely while messages arrive at once, and several times a second while one
/// arrives slowly.
struct ArrivalMeter: Sendable {
    /// A message that arrives more slowly makes no progress, so its peer counts as silent.
    private static let minBytesPerSecond: Double = 1_024
    private static let partialInterval: Duration = .milliseconds(100)
    /// Whole messages are reported once they have `burstBytes`, or after `interval` if they have `minBytes`. Less is ignored.
    private static let burstBytes: Int = 32 << 10
    private static let interval: Duration = .seconds(1)
    private static let minBytes: Int = 2 << 10

    private var bytes: Int = 0
    /// The time of the first read in `bytes`.
    private var since: Instant?
    /// The time spent waiting for the rest of a frame, and the bytes that this has brought.
    private var waitTime: Duration = .zero
    private var waitBytes: Int = 0
    /// The time of the last read, if it ended within a frame.
    private var waitingSince: Instant?
    /// Whether the last report was of a message that hasn't ended yet.
    private var isPartial: Bool = false
    /// When the message was sent whose answer will show the round-trip time.
    private var probedAt: Instant?
    private var roundTrip: Duration?
    /// What the driver has yet to report.
    var unreported: Arrival?

    /// Records that a Ping was sent, or a handshake message that the peer answers with its Hello.
    mutating func probe(now: Instant) { probedAt = now }

    /// Records the answer to the last probe. Queues only ever lengthen a round trip, so the shortest one counts.
    mutating func probeAnswered(now: Instant) {
        guard let start = probedAt.take(), roundTrip.map({ now - start < $0 * 0.9 }) ?? true else { return }
        roundTrip = now - start
        unreported = Arrival(bytes: 0, duration: .zero, isPartial: false, roundTrip: roundTrip)
    }

    /// Records a read, and returns whether a slow message has made progress.
    mutating func record(_ count: Int, endsWithinFrame: Bool, now: Instant) -> Bool {
        if waitingSince == nil, bytes < Self.minBytes, now - (since ?? now) >= Self.interval {
            bytes = 0
            since = nil
        }
        let start = since ?? waitingSince ?? now
        since = start
        bytes += count
        var hasProgressed = false
        if let last = exchange(&waitingSince, with: endsWithinFrame ? now : nil) {
            waitTime += now - last
            waitBytes += count
            hasProgressed =
                waitTime >= Self.partialInterval && Double(waitBytes) >= Self.minBytesPerSecond * waitTime.inSeconds
        }
        if hasProgressed || !endsWithinFrame {
            waitTime = .zero
            waitBytes = 0
        }
        let isDue = isPartial || bytes >= Self.burstBytes || now - start >= Self.interval
        guard hasProgressed || !endsWithinFrame && isDue else { return false }
        isPartial = endsWithinFrame
        unreported = Arrival(
            bytes: bytes, duration: now - start, isPartial: endsWithinFrame, roundTrip: unreported?.roundTrip)
        bytes = 0
        since = nil
        return hasProgressed
    }
}
