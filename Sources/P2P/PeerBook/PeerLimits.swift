/// The limits of a peer book. The defaults are go-ethereum's where it has the limit.
package struct PeerLimits: Hashable, Sendable {
    // MARK: Slots

    /// Maximum number of peers. Trusted ones may exceed it.
    package var maxPeers = 50

    /// One in `dialRatio` peers is one that this node dials; the other slots are for inbound peers. 0 to dial nobody.
    package var dialRatio = 3

    /// Whether inbound peers must leave the dialed slots free.
    package var reservesDialedSlots: Bool = true

    /// Minimum number of dialed slots, up to half of all slots; 0 for go-ethereum's rule. With only three or four
    /// outbound peers, some node in a large network ends up with hostile ones only.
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

    /// Maximum number of inbound connections whose handshake isn't done. Beyond it, the oldest one of the most
    /// represented network group is evicted. In go-ethereum new connections wait, so 50 idle ones lock everyone out.
    package var maxPendingInbound = 50

    /// Maximum number of inbound connections that have exchanged Hellos but whose session isn't open, for example
    /// because the peer hasn't sent its Status. Beyond it, they are evicted in the same way.
    package var maxPendingSessions = 50

    /// Maximum number of pending connections in each of these stages from one address.
    package var maxPendingInboundPerAddress = 38

    /// How long a pending connection can't be evicted by a new one from its own network group.
    package var handshakeGrace = Duration.milliseconds(500)

    /// Minimum time between two connections from a host, local networks excepted.
    package var inboundThrottle = Duration.seconds(30)

    /// If two nodes dial each other and the older connection has been open for less than this, the node IDs decide
    /// which one is kept. After that, the newer one is refused.
    package var duplicateGrace = Duration.seconds(5)

    /// Whether a reconnecting node replaces its old session, outside local networks. Otherwise it is refused until the
    /// old session is found to be dead, and can't retry for `inboundThrottle`.
    package var followsMovedPeers = false

    /// Whether other nodes can discover this one. Otherwise each inbound peer has chosen this specific node.
    package var isDiscoverable: Bool = false

    /// Minimum proof of work of a node's id (`NodeID.work`), in leading zero bits of its hash. All nodes of a private
    /// network must use the same value; 0 on public ones.
    package var minNodeIDWork = 0

    // MARK: Dials

    /// Maximum number of outbound connections at the start. It rises by one per second (`DialRamp`).
    package var initialDialed: Int = .max

    /// Maximum number of pending dials.
    package var maxActiveDials = 50

    /// The delay before each of the `quickRedials` of a node that has delivered blocks.
    package var restartDelay = Duration.seconds(5)

    /// Delay before retrying a dial that failed locally.
    package var postponement = Duration.seconds(10)

    // MARK: Table sizes

    /// Maximum number of candidates.
    package var maxCandidates = 2048

    /// Maximum number of unverified candidates reported by one peer. In total, unverified candidates may fill a quarter
    /// of the pool.
    package var maxHearsayPerPeer = 64

    /// Maximum number of nodes whose failures are remembered.
    package var maxDialBackoffs = 8192

    /// Maximum number of nodes whose offences are remembered.
    package var maxStandings = 4096

    /// Maximum number of subnets whose offences are remembered.
    package var maxSubnetScores = 2048

    /// Maximum number of good contacts that persist across restarts.
    package var maxKnownContacts = 512

    // MARK: Rotation (see `Rotation`)

    /// If false, every node keeps its slot, as static ones do.
    package var rotatesPeers: Bool = true

    /// The range of the time between two random rotations (go-ethereum eth/dropper.go).
    package var rotationInterval = Duration.seconds(180)...Duration.seconds(420)

    /// Minimum age of a peer that is rotated out at random (go-ethereum eth/dropper.go).
    package var rotationAge = Duration.seconds(600)

    /// Age at which a peer without a contribution is idle. Contributions of earlier sessions count until then.
    ///
    /// Otherwise an attacker could hold all slots just by staying connected: over four fifths of the public nodes have
    /// no free slot (Wang et al. 2026, arXiv 2601.16560).
    package var idleAge = Duration.seconds(30)

    /// Replaces `idleAge` while no peer contributes anything, because all peers may be hostile.
    package var quietIdleAge = Duration.seconds(10)

    /// Time between two checks for idle dialed peers.
    package var idlerInterval = Duration.seconds(15)

    /// Replaces `idlerInterval` while no peer contributes anything, or the chain is stalled.
    package var quietIdlerInterval = Duration.seconds(5)

    /// The rate limit for replacing idle peers while no peer contributes anything: the burst as a share of all slots,
    /// and the rate per second. Inbound and outbound peers have separate budgets. On a quiet network every peer is
    /// idle, so slots would otherwise churn endlessly.
    package var idlerShare = 0.25
    package var idlersPerSecond = 1.0 / 180

    /// How many idle inbound peers may be replaced per second while some peer contributes; the burst is the number of
    /// slots. An attacker gets one replacement per subnet in `idledLifetime`, so even a hundred subnets leave tokens
    /// for other nodes.
    package var activeIdlersPerSecond = 0.2

    /// Maximum number of subnets of replaced idle peers that are remembered, and for how long.
    package var maxIdledSubnets = 1024
    package var idledLifetime = Duration.seconds(600)

    /// How long a guest (see `Rotation`) keeps its slot: long enough to fetch some blocks.
    package var guestAge = Duration.seconds(2)

    /// How long an outbound peer on trial (see `Rotation`) keeps its slot.
    package var trialAge = Duration.seconds(5)

    package init() {}

    /// The default limits with another number of peers.
    package init(maxPeers: Int) { self.maxPeers = max(0, maxPeers) }
}

