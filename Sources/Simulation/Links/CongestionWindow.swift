import Faults
package import SansIO

/// The congestion window of one direction of a TCP connection, as Linux has it without loss: it doubles with each round trip that
/// fills it (RFC 5681), and halves with each timeout of silence (RFC 2861).
package struct CongestionWindow: Sendable {
    private var bytes = TCPModel.initialWindow
    private var lastSent = Instant.distantFuture

    package init() {}

    /// How long the last of `count` bytes waits for acknowledgements.
    ///
    /// - Parameter bandwidth: in bytes per second. A window that fills the line makes nothing wait.
    package mutating func wait(for count: Int, roundTrip: Duration, bandwidth: Double, now: Instant) -> Duration {
        let timeouts = (now - lastSent).nanoseconds / (roundTrip + .milliseconds(200)).nanoseconds
        bytes = max(TCPModel.initialWindow, bytes >> max(0, timeouts))
        var (sent, waited) = (bytes, Duration.zero)
        while sent < count, Double(bytes) < bandwidth * roundTrip.inSeconds {
            // The line would have been busy with these bytes for a part of the time.
            waited += roundTrip - AccessLink.time(bytes, at: bandwidth)
            bytes *= 2
            sent += bytes
        }
        lastSent = now + waited
        return waited
    }
}
