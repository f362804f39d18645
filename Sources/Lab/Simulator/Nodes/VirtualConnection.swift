import DequeModule
import StarlingDevP2P
import StarlingNodeCore
import StarlingSansIO
import StarlingVirtualNetwork

/// One end of a virtual TCP connection. It is a class because a dictionary can't hold the noncopyable `PeerConnection`
/// directly.
final class VirtualConnection {
    /// The bandwidth below which a batch of messages is split into several writes: 20 Mbit/s, in bytes per second. On
    /// faster links a batch is one write, which saves events.
    static let slowBandwidth: Double = 2_500_000
    /// The transmission time of one write on a slow link. A write is extended to the end of its last message.
    static let writeSeconds: Double = 0.005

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

    /// The size of the node's messages that a behaviour has dropped, minus that of the ones which it has added.
    private var replacedBytes: Int = 0

    init(_ machine: consuming PeerConnection, remote: Remote, lastArrival: Instant) {
        self.machine = machine
        self.remote = remote
        self.lastArrival = lastArrival
    }

    /// Removes and returns the next held segment, unless `window` bytes are queued.
    func nextSegment(window: Double) -> [UInt8]? { Double(queuedBytes) < window ? heldSegments.popFirst() : nil }

    /// Records that a behaviour sends other messages than the node has counted.
    func replace(_ counted: [OutboundMessage], by sent: [OutboundMessage]) {
        replacedBytes += counted.reduce(0) { $0 + $1.frameBytes } - sent.reduce(0) { $0 + $1.frameBytes }
    }

    /// The input that tells the node how many of its own bytes have left; nil if there is no news.
    func takeWritten(_ id: ConnectionID) -> NodeInput? {
        let bytes = machine.takeWrittenBytes() + exchange(&replacedBytes, with: 0)
        return bytes == 0 ? nil : .written(id, bytes: bytes)
    }

    /// Takes the next batch, in parts of at most a quarter of a second, so that the receiver sees its progress.
    func takeSegments(at bytesPerSecond: Double, now: Instant) -> [[UInt8]] {
        let bytes = machine.takeBytes()
        machine.outputProgressed(now: now)
        guard Double(bytes.count) > bytesPerSecond / 4 else { return [bytes] }
        let size = max(1_024, Int(bytesPerSecond / 4))
        return stride(from: 0, to: bytes.count, by: size).map { Array(bytes[$0...].prefix(size)) }
    }
}
