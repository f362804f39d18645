import SansIO

/// Detects that frames are arriving slowly but steadily, so that timeouts measure the lack of progress and not a message's size.
package struct TransferProgress: Sendable {
    /// Anything slower is trickling, and counts as silence.
    package static let minBytesPerSecond: Double = 1_024
    /// For how long progress postpones the timeouts of requests.
    package static let grace: Duration = .seconds(5)
    /// A peer can keep its link busy with other messages, so a request's timeout grows by this factor at most.
    package static let maxTimeoutFactor: Int = 16
    /// Other peers' slow transfers may fill the local link, so they excuse a peer's silence, for this many timeouts at most.
    static let maxSilenceFactor: Int = 4
    private static let interval: Duration = .seconds(1)

    /// The time of the last read, if it ended within a frame.
    private var waitingSince: Instant?
    private var waited: Duration = .zero
    private var bytes: Int = 0
    /// Whether the driver has yet to learn of the latest progress.
    var isUnreported: Bool = false

    /// Records a read. Returns true after each second that was spent within frames, unless too few bytes arrived in it.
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
