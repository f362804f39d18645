package import SansIO

/// What TCP makes of lost packets: its bytes are late. The congestion window isn't modelled.
package enum TCPModel {
    /// The payload of one Ethernet frame, after the headers of IP and of TCP with a timestamp.
    package static let segmentBytes = 1448
    /// The bytes that TCP sends before the first acknowledgement (RFC 6928: ten segments).
    package static let initialWindow = 10 * segmentBytes

    /// The size of so many bytes with the headers of their segments.
    package static func withHeaders(_ bytes: Int) -> Int { bytes + 52 * ((bytes + segmentBytes - 1) / segmentBytes) }

    /// The delay of bytes by retransmissions. If enough segments follow a lost one, duplicate acknowledgements
    /// report it after one round trip; the last segments wait for a timer (RFC 5681, RFC 6298).
    package static func retransmission(
        of bytes: Int, loss: Double, roundTrip: Duration, using random: inout NodeRandom
    ) -> Duration {
        var segments = (bytes + segmentBytes - 1) / segmentBytes
        var timer = max(.milliseconds(200), roundTrip + roundTrip)
        var waited = Duration.zero
        for _ in 0..<15 where loss > 0 {
            // For more than a few hundred segments, the mean is used.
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
