/// The limits of a peer book. The defaults are go-ethereum's where it has the limit.
package struct PeerLimits: Hashable, Sendable {
    // MARK: Slots

    /// Maximum number of peers. Trusted ones come on top.
    package var maxPeers = 50

    /// One in `dialRatio` peers is one that this node dials; the other slots are for inbound peers. 0 to dial nobody.
    package var dialRatio = 3

    /// Whether inbound peers must leave the dialed slots free.
    package var reservesDialedSlots: Bool = true

    /// Minimum number of dialed slots, up to half of all slots; 0 for go-ethereum's rule. With three or four dialed
    /// peers, one of many nodes has hostile ones only.
    package var minDialed = 0

    /// Maximum number of peers and pending connections in one `Subnet`. go-ethereum limits its table in this way, but
    /// not its peers: there, an attacker with one subnet can take all slots.
    package var maxPeersPerSubnet = 10

    /// Maximum number of dialed peers in one `Subnet`, static ones excepted. Dialed slots are the ones that an attacker
    /// can't take by dialing. Without this limit, two subnets with many identities could fill them when a node starts.
    /// go-ethereum's table has the same limit in each bucket.
    package var maxDialedPerSubnet = 2

    /// The number of slots for browser tabs, which count towards none of the limits above.
    package var maxBrowsers: Int = 0

    /// The maximum number of tabs in one `Subnet` outside local networks, pending ones included.
    package var maxBrowsersPerSubnet: Int { max(4, maxBrowsers / 10) }

    // MARK: Pending inbound connections

    /// Maximum number of accepted connections whose handshake isn't done. Beyond it, the oldest one of the most crowded
    /// network group gives way. In go-ethereum newcomers wait, and 50 idle connections keep everybody out.
    package var maxPendingInbound = 50

    /// Maximum number of accepted connections with Hellos whose session isn't open, for instance because the peer
    /// hasn't sent its Status. Beyond it, they give way in the same manner.
    package var maxPendingSessions = 50

    /// Maximum number of either from one address.
    package var maxPendingInboundPerAddress = 38

    /// How long a pending connection is safe from a newcomer of its own network group.
    package var handshakeGrace = Duration.milliseconds(500)

    /// Minimum time between two connections from a host, local networks excepted.
    package var inboundThrottle = Duration.seconds(30)

    /// If both nodes have dialed and the older connection has been open for less than this, the ids decide which one
    /// stays. Later, the newer one is refused.
    package var duplicateGrace = Duration.seconds(5)

    /// Whether a node that connects again takes the place of its old session, outside of local networks. Otherwise it is refused
    /// until that one is found to be dead, and can't try again for `inboundThrottle`.
    package var followsMovedPeers = false

    /// Minimum proof of work of a node's id (`NodeID.work`), in leading zero bits of its hash. All nodes of a private
    /// network must use the same value; 0 on public ones.
    package var minNodeIDWork = 0

    // MARK: Dials

    /// Maximum number of outbound connections at the start. It rises by one per second (`DialRamp`).
    package var initialDialed: Int = .max

    /// Maximum number of dials under way.
    package var maxActiveDials = 50

    /// Delay before a peer is dialed again that has delivered blocks and whose connection was lost.
    package var restartDelay = Duration.seconds(5)

    /// Delay before a dial is repeated that this machine couldn't make.
    package var postponement = Duration.seconds(10)

    // MARK: What is remembered

    /// Maximum number of candidates.
    package var maxCandidates = 2048

    /// Maximum number of candidates that one peer has named and that are only hearsay. All hearsay together has a
    /// quarter of the candidates.
    package var maxHearsayPerPeer = 64

    /// Maximum number of nodes whose failures are remembered.
    package var maxDialBackoffs = 8192

    /// Maximum number of nodes whose offences are remembered.
    package var maxStandings = 4096

    /// Maximum number of subnets whose offences are remembered.
    package var maxSubnetScores = 2048

    /// Maximum number of good contacts that are kept over a restart.
    package var maxKnownContacts = 512

    // MARK: Rotation (see `Rotation`)

    /// If false, every node keeps its slot, as static ones do.
    package var rotatesPeers: Bool = true

    /// Time between two rotations at random, drawn from this range (go-ethereum eth/dropper.go).
    package var rotationInterval = Duration.seconds(180)...Duration.seconds(420)

    /// Minimum age of a peer that is rotated out at random (go-ethereum eth/dropper.go).
    package var rotationAge = Duration.seconds(600)

    /// Age at which a peer without a contribution is idle. Contributions of earlier sessions count until then.
    ///
    /// Otherwise an attacker could take all slots by just being there: over four fifths of the public nodes have no
    /// free slot (Wang et al. 2026, arXiv 2601.16560).
    package var idleAge = Duration.seconds(30)

    /// The same while no peer contributes anything: all peers may be hostile.
    package var quietIdleAge = Duration.seconds(10)

    /// Time between two checks for idle dialed peers.
    package var idlerInterval = Duration.seconds(15)

    /// The same while no peer contributes anything, or the chain is held up.
    package var quietIdlerInterval = Duration.seconds(5)

    /// How many idle peers may be replaced while no peer contributes anything: at once, as a share of all slots, and
    /// then per second; separately for inbound and dialed peers. If nothing happens in the network, everybody is idle,
    /// and slots would go round in circles.
    package var idlerShare = 0.25
    package var idlersPerSecond = 1.0 / 180

    /// How many idle inbound peers may be replaced per second while some peer contributes; at once as many as there are
    /// slots. An attacker has one newcomer for each of his subnets in `idledLifetime`. With a hundred subnets, there
    /// are still tokens for others.
    package var activeIdlersPerSecond = 0.2

    /// Maximum number of subnets of replaced idle peers that are remembered, and for how long.
    package var maxIdledSubnets = 1024
    package var idledLifetime = Duration.seconds(600)

    /// How long a guest keeps its slot: enough to fetch some blocks.
    package var guestAge = Duration.seconds(2)

    /// How long a trial lasts.
    package var trialAge = Duration.seconds(5)

    package init() {}

    /// The default limits with another number of peers.
    package init(maxPeers: Int) { self.maxPeers = max(0, maxPeers) }
}

