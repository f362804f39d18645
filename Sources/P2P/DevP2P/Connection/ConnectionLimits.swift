/// Timeouts and size limits of one connection. The defaults are go-ethereum's unless a reason is given.
package struct ConnectionLimits: Sendable {
    /// The timeout for opening a TCP connection.
    package var connect: Duration = .seconds(15)
    /// The timeout of the whole key exchange.
    package var handshake = Duration.seconds(5)
    /// The timeout from the key exchange to the peer's Hello. go-ethereum allows 30 s, but until then a stranger holds
    /// a slot, and an honest peer sends Hello at once.
    package var hello = Duration.seconds(10)
    /// The maximum time without a frame from the peer, unless one is arriving at 1 KiB/s or more.
    package var idle = Duration.seconds(30)
    /// The interval between this node's pings.
    package var pingInterval = Duration.seconds(15)
    /// The timeout for any frame from the peer during a liveness check (`PeerConnection.demandAnswer`).
    package var answer = Duration.seconds(3)
    /// The time in which the peer must read some of the waiting output.
    package var write = Duration.seconds(20)
    /// The timeout for flushing output when the connection closes. go-ethereum uses 1 s, the specification 2 s.
    package var flush = Duration.seconds(2)
    /// The number of pings that may arrive at once. go-ethereum's conformance suite sends ten within a second.
    package var pingBurst = 16.0
    /// The rate at which the allowance for pings is refilled.
    package var pingsPerSecond = 1.0
    /// The maximum payload bytes buffered for the node across all capabilities, so that a peer can't fill many
    /// capabilities' buffers at once. Above it, the connection stops reading. A single message may be larger; it is
    /// then the only one buffered.
    package var maxBufferedBytes = 4 << 20
    /// The output in bytes above which the connection stops reading: a peer must read its responses before it sends
    /// more requests.
    package var pausingOutputBytes = 4 << 20
    /// The output in bytes above which the connection is closed. It has room for the largest message on top of
    /// `pausingOutputBytes`.
    package var maxOutputBytes = 24 << 20

    /// The output in bytes at which a connection is *congested*: responses and senders with flow control wait.
    package static let congestedBytes: Int = 1 << 20
    /// The output in bytes below which it no longer is.
    package static let writableBytes: Int = 512 << 10

    /// Creates the default limits, the same as `standard`.
    package init() {}

    /// Extends the handshake timeouts, because a round trip through Tor may take seconds.
    package mutating func allowForProxy() { (handshake, hello) = (.seconds(20), .seconds(20)) }

    /// Returns the limits with the timeouts that wait for the peer multiplied by `NodeConfiguration.timeoutScale`.
    package func scaled(by factor: Int) -> ConnectionLimits {
        var limits: ConnectionLimits = self
        for timeout in [\Self.connect, \.handshake, \.hello, \.idle, \.answer, \.write] {
            limits[keyPath: timeout] *= factor
        }
        return limits
    }

    /// The defaults.
    package static let standard = ConnectionLimits()
}
