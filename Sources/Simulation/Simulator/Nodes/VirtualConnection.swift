import DevP2P
import Links
import SansIO

/// One end of a virtual TCP connection. It is a class because a dictionary can't hold the noncopyable `PeerConnection`
/// directly.
final class VirtualConnection {
    var machine: PeerConnection
    let remote: Remote
    /// The arrival time of the last bytes sent, which later ones can't overtake. Lanes must not access it.
    var lastArrival: Instant
    var window = CongestionWindow()
    /// The deadline that is already scheduled.
    var scheduled: Instant?
    /// Whether it waits for the uplink.
    var isWaiting = false
    /// Whether the node has paused reading from it.
    var isPaused = false
    /// The number of bytes sent since the last acknowledgement, which a partition may block.
    var unacknowledged = 0
    /// The received bytes in the queue of the node's downlink.
    var queuedBytes: Int = 0
    /// Whether the peer's FIN waits behind them.
    var isRemoteClosed: Bool = false

    init(_ machine: consuming PeerConnection, remote: Remote, lastArrival: Instant) {
        self.machine = machine
        self.remote = remote
        self.lastArrival = lastArrival
    }
}
