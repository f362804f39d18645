/// The parameters of topic meshes, with their reasons. `v1.0`, `v1.1` and `v1.2` are the versions of gossipsub
///.
public struct TopicLimits: Hashable, Sendable {
    // MARK: Degrees

    /// The number of neighbours that a node grafts in a topic's mesh. v1.0 has 6. Each further neighbour adds a copy of
    /// every message and saves little time, because the first hop goes to all peers of the publisher. With a thousand
    /// nodes of 50 peers, 10 to 150 ms apart, 95 % have a message of 9 KB after 323 ms with degree 6, 302 with 7, 294
    /// with 8, 273 with 10, and 254 with flooding.
    public var degree = 8
    /// Below this, the next heartbeat grafts peers up to `degree`. v1.0 has two below the degree.
    public var minDegree = 6
    /// Above this, the heartbeat cuts the mesh back, and only a dialed node's graft is accepted. v1.0 has twice the
    /// degree. A lower value means fewer copies, a higher one fewer prunes while a network starts.
    public var maxDegree = 12
    /// The minimum number of neighbours that this node has dialed: an attacker can fill the inbound slots, but not
    /// these (v1.1).
    public var outboundDegree = 2
    /// When a mesh is cut back, this many of the best neighbours stay. The others are chosen at random, so that a good
    /// score alone can't buy a mesh (v1.1).
    public var scoredDegree = 4
    /// The minimum number of peers outside the mesh that get announcements at each heartbeat. They heal a mesh that
    /// attackers have taken over. Ids are small.
    public var lazyDegree = 6
    /// The minimum share of the peers outside the mesh that get announcements at each heartbeat. If three of four nodes
    /// don't relay, 97 % of the others have a block within 4 s with 0.6, and 73 % with v1.1's 0.25 (`starling compare attacks`).
    public var lazyShare = 0.6

    // MARK: Peers that pull

    /// A node pushes a message to the peers that pull if at most this many of its peers have it: the sender and one
    /// more. Each further one costs more than half as many bytes again, and saves a few milliseconds.
    package var earlyHolders = 2
    /// Up to this round trip, a peer is in the same part of the world.
    package var nearRoundTrip = Duration.milliseconds(20)
    /// Far peers whose round trips differ by less than this share are taken to be near each other.
    package var sameDistance = 0.15
    /// The messages between two heartbeats whose arrival is told to the peers that pull. Anybody can cause an arrival,
    /// so this must be far below the peers' `maxDontWantIDs`.
    package var maxNotices = 16
    /// The messages between two heartbeats that are announced to them at once; it must be far below their `maxHaves`.
    /// Further messages go to the mesh.
    package var maxSpread = 16

    // MARK: Time

    /// The interval at which meshes are repaired (v1.0). One heartbeat replaces lost neighbours.
    public var heartbeat = Duration.seconds(1)
    /// The backoff after a prune, during which neither side grafts the other (v1.1). Without it a full mesh would get
    /// the same graft every second.
    public var pruneBackoff = Duration.seconds(60)
    /// The backoff after a node has left a topic (v1.1).
    public var leaveBackoff = Duration.seconds(10)
    /// The maximum backoff that a peer may impose.
    public var maxBackoff = Duration.seconds(600)
    /// A graft that arrives this soon after the prune may have crossed it: it is refused, but is no offence. A graft
    /// this soon before the end of the backoff is accepted, because the other side's clock started at another moment.
    public var graftGrace = Duration.seconds(3)
    /// How long an announced message may still arrive without a request: one hop with its validation.
    public var wantDelay = Duration.milliseconds(150)
    /// The interval after which further announcers are asked. A longer one would give peers that announce and never
    /// deliver more time.
    public var wantInterval = Duration.milliseconds(500)
    /// The timeout of a request, after which the announcement is a broken promise: two intervals, enough for the
    /// largest message at 10 Mbit/s.
    public var wantTimeout: Duration { wantInterval + wantInterval }
    /// The number of announcers that are asked first; each later round asks four times as many. Each of them may send a
    /// redundant copy, but only of messages that the mesh didn't deliver, which is rare. With one at a time, fewer
    /// false announcers than honest nodes hold a block back for 4 s (`starling compare attacks`).
    public var firstAsked = 2
    /// The maximum number of announcers asked at a time.
    public var maxAsked = 32
    /// Whether a message that had to be requested is announced at once, and not at the next heartbeat.
    package var hurriesPulled = true

    // MARK: Messages

