/// The parameters of gossipsub v1.1 with their defaults (libp2p/specs, pubsub/gossipsub, v1.0 and v1.1;
/// go-libp2p-pubsub where the specification names none).
struct GossipSubParameters: Sendable {
    var degree = 6
    var minDegree = 4
    var maxDegree = 12
    /// The minimum number of dialed peers in the mesh.
    var outboundDegree = 2
    var lazyDegree = 6
    var gossipFactor = 0.25
    var heartbeat = Duration.seconds(1)
    var historyLength = 5
    var historyGossip = 3
    var pruneBackoff = Duration.seconds(60)
    /// The extra time to wait after a backoff, for differences between clocks.
    var backoffSlack = Duration.seconds(1)
    /// Whether own messages go to all peers.
    var floodPublish = true
    /// How often a message is sent again to a peer that requests it.
    var retransmissions = 3
    /// The maximum numbers of IHAVE messages, and of message IDs in them, accepted from a peer between two heartbeats.
    var maxHaveMessages = 10
    var maxHaveLength = 5_000
}
