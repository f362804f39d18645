import StarlingSansIO

/// Detects that a peer's frames are arriving slowly but steadily, so that a large message on a slow link doesn't cause
/// a timeout.
package struct TransferProgress: Sendable {
    /// The minimum rate that counts as progress. A slower peer counts as silent.
    package static let minBytesPerSecond: Double = 1_024
    /// The time after the latest progress during which requests do not time out, within the download scheduler's limits.
    package static let grace: Duration = .seconds(5)
    /// The number of timeouts for which a silent peer is excused while other peers' slow transfers may be saturating
    /// this node's downlink.
    package static let maxSilenceFactor: Int = 4
    private static let interval: Duration = .seconds(1)

    /// The time of the last read, if it ended within a frame.
    private var waitingSince: Instant?
    private var waited: Duration = .zero
    private var bytes: Int = 0
    /// Whether the driver has yet to learn of the latest progress.
    var isUnreported: Bool = false

    /// Records a read of `count` bytes. Returns true after each second spent waiting for the rest of a frame, if the
    /// rate in that time was at least `minBytesPerSecond`.
    mutating func record(_ count: Int, endsWithinFrame: Bool, now: Instant) -> Bool {
        guard let since = exchange(&waitingSince, with: endsWithinFrame ? now : nil) else { return false }
        waited += now - since
        bytes += count
        guard waited >= Self.interval else { return false }
        let rate = Double(exchange(&bytes, with: 0)) / exchange(&waited, with: .zero).inSeconds
        guard rate >= Self.minBytesPerSecond else { return false }
        isUnreported = true
        return true
    }
}
