import NIOCore
import StarlingLibC
package import StarlingSansIO

/// The clock of a node: it starts at the system clock's time and follows the monotonic clock of the event loops.
///
/// So it never runs backwards, and deadlines convert exactly to timers of an event loop. On an embedded event loop it
/// shows the loop's virtual time. `wallOffset` says how far the system clock has moved since.
package struct NodeClock: Sendable {
    /// The difference between nanoseconds since the Unix epoch and a loop's uptime.
    private let offset: Int64
    private let wall: @Sendable () -> Int64

    /// - Parameter wall: reads the system clock, in nanoseconds since the Unix epoch.
    package init(wall: @escaping @Sendable () -> Int64 = NodeClock.systemTime) {
        self.wall = wall
        offset = wall() - Int64(clamping: NIODeadline.now().uptimeNanoseconds)
    }

    /// The system clock, in nanoseconds since the Unix epoch.
    package static let systemTime: @Sendable () -> Int64 = {
        var wall = timespec()
        clock_gettime(CLOCK_REALTIME, &wall)
        return Int64(wall.tv_sec) * 1_000_000_000 + Int64(wall.tv_nsec)
    }

    /// How far the system clock is ahead of this one, because it was set or the machine slept.
    var wallOffset: Duration { .nanoseconds(wall() - now.nanoseconds) }

    package var now: Instant { instant(.now()) }

    func now(on loop: any EventLoop) -> Instant { instant(loop.now) }

    func instant(_ deadline: NIODeadline) -> Instant {
        Instant(nanoseconds: Int64(clamping: deadline.uptimeNanoseconds) &+ offset)
    }

    func deadline(_ instant: Instant) -> NIODeadline {
        // State machines use the earliest instant for "now" and the latest for "never".
        let (uptime, overflow) = instant.nanoseconds.subtractingReportingOverflow(offset)
        return .uptimeNanoseconds(overflow ? (instant.nanoseconds < 0 ? 0 : .max) : UInt64(max(0, uptime)))
    }
}
