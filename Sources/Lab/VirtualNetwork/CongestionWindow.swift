import StarlingFaults
package import StarlingSansIO

/// The congestion window of one direction of a TCP connection, modelled on Linux without packet loss.
///
/// It doubles with each round trip that fills it (RFC 5681), and halves for each retransmission timeout that the
/// connection spends idle (RFC 2861).
package struct CongestionWindow: Sendable {
    private var bytes = TCPModel.initialWindow
    private var lastSent = Instant.distantFuture

    package init() {}

    /// Sends `count` bytes, and returns how long the window delays the last of them.
    ///
    /// - Parameter bandwidth: in bytes per second. A window as large as the bandwidth-delay product adds no delay.
    package mutating func wait(for count: Int, roundTrip: Duration, bandwidth: Double, now: Instant) -> Duration {
        let timeouts = (now - lastSent).nanoseconds / (roundTrip + .milliseconds(200)).nanoseconds
        bytes = max(TCPModel.initialWindow, bytes >> max(0, timeouts))
        var (sent, waited) = (bytes, Duration.zero)
        while sent < count, Double(bytes) < bandwidth * roundTrip.inSeconds {
            // Subtracts the transmission time of these bytes, which the access link already accounts for.
            waited += roundTrip - AccessLink.time(bytes, at: bandwidth)
            bytes *= 2
            sent += bytes
        }
        lastSent = now + waited
        return waited
    }
}
