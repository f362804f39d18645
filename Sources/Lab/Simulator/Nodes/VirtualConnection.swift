import DequeModule
import StarlingDevP2P
import StarlingSansIO
import StarlingVirtualNetwork

/// One end of a virtual TCP connection. It is a class because a dictionary can't hold the noncopyable `PeerConnection`
/// directly.
final class VirtualConnection {
    var machine: PeerConnection
    let remote: Remote
    /// The arrival time of the last bytes sent, which later ones can't overtake. Only `Simulation.perform` may use it.
    /// In a parallel run, sends are buffered while a `Lane` runs the node on its thread, so the value is stale there.
    var lastArrival: Instant
    var window = CongestionWindow()
    /// The deadline that is already scheduled.
    var scheduled: Instant?
    /// Whether writing is suspended until the upload queue has capacity.
    var isWaiting = false
    /// Whether the node has paused reading from it.
    var isPaused = false
    /// The number of bytes sent while a partition blocks the peer's acknowledgements.
    var unacknowledged = 0
    /// The number of received bytes that are still in the node's download queue.
    var queuedBytes: Int = 0
    /// The received bytes that wait for room in that queue.
    var heldSegments: Deque<[UInt8]> = []
    /// Whether the peer's FIN has arrived. It is handled once `queuedBytes` is 0.
    var isRemoteClosed: Bool = false

    init(_ machine: consuming PeerConnection, remote: Remote, lastArrival: Instant) {
        self.machine = machine
        self.remote = remote
        self.lastArrival = lastArrival
    }

    /// Removes and returns the next held segment, unless `window` bytes are queued.
    func nextSegment(window: Double) -> [UInt8]? { Double(queuedBytes) < window ? heldSegments.popFirst() : nil }
}
