package import StarlingSansIO

/// The queue in front of a link with a limited bandwidth.
package struct Bottleneck: Sendable {
    /// The time at which all queued bytes will have been sent.
    private var free = Instant(nanoseconds: 0)

    /// The maximum queueing delay. Datagrams that would wait longer are dropped.
    private static let maxWait = Duration.seconds(1)

    package init() {}

    /// Queues the bytes, and returns the time at which the last of them is sent.
    package mutating func pass(_ bytes: Int, _ fault: LinkFault, now: Instant) -> Instant {
        free = fault.bandwidth.map { max(free, now) + .seconds(Double(bytes) / $0) } ?? now
        return free
    }

    /// Returns the time at which the queue accepts packets again; nil if it accepts them now.
    package func fullUntil(_ fault: LinkFault, now: Instant) -> Instant? {
        fault.bandwidth != nil && free > now + Self.maxWait ? free + (.zero - Self.maxWait) : nil
    }
}
