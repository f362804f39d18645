package import StarlingSansIO

/// A model of how TCP turns packet loss into delay. The congestion window isn't modelled.
package enum TCPModel {
    /// The payload of one Ethernet frame, after the headers of IP and of TCP with a timestamp.
    package static let segmentBytes = 1448
    /// The bytes that TCP sends before the first acknowledgement (RFC 6928: ten segments).
    package static let initialWindow = 10 * segmentBytes

    /// Returns the size of a payload including 52 bytes of IP and TCP headers for each segment.
    package static func withHeaders(_ bytes: Int) -> Int { bytes + 52 * ((bytes + segmentBytes - 1) / segmentBytes) }

    /// Returns the delay that retransmissions add to a transfer. If enough segments follow a lost one, duplicate
    /// acknowledgements report the loss after one round trip; the last segments wait for the retransmission timer
    /// (RFC 5681, RFC 6298).
    package static func retransmission(
        of bytes: Int, loss: Double, roundTrip: Duration, using random: inout NodeRandom
    ) -> Duration {
        var segments = (bytes + segmentBytes - 1) / segmentBytes
        var timer = max(.milliseconds(200), roundTrip + roundTrip)
        var waited = Duration.zero
        for _ in 0..<15 where loss > 0 {
            // Above 256 segments, use the expected number of losses instead of a random draw for each segment.
            let lost =
                segments > 256
                ? max(1, Int(Double(segments) * loss)) : (0..<segments).count { _ in random.chance(loss) }
            if lost == 0 { break }
            if segments > 3 {
                waited += roundTrip
            } else {
                waited += timer
                timer += timer
            }
            segments = lost
        }
        return waited
    }
}