    /// The number of heartbeats for which a message can be requested. v1.0 has 5. It is longer here, because a
    /// validation that takes longer than this has no effect.
    public var cachedBeats: UInt32 = 12
    /// The number of heartbeats for which a message is announced to peers outside the mesh (v1.0).
    public var announcedBeats: UInt32 = 3
    /// The maximum number of stored messages. The oldest are dropped first.
    public var maxCached = 4_096
    /// The maximum size of all stored messages, in bytes.
    public var maxCachedBytes = 32 << 20
    /// The number of ids remembered to detect duplicates. 16,384 in 120 s are 136 messages per second, and take about a
    /// megabyte.
    public var maxSeen = 16_384
    /// How long an id is remembered (v1.0: 120 s).
    public var seenLifetime = Duration.seconds(120)
    /// The maximum size of a message, in bytes.
    public var maxMessageBytes = 1 << 20
    /// From this size on, a node tells its mesh neighbours with `dontWant` as soon as it has a message (v1.2). Below
    /// it, that would cost as much as the copies it saves.
    public var dontWantBytes = 1_024

    // MARK: Limits for one peer

    /// The ids that a peer may announce between two heartbeats. v1.1 has 5,000.
    public var maxHaveIDs = 2_048
    /// The announcements that a peer may send between two heartbeats. v1.1 has 10.
    public var maxHaves = 64
    /// The ids that a peer may request between two heartbeats.
    public var maxWantIDs = 1_024
    /// The ids that a peer may refuse with `dontWant` between two heartbeats.
    public var maxDontWantIDs = 1_024
    /// The bytes of requested messages that a peer gets between two heartbeats: 32 Mbit/s. Its further requests are
    /// ignored; a peer that needs more has no working mesh.
    public var maxServedBytes = 4 << 20
    /// The maximum number of announced messages that are requested from one peer at a time.
    public var maxWantedPerPeer = 128
    /// The maximum number of announced messages that are requested at a time.
    public var maxWanted = 1_024
    /// The maximum number of refused messages that haven't arrived yet, in each of two generations.
    public var maxRefusals = 1_024
    /// The bytes of messages that a peer may publish at once. Each message counts 256 bytes more than its size.
    public var publishBurst = 16.0 * 1_048_576
    /// The bytes of messages that a peer may publish per second.
    public var publishPerSecond = 4.0 * 1_048_576
    /// The prunes with contacts that a peer may send at once: one for each topic (`Topic.maxCount`), because the meshes
    /// of a starting network are cut back together.
    public var referralBurst = 64.0
    /// The prunes with contacts that a peer may send per second. The backoff allows one per minute and topic.
    public var referralsPerSecond = 2.0

    // MARK: Limits of one message

    /// The maximum number of contacts in a prune. v1.1 has 16.
    public static let maxContacts = 8
    /// The maximum number of ids in one have, want or dontWant.
    public static let maxIDs = 1_024

    // MARK: Scores

    /// The maximum score from first deliveries in a topic, with one point for each. They decay within minutes.
    public var maxFirstDeliveries = 20.0
    /// The maximum score from all topics together, so that good messages can't offset an offence.
    public var maxTopicScore = 40.0
    /// The weight of the squared failures above `meshFailureTolerance`. A single message that the mesh failed to
    /// deliver has no effect. A second one soon after removes a neighbour that has delivered nothing lately, and five
    /// remove one that has.
    public var meshFailureWeight = -2.0
    /// See `meshFailureWeight`.
    public var meshFailureTolerance = 1.5
    /// The weight of the squared number of invalid messages: two outweigh everything.
    public var invalidWeight = -20.0
    /// The weight of the squared penalty above `penaltyTolerance`, for broken promises and breaches of the backoff. The
    /// first one is forgotten after a minute; three outweigh the first deliveries of a topic.
    public var penaltyWeight = -5.0
    /// See `penaltyWeight`.
    public var penaltyTolerance = 0.5
    /// The penalty for floods, which are never accidents: it outweighs everything.
    public var floodPenalty = 10.0
    /// The share of each counter that remains after a heartbeat. The half-lives are 69 s, 23 s, 138 s and 69 s.
    public var firstDeliveryDecay = 0.99
    /// See `firstDeliveryDecay`.
    public var meshFailureDecay = 0.97
    /// See `firstDeliveryDecay`.
    public var invalidDecay = 0.995
    /// See `firstDeliveryDecay`.
    public var penaltyDecay = 0.99
    /// Below this score, a peer gets no announcements, and its own are ignored. Below zero it is in no mesh.
    public var gossipScore = -20.0
    /// Below this score, a peer's messages are ignored.
    public var graylistScore = -80.0
    /// From this score on, the contacts in a peer's prunes are used, because the peer has delivered messages.
    public var contactScore = 5.0
    /// The interval in heartbeats at which a mesh with a low median score gets better peers (opportunistic grafting,
    /// v1.1).
    public var opportunisticBeats: UInt32 = 30
    /// The median score below which a mesh gets better peers.
    public var opportunisticScore = 1.0
    /// The number of better peers that are grafted.
    public var opportunisticCount = 2
    /// The number of disconnected nodes whose score is remembered, so that reconnecting doesn't clear it.
    public var maxRetained = 1_024
    /// How long the score of a disconnected node is remembered.
    public var retainedLifetime = Duration.seconds(600)

    public init() {}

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
