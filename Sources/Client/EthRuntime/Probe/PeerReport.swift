public import StarlingDevP2P
public import StarlingEthWire
public import StarlingPrimitives

/// What a node announces to a peer that dials it.
public struct PeerReport: Sendable {
    /// The endpoint that was dialed.
    public let endpoint: Endpoint
    /// The node's identity.
    public let publicKey: PublicKey
    /// The node's Hello: client id, version of the base protocol, capabilities.
    public let hello: PeerHello
    /// The node's Status: network id, genesis, fork id and head. Nil if it shares no version of `eth` with the probe,
    /// or ended the connection first.
    public var status: EthStatus?
    /// Why the connection ended before the Status; nil otherwise.
    public var ended: CloseCause?
    /// The duration of each step.
    public var latencies: Latencies

    /// The duration of each step, from the end of the previous one.
    public struct Latencies: Sendable, Hashable {
        /// The TCP handshake: one round trip.
        public var connect = Duration.zero
        /// The RLPx handshake: one round trip and some curve operations on each side.
        public var handshake = Duration.zero
        /// The wait for the peer's Hello.
        public var hello = Duration.zero
        /// The wait for the peer's Status; nil if none arrived.
        public var status: Duration?

        /// All durations zero.
        public init() {}
    }
}
