/// The parameters of topic meshes. `v1.0`, `v1.1` and `v1.2` refer to the versions of the gossipsub specification.
package struct TopicLimits: Hashable, Sendable {
    // MARK: Degrees

    /// The target number of neighbours in a topic's mesh (gossipsub's D; 6 in v1.0).
    ///
    /// Each further neighbour adds a copy of every message and saves little time, because a publisher sends to all its
    /// peers anyway. With 1,000 nodes of 50 peers each, 10 to 150 ms apart, a 9 KB message reaches 95 % of the nodes in
    /// 323 ms with degree 6, 302 ms with 7, 294 ms with 8, 273 ms with 10, and 254 ms with flooding.
    package var degree = 8
    /// The mesh size below which the next heartbeat grafts peers up to `degree` (D_low; in v1.0, the degree minus two).
    package var minDegree = 6
    /// The mesh size above which a heartbeat prunes down to `degree` (D_high; in v1.0, twice the degree). A mesh of
    /// this size accepts grafts only from outbound peers. A lower value means fewer copies, and a higher one fewer
    /// prunes while a network starts.
    package var maxDegree = 12
    /// The minimum number of neighbours that this node has dialed: an attacker can fill the inbound slots, but not
    /// these (v1.1).
    package var outboundDegree = 2
    /// The number of best-scoring neighbours that stay when a mesh is pruned (D_score in v1.1). The others are chosen
    /// at random, so that attackers with good scores can't take over a mesh.
    package var scoredDegree = 4
    /// The minimum number of peers outside the mesh that get announcements at each heartbeat (D_lazy). Announcements
    /// are small, and let messages bypass a mesh that attackers have taken over.
    package var lazyDegree = 6
    /// The minimum fraction of the peers outside the mesh that get announcements at each heartbeat (the gossip factor).
    /// If three quarters of the nodes don't relay, a block reaches 97 % of the others within 4 s with 0.6, but only
    /// 73 % with v1.1's 0.25 (`starling compare attacks`).
    package var lazyShare = 0.6

    // MARK: Pulling peers (see `PullingPeers`)

    /// The maximum number of peers that may already have a message for it to be pushed to pulling peers: the sender and
    /// one more. Raising it by one adds more than 50 % to the bytes sent, and saves only a few milliseconds.
    package var earlyHolders = 2
    /// The round-trip time up to which a peer counts as being in this node's region.
    package var nearRoundTrip = Duration.milliseconds(20)
    /// The relative difference in round-trip time below which two distant peers count as being in the same region.
    package var sameDistance = 0.15
    /// The maximum number of messages per heartbeat for which pulling peers are sent `dontWant`. Any node can trigger
    /// one by sending a message, so this must be far below the peers' `maxDontWantIDs`.
    package var maxNotices = 16
    /// The maximum number of messages per heartbeat that are announced at once to pulling peers. It must be far below
    /// the peers' `maxHaves`. Further messages are pushed to the mesh instead.
    package var maxSpread = 16

    // MARK: Time

    /// The interval at which meshes are repaired (v1.0). One heartbeat replaces lost neighbours.
    package var heartbeat = Duration.seconds(1)
    /// The backoff after a prune, during which neither side grafts the other (v1.1). Without it a full mesh would get
    /// the same graft every second.
    package var pruneBackoff = Duration.seconds(60)
    /// The maximum backoff that a peer may impose.
    package var maxBackoff = Duration.seconds(600)
    /// The tolerance at both ends of a backoff. A graft that arrives this soon after the prune may have crossed it in
    /// transit: it is refused, but is no offence. A graft this close to the end of the backoff is accepted, because the
    /// two sides started their timers at different moments.
    package var graftGrace = Duration.seconds(3)
    /// The delay before an announced message is requested, in case the mesh delivers it: the time for one hop,
    /// including validation.
    package var wantDelay = Duration.milliseconds(150)
    /// The interval between rounds of requests to a message's announcers. A longer one would let peers that announce
    /// but never deliver delay a message more.
    package var wantInterval = Duration.milliseconds(500)
    /// The timeout of a request, after which the announcement is a broken promise: two intervals, enough for the
    /// largest message at 10 Mbit/s.
    package var wantTimeout: Duration { wantInterval + wantInterval }
    /// The number of announcers that get a request in the first round; each later round has four times as many. Each
    /// may send a redundant copy, but only of messages that the mesh failed to deliver, which is rare. With one request
    /// at a time, even a minority of false announcers delays a block by 4 s (`starling compare attacks`).
    package var firstAsked = 2
    /// The maximum number of announcers asked at a time.
    package var maxAsked = 32
    /// Whether a message that had to be requested is announced at once, and not at the next heartbeat.
    package var hurriesPulled = true

    // MARK: Messages

    /// The number of heartbeats for which a message is cached and can be requested. It is more than v1.0's 5, because a
    /// verdict has no effect once its message has left the cache.
    package var cachedBeats: UInt32 = 12
    /// The number of heartbeats for which a message is announced to peers outside the mesh (v1.0).
    package var announcedBeats: UInt32 = 3
    /// The maximum number of stored messages. The oldest are dropped first.
    package var maxCached = 4_096
    /// The maximum size of all stored messages, in bytes.
    package var maxCachedBytes = 32 << 20
    /// The number of ids remembered to detect duplicates. 16,384 in 120 s are 136 messages per second, and take about a
    /// megabyte.
    package var maxSeen = 16_384
    /// How long an id is remembered (v1.0: 120 s).
    package var seenLifetime = Duration.seconds(120)
    /// The minimum size of a message for which a node sends `dontWant` to its mesh neighbours on receipt (v1.2). For a
    /// smaller message, `dontWant` would cost as much as the copies it saves.
    package var dontWantBytes = 1_024

    // MARK: Limits for one peer

    /// The ids that a peer may announce between two heartbeats. v1.1 has 5,000.
    package var maxHaveIDs = 2_048
    /// The announcements that a peer may send between two heartbeats. v1.1 has 10.
    package var maxHaves = 64
    /// The ids that a peer may request between two heartbeats.
    package var maxWantIDs = 1_024
    /// The ids that a peer may refuse with `dontWant` between two heartbeats.
    package var maxDontWantIDs = 1_024
    /// The bytes of requested messages that a peer gets between two heartbeats: 32 Mbit/s. Its further requests are
    /// ignored; a peer that needs more has no working mesh.
    package var maxServedBytes = 4 << 20
    /// The maximum number of announced messages that are requested from one peer at a time.
    package var maxWantedPerPeer = 128
    /// The maximum number of announced messages that are requested at a time.
    package var maxWanted = 1_024
    /// The maximum number of refused messages that haven't arrived yet, in each of two generations.
    package var maxRefusals = 1_024
    /// The burst limit for a peer's prunes with contacts (*referrals*). It allows one for each topic
    /// (`Topic.maxCount`), because all meshes of a starting network are pruned at the same time.
    package var referralBurst = 64.0
    /// The prunes with contacts that a peer may send per second. The backoff allows one per minute and topic.
    package var referralsPerSecond = 2.0

    // MARK: Limits of one message

    /// The maximum number of contacts in a prune. v1.1 has 16.
    package static let maxContacts = 8
    /// The maximum number of ids in one have, want or dontWant.
    package static let maxIDs = 1_024

    // MARK: Scores

    /// The maximum score from first deliveries in a topic, with one point for each. They decay within minutes.
    package var maxFirstDeliveries = 20.0
    /// The maximum score from all topics together, so that good messages can't offset an offence.
    package var maxTopicScore = 40.0
    /// The weight of the squared number of mesh failures above `meshFailureTolerance` (`TopicStanding.meshFailures`).
    /// One failure has no effect. A second one soon after prunes a neighbour without recent first deliveries, and five
    /// prune a neighbour that has them.
    package var meshFailureWeight = -2.0
    /// See `meshFailureWeight`.
    package var meshFailureTolerance = 1.5
    /// The weight of the squared number of invalid messages. Two of them outweigh `maxTopicScore`.
    package var invalidWeight = -20.0
    /// The weight of the squared penalty above `penaltyTolerance`, for broken promises and breaches of the backoff. A
    /// single one decays to the tolerance in about a minute; three outweigh the first deliveries of a topic.
    package var penaltyWeight = -5.0
    /// See `penaltyWeight`.
    package var penaltyTolerance = 0.5
    /// The penalty for exceeding a per-heartbeat limit, which never happens by accident. It outweighs `maxTopicScore`.
    package var floodPenalty = 10.0
    /// The share of each counter that remains after a heartbeat. The half-lives are 69 s, 23 s, 138 s and 69 s.
    package var firstDeliveryDecay = 0.99
    /// See `firstDeliveryDecay`.
    package var meshFailureDecay = 0.97
    /// See `firstDeliveryDecay`.
    package var invalidDecay = 0.995
    /// See `firstDeliveryDecay`.
    package var penaltyDecay = 0.99
    /// Below this score, a peer gets no announcements, and its own are ignored. Below zero it is in no mesh.
    package var gossipScore = -20.0
    /// Below this score, a peer's messages are ignored.
    package var graylistScore = -80.0
    /// From this score on, the contacts in a peer's prunes are used, because the peer has delivered messages.
    package var contactScore = 5.0
    /// The interval in heartbeats at which a mesh with a low median score gets better peers (opportunistic grafting,
    /// v1.1).
    package var opportunisticBeats: UInt32 = 30
    /// The median score below which a mesh gets better peers.
    package var opportunisticScore = 1.0
    /// The number of better peers that are grafted.
    package var opportunisticCount = 2
    /// The number of disconnected nodes whose score is remembered, so that reconnecting doesn't clear it.
    package var maxRetained = 1_024
    /// How long the score of a disconnected node is remembered.
    package var retainedLifetime = Duration.seconds(600)

    package init() {}

    /// Returns the limits with the waits for peers multiplied by `NodeConfiguration.timeoutScale`.
    package func scaled(by factor: Int) -> TopicLimits {
        var limits: TopicLimits = self
        for wait in [\Self.graftGrace, \.wantDelay, \.wantInterval, \.seenLifetime] {
            limits[keyPath: wait] *= factor
        }
        limits.cachedBeats *= UInt32(factor)
        return limits
    }
}
