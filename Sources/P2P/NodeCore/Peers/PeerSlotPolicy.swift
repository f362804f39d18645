/// How a node shares its `maxPeers` slots among other nodes.
public struct PeerSlotPolicy: Hashable, Sendable {
    /// The minimum time between two connections from one public IP address, at most an hour.
    public var inboundThrottle: Duration
    /// The maximum number of connections with one public subnet, at least 1.
    public var maxPeersPerSubnet: Int
    /// Whether about a third of the slots is kept for nodes that this node dials.
    public var reservesOutboundSlots: Bool
    /// Whether peers lose their slots to other nodes over time, above all if they are idle.
    public var rotatesPeers: Bool

    /// Resists an attacker who tries to take every slot. It suits an open network in which any peer is as good as another.
    public static let publicNetwork = Self(
        inboundThrottle: .seconds(30), maxPeersPerSubnet: 10, reservesOutboundSlots: true, rotatesPeers: true)

    /// Gives out slots in order of arrival, and lets peers keep them. It suits clients that need this particular node.
    public static let application = Self(
        inboundThrottle: .zero, maxPeersPerSubnet: .max, reservesOutboundSlots: false, rotatesPeers: false)
}