extension PeerLimits {
    /// The number of times that a static node, or one that has delivered blocks, is redialed without backoff. It may be
    /// restarting, and its slots fill up soon afterwards. The redials outlast its `inboundThrottle`, which a refused dial
    /// doesn't extend.
    static let quickRedials: Int = 12
    /// After this many further failed dials, a node that has delivered blocks is no longer preferred, and can be
    /// evicted.
    static let maxDialFailures: Int = 8
    /// The number of peers to dial first after a restart, in total and per network group.
    static let (maxAnchors, maxAnchorsPerGroup): (Int, Int) = (8, 2)

    /// Multiplies the times that a peer has to complete a handshake or to contribute by
    /// `NodeConfiguration.timeoutScale`.
    package mutating func scaleTimeouts(by factor: Int) {
        for time in [\Self.handshakeGrace, \.duplicateGrace, \.idleAge, \.quietIdleAge, \.guestAge, \.trialAge] {
            self[keyPath: time] *= factor
        }
    }

    /// Number of dialed slots, static peers included; at least one unless this node dials nobody.
    package var maxDialed: Int {
        dialRatio > 0 && maxPeers > 0 ? max(1, maxPeers / dialRatio, min(minDialed, maxPeers / 2)) : 0
    }

    /// Number of dialed slots of a node that isn't publicly reachable. The rest are for nodes that peers introduce.
    package var maxDialedIfUnreachable: Int { maxDialed > 0 ? max(maxDialed, maxPeers - maxPeers / 4) : 0 }

    /// Whether a discovered outbound peer yields its slot to a static or inbound peer, which may depend on this
    /// specific node.
    var discoveredPeersYield: Bool { !rotatesPeers && !reservesDialedSlots }

    /// The number of peers at which candidates are no longer dialed. If discovered peers yield, one slot stays free, so
    /// that a displaced peer can connect elsewhere without displacing another.
    var maxPeersForDialing: Int { discoveredPeersYield && maxPeers > 3 ? maxPeers - 1 : maxPeers }

    /// Number of inbound slots.
    package var maxInbound: Int { reservesDialedSlots ? maxPeers - maxDialed : maxPeers }

    /// Maximum number of dialed peers in one `NetworkGroup` that aren't static and have never delivered a block.
    /// Otherwise a few subnets in each of a few groups could fill the dialed slots when a node starts.
    package var maxUntestedDialedPerGroup: Int { max(2, maxDialed / 4) }

    /// Number of dialed slots for which nodes that have delivered blocks are preferred. The others are open to all
    /// candidates, so that past contributions can't secure all slots.
    package var maxPreferredDialed: Int { (maxDialed + 1) / 2 }

    /// Number of dialed slots, newest first, that are used for trials.
    package var maxTrials: Int { maxDialed * 3 / 8 }

    /// Number of inbound peers without a contribution, newest first, that count as guests.
    package var maxGuests: Int { maxInbound / 4 }
}
