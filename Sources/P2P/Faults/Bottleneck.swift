package import SansIO

/// The queue in front of a link with a limited bandwidth.
package struct Bottleneck: Sendable {
    /// When all that waits has left.
    private var free = Instant(nanoseconds: 0)

    /// Datagrams that would wait longer are lost.
    private static let maxWait = Duration.seconds(1)

    package init() {}

    /// When the last of these bytes has left.
    package mutating func pass(_ bytes: Int, _ fault: LinkFault, now: Instant) -> Instant {
        free = fault.bandwidth.map { max(free, now) + .seconds(Double(bytes) / $0) } ?? now
        return free
    }

    /// When the queue takes packets again; nil if it does now.
    package func fullUntil(_ fault: LinkFault, now: Instant) -> Instant? {
        fault.bandwidth != nil && free > now + Self.maxWait ? free + (.zero - Self.maxWait) : nil
    }
}
