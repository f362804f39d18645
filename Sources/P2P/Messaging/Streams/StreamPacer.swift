import DequeModule
import StarlingSansIO

/// Limits the stream data in flight on one connection, so that other frames don't wait behind it in socket buffers.
///
/// Like TCP Vegas, it infers the queue from round-trip times: the window is the delivery rate times the lowest round trip
/// plus a target delay. As in LEDBAT (RFC 6817), the peer's arrival times exclude the delay of the Acks themselves.
struct StreamPacer: Sendable {
    private struct Frame: Sendable {
        let bytes: Int
        let sentAt: Instant
        /// The bytes in flight when it was sent, including its own.
        let flight: Int
    }

    /// The approximate size of an empty RLPx frame. It also bounds the number of frames in flight.
    static let frameOverhead: Int = 64
    private static let probeBytes: Int = 256
    private static let minWindow: Int = 4 << 10
    private static let maxWindow: Int = 2 << 20
    /// On long paths the target is half the round trip instead, so that the window still grows quickly.
    private static let targetDelay: Duration = .milliseconds(40)
    /// How long the lowest round trip stays valid while the window is at its minimum.
    private static let baseLifetime: Duration = .seconds(5)

    private var window: Int = 8 << 10
    private var flight: Int = 0
    private var frames: Deque<Frame> = []
    private var base: (roundTrip: Duration, measuredAt: Instant)?

    /// The lowest one-way delay, plus the offset between the two clocks.
    private var baseTransit: Duration?
    /// The arrival time of the last Ack whose round trip was within the target.
    private var lastPromptAck: Instant = .init(nanoseconds: 0)

    /// The first frame is small and travels alone, so that its round trip includes no queue.
    var hasCapacity: Bool { base == nil ? frames.isEmpty : flight < window }

    /// The size of the next Data frame. Other frames can't interrupt one, so it is small on a slow link.
    var frameBytes: Int { base == nil ? Self.probeBytes : min(window / 4, StreamFrame.maxDataBytes) }

    mutating func sent(_ count: Int, now: Instant) {
        let bytes = count + Self.frameOverhead
        flight += bytes
        frames.append(Frame(bytes: bytes, sentAt: now, flight: flight))
    }

    /// Handles an Ack. Returns false if no frame is in flight.
    mutating func acknowledge(arrival: UInt64? = nil, now: Instant) -> Bool {
        guard let frame = frames.popFirst() else { return false }
        flight -= frame.bytes
        let roundTrip = max(now - frame.sentAt, .microseconds(1))
        var base = self.base ?? (roundTrip, now)
        // A delay that persists with almost nothing in flight belongs to the path, which may have changed.
        let isDrained = window == Self.minWindow && frame.flight < 2 * Self.minWindow
        if roundTrip <= base.roundTrip || isDrained && now - base.measuredAt > Self.baseLifetime {
            base = (roundTrip, now)
        }
        self.base = base
        let queue = forwardQueue(of: frame, arrival: arrival, total: roundTrip - base.roundTrip)
        let target = roundTrip - queue + max(Self.targetDelay, base.roundTrip / 2)
        let ideal = Int(min(Double(frame.flight) * (target / roundTrip), Double(Self.maxWindow)))
        // The window at most doubles or halves in one round trip. Only a queue that lasts for a whole one shrinks it.
        if roundTrip <= target {
            window = max(window, min(ideal, window + frame.bytes))
            lastPromptAck = now
        } else if frame.sentAt >= lastPromptAck {
            window = min(window, max(ideal, window - frame.bytes / 2, Self.minWindow))
        }
        return true
    }

    /// Returns the part of a round trip's queueing delay that occurred on the way to the peer.
    private mutating func forwardQueue(of frame: Frame, arrival: UInt64?, total: Duration) -> Duration {
        guard let arrival else { return total }
        let transit = Duration.microseconds(arrival) - .nanoseconds(frame.sentAt.nanoseconds)
        // The part can't exceed the total, which corrects for the drift of the clocks.
        let lowest = max(min(baseTransit ?? transit, transit), transit - total)
        baseTransit = lowest
        return transit - lowest
    }
}
