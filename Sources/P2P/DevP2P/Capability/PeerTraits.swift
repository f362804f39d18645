/// Facts about a peer, from the node's own configuration and from opening the connection.
package struct PeerTraits: Sendable {
    /// Whether the peer was a static or trusted node when it connected.
    package var isConfigured: Bool = false
    /// Whether the peer is one of `NodeConfiguration.privatePeers`, which other nodes must not learn of.
    package var isPrivate: Bool = false
    /// Whether this node initiated the connection: by dialing, by hole punching or through a relay.
    package var isInitiator: Bool = false
    /// The round trip, estimated from the duration of the handshakes. A peer can inflate it.
    package var roundTrip: Duration = .zero
    /// `NodeConfiguration.timeoutScale`.
    package var timeoutScale: Int = 1
    /// How long a simultaneous connection to the same node may still replace this one; zero if there is none.
    package var contestedFor: Duration = .zero
    /// The capabilities in the peer's Hello, including those that this node doesn't share.
    package var offered: [CapabilityName] = []

    package init() {}
}

extension Peer {
    /// The part of a measured round trip that extends timeouts. The default timeouts already allow for the lower bound,
    /// and the upper bound limits what a peer gains by delaying its handshake.
    private static let measuredRoundTrips: ClosedRange<Duration> = .milliseconds(500) ... .seconds(4)

    /// Adapts a request timeout to a slow link: multiplies it by `NodeConfiguration.timeoutScale`, and adds four times
    /// the part of the measured round trip that exceeds 0.5 s, for TCP's slow start.
    ///
    /// A peer can gain up to 14 s by delaying its handshake, so don't make other work wait for this timeout.
    public func timeout(_ base: Duration) -> Duration { scaled(base) + latencyAllowance }

    /// The part of `timeout` that comes from the measured round trip.
    package var latencyAllowance: Duration {
        let range: ClosedRange<Duration> = Self.measuredRoundTrips
        return max(.zero, min(traits.roundTrip, range.upperBound) - range.lowerBound) * 4
    }

    /// Multiplies a duration by `NodeConfiguration.timeoutScale`, which the peer can't influence.
    package func scaled(_ base: Duration) -> Duration { base * traits.timeoutScale }
}
