import SansIO

/// The deadlines of one connection.
struct ConnectionTimers: Sendable {
    /// The deadline of the current phase: the end of the key exchange, the peer's Hello, or the peer's next frame.
    private var read: Instant
    /// When this node's next ping is due; nil before the connection is ready.
    private var ping: Instant?
    /// When the peer must have read the waiting output; nil if there is none.
    private var write: Instant?
    /// When the socket is closed after the end of the connection, even if output remains.
    var flush = Instant.distantFuture

    /// Whether output waits behind earlier bytes, which the peer is reading.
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

    /// Makes a ping due, after which the peer has little time for any frame.
    mutating func demandAnswer(_ now: Instant) {
        guard ping != nil else { return }
        ping = now
        read = min(read, now + limits.answer)
    }

    mutating func outputBegan(_ now: Instant) { if write == nil { write = now + limits.write } }

    mutating func outputTaken() {
        write = nil
        isOutputSlow = false
    }

    /// Restarts the timeouts while output waits. The peer can't answer a ping that it hasn't got, and may not be read meanwhile.
    mutating func outputProgressed(_ now: Instant) {
        guard write != nil, ping != nil else { return }
        write = now + limits.write
        read = now + limits.idle
        isOutputSlow = true
    }

    /// The earliest deadline. While this node doesn't read, it can't blame the peer for silence.
    func next(isReading: Bool) -> Instant {
        min(isReading ? read : .distantFuture, ping ?? .distantFuture, write ?? .distantFuture)
    }

    /// Whether a ping is due. If so, the next one is scheduled.
    mutating func takePing(_ now: Instant) -> Bool {
        guard let ping, ping <= now else { return false }
        self.ping = now + limits.pingInterval
        // Pings would pile up behind a long transfer, and arrive as a flood.
        return !isOutputSlow
    }

    /// What has timed out; nil for nothing.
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