extension PeerLimits {
    /// After this many failed dials in a row, a node that has delivered blocks is no longer preferred, and can be replaced.
    static let maxDialFailures: Int = 8
    /// The number of peers to dial first after a restart, in all and in one network group.
    static let (maxAnchors, maxAnchorsPerGroup): (Int, Int) = (8, 2)

    /// Multiplies the times that a peer has to complete a handshake or to contribute by `NodeConfiguration.timeoutScale`.
    package mutating func scaleTimeouts(by factor: Int) {
        for time in [\Self.handshakeGrace, \.duplicateGrace, \.idleAge, \.quietIdleAge, \.guestAge, \.trialAge] {
            self[keyPath: time] *= factor
        }
    }

    /// Number of dialed slots, static peers included; at least one unless this node dials nobody.
    package var maxDialed: Int {
        dialRatio > 0 && maxPeers > 0 ? max(1, maxPeers / dialRatio, min(minDialed, maxPeers / 2)) : 0
    }

    /// Number of dialed slots of a node that others can't dial. The rest is for nodes that peers introduce.
    package var maxDialedIfUnreachable: Int { maxDialed > 0 ? max(maxDialed, maxPeers - maxPeers / 4) : 0 }

    /// Whether a node that this one has dialed by itself gives its slot to a static or inbound peer, which may need this very node.
    var discoveredPeersYield: Bool { !rotatesPeers && !reservesDialedSlots }

    /// The number of peers at which candidates are no longer dialed. With a spare slot, a peer that has yielded displaces nobody in turn.
    var maxPeersForDialing: Int { discoveredPeersYield && maxPeers > 3 ? maxPeers - 1 : maxPeers }

    /// Number of inbound slots.
    package var maxInbound: Int { reservesDialedSlots ? maxPeers - maxDialed : maxPeers }

    /// Maximum number of dialed peers in one `NetworkGroup` that aren't static and have never delivered a block.
    /// Otherwise a few subnets in each of a few groups could fill the dialed slots when a node starts.
    package var maxUntestedDialedPerGroup: Int { max(2, maxDialed / 4) }

    /// Number of dialed slots for which nodes that have delivered blocks are preferred. The others are open to all
    /// candidates, so that nobody keeps all slots by what he once did.
    package var maxPreferredDialed: Int { (maxDialed + 1) / 2 }

    /// Number of dialed slots, the newest, that serve as trials.
    package var maxTrials: Int { maxDialed * 3 / 8 }

    /// Number of inbound slots, the newest, whose holders are guests if they have contributed nothing.
    package var maxGuests: Int { maxInbound / 4 }
}
