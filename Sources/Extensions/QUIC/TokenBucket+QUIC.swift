import NIOCore
import StarlingSansIO

extension TokenBucket {
    /// Creates a full bucket that holds four seconds' worth of tokens.
    init(perSecond: Int) {
        let rate = Double(max(1, perSecond))
        self.init(burst: 4 * rate, perSecond: rate, now: Instant(nanoseconds: 0))
    }
}

extension Instant {
    /// Converts a time of the event loop. The result is only comparable with other uptimes.
    init(uptime: NIODeadline) { self.init(nanoseconds: Int64(clamping: uptime.uptimeNanoseconds)) }
}
