import StarlingSansIO

/// The deadlines of one connection.
struct ConnectionTimers: Sendable {
    /// The deadline of the current phase: the end of the key exchange, the peer's Hello, or the peer's next frame.
    private var read: Instant
    /// When this node's next ping is due; nil before the connection is ready.
    private var ping: Instant?
    /// When the peer must have read the waiting output; nil if there is none.
    private var write: Instant?
    /// When the socket is closed after the end of the connection, even if output remains.
    private(set) var flush = Instant.distantFuture

    /// Whether the peer is reading, but so slowly that further output is queued.
    private var isOutputSlow: Bool = false
    private let limits: ConnectionLimits

    init(_ limits: ConnectionLimits, now: Instant) {
        self.limits = limits
        read = now + limits.handshake
    }

    mutating func helloBegan(_ now: Instant) { read = now + limits.hello }

    mutating func readyBegan(_ now: Instant) {
        read = now + limits.idle
        ping = now + limits.pingInterval
    }

    mutating func frameReceived(_ now: Instant) { read = now + limits.idle }

    /// Makes a ping due now, and shortens the read deadline to at most `limits.answer`.
    mutating func demandAnswer(_ now: Instant) {
        guard ping != nil else { return }
        ping = now
        read = min(read, now + limits.answer)
    }

    mutating func flushBegan(_ now: Instant) { flush = now + limits.flush }

    mutating func outputBegan(_ now: Instant) { if write == nil { write = now + limits.write } }

    mutating func outputTaken() {
        write = nil
        isOutputSlow = false
    }

    /// Restarts the read and write timeouts while output is queued. The read timeout restarts too, because the peer
    /// can't answer a ping that is still queued, and this node may have stopped reading from it.
    mutating func outputProgressed(_ now: Instant) {
        guard write != nil, ping != nil else { return }
        write = now + limits.write
        read = now + limits.idle
        isOutputSlow = true
    }

    /// Returns the earliest deadline. The read deadline doesn't apply while this node isn't reading.
    func next(isReading: Bool) -> Instant {
        min(isReading ? read : .distantFuture, ping ?? .distantFuture, write ?? .distantFuture)
    }

    /// Returns whether to send a ping now. If one is due, the next is scheduled, even if this one is skipped.
    mutating func takePing(_ now: Instant) -> Bool {
        guard let ping, ping <= now else { return false }
        self.ping = now + limits.pingInterval
        // Skip the ping: pings would pile up behind a long transfer, and arrive as a flood.
        return !isOutputSlow
    }

    /// Returns the timeout that has expired; nil if none has.
    func timedOut(_ now: Instant, phase: PeerConnection.Phase, isReading: Bool) -> CloseCause.Phase? {
        if let write, write <= now { return .write }
        guard isReading, read <= now else { return nil }
        switch phase {
        case .handshake: return .handshake
        case .hello: return .hello
        case .ready: return .idle
        case .ended: return nil
        }
    }
}
