import StarlingPrimitives
import StarlingSansIO

/// The clocks of a node. Timers use `now`, which never jumps; timestamps of headers and packets are compared with the
/// wall-clock time.
struct NodeTime: Sendable {
    /// The time of the current input on a monotonic clock.
    var now: Instant
    let startedAt: Instant
    /// Converts `now` to the wall-clock time.
    var wall = WallClock()
    var skew: ClockEstimate

    init(now: Instant, timeoutScale: Int) {
        self.now = now
        startedAt = now
        // The latency of a slow link looks like a clock difference.
        skew = ClockEstimate(latency: .milliseconds(500) * (timeoutScale - 1))
    }

    /// The wall-clock time, for the timestamps of headers and packets.
    var unixTime: Instant { wall.unixTime(at: now) }

    /// Records the clock differences of packets that discovery has received, including expired ones.
    ///
    /// - Returns: the warning that is due, if any.
    mutating func record(expirations: [(expiration: UInt64, ip: IPAddress)]) -> NodeEvent? {
        for (expiration, ip) in expirations {
            guard let difference = ClockEstimate.difference(expiration: expiration, unixTime: unixTime) else {
                continue
            }
            skew.record(difference, from: ip, by: .datagram, now: now)
        }
        return expirations.isEmpty ? nil : takeWarning()
    }

    mutating func takeWarning() -> NodeEvent? {
        skew.takeWarning(now: now).map { .clockDiffers(by: $0.difference, subnets: $0.subnets) }
    }
}
