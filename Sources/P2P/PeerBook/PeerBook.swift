package import DevP2P
package import NodeRecord
package import Primitives
package import SansIO

/// All decisions of a node about its peers: whom to dial, whom to let in, whom to disconnect.
///
/// A connection begins with `startDials` or `admitInbound`. Then it is reported as `identified`, `greeted`, `connected`
/// and `disconnected`; a dial that reaches nobody ends with `dialFailed`. Once the book has refused or closed a
/// connection, later reports about it are ignored. After each batch of calls, call `startDials` and carry out
/// `takeEffects`.
///
/// The states are described where they are kept: of a connection in `ConnectionTable`, of a candidate in
/// `CandidatePool`, of a node with offences in `Standing`, of a peer's slot in `Rotation`.
package struct PeerBook: Sendable {
    package let limits: PeerLimits
    /// The points of offences and merits, and the thresholds.
    package let table: ReputationTable
    package let localID: NodeID

    /// Decides which candidates are worth a dial; nil for all. Known candidates are checked again before they are
    /// dialed.
    package var candidateFilter: (any CandidateFilter)?

    /// Whether others can't dial this node, which then dials more peers itself.
    package var isUnreachable = false

    /// The address families that this machine can reach.
    package var reachable: AddressFamilies = .all
    var random: NodeRandom
    /// When this machine's network has changed last.
    var networkChange: Instant?
    var candidates: CandidatePool
    var backoff: DialBackoff
    var ramp: DialRamp
    var contacts: KnownContacts
    var connections: ConnectionTable
    var rotation: Rotation
    var standings: Standings
    var subnetScores: SubnetScores
    package internal(set) var manualBans: ManualBans = .init()
    var removalQuota: RemovalQuota
    package internal(set) var trusted: Set<NodeID> = []
    /// The static nodes that were given by host name. They are candidates only once the name is resolved.
    var namedStatics: Set<NodeID> = []
    var provisional: ProvisionalAdmission = ProvisionalAdmission()
    private var effects = Outbox<PeerBookEffect>()

    /// An empty book.
    ///
    /// - Parameter localID: this node's own id.
    package init(
        limits: PeerLimits = PeerLimits(), table: ReputationTable = .standard, localID: NodeID, random: NodeRandom,
        now: Instant
    ) {
        self.limits = limits
        self.table = table
        self.localID = localID
        self.random = random
        candidates = CandidatePool(capacity: limits.maxCandidates, hearsayPerPeer: limits.maxHearsayPerPeer)
        backoff = DialBackoff(capacity: limits.maxDialBackoffs)
        ramp = DialRamp(limits)
        contacts = KnownContacts(capacity: limits.maxKnownContacts)
        connections = ConnectionTable(inboundThrottle: limits.inboundThrottle)
        rotation = Rotation(limits, table, random: &self.random, now: now)
        standings = Standings(capacity: limits.maxStandings)
        subnetScores = SubnetScores(capacity: limits.maxSubnetScores)
        removalQuota = RemovalQuota(table)
    }

    // MARK: Questions

    package var peerCount: Int { connections.peerCount }
    package var inboundCount: Int { connections.inboundCount }
    package var dialedCount: Int { connections.dialedCount }
    /// The number of dials whose session isn't open.
    package var dialingCount: Int { connections.dialingCount }
    /// The number of accepted connections whose key exchange or Hello isn't done.
    package var pendingInboundCount: Int { connections.pendingInboundCount(in: .handshake) }
    /// The number of accepted connections with Hellos whose session isn't open.
    package var pendingSessionCount: Int { connections.pendingInboundCount(in: .session) }
    package var candidateCount: Int { candidates.count }
    /// The static nodes that have an address, ordered by id.
    package var staticContacts: [NodeContact] { candidates.statics.sorted().compactMap { candidates[$0]?.contact } }
    /// Whether there are free slots for dialed peers.
    package var lacksDialedPeers: Bool { dialedCount < dialedSlots && peerCount < limits.maxPeersForDialing }
    var dialedSlots: Int { isUnreachable ? limits.maxDialedIfUnreachable : limits.maxDialed }
    /// The number of further candidates needed for the free outbound slots, and for a reserve to rotate peers with.
    package var candidateDemand: Int {
        let free: Int = lacksDialedPeers ? max(0, min(dialedSlots, ramp.limit) - dialedCount - dialingCount) : 0
        return max(0, free + limits.maxTrials + 2 - candidates.readyCount)
    }

    /// Whether the node may connect even if all slots are taken, and is never disconnected for an offence.
    package func isTrusted(_ id: NodeID) -> Bool { trusted.contains(id) }

    /// Whether the operator wants the node as a peer.
    package func isStatic(_ id: NodeID) -> Bool { candidates[id]?.isStatic == true || namedStatics.contains(id) }

    /// Returns a candidate's address and record.
    package func contact(of id: NodeID) -> NodeContact? { candidates[id]?.contact }

    /// Whether the node is trusted or static, which exempts it from all limits on addresses and subnets.
    package func isOperatorPeer(_ id: NodeID) -> Bool { isTrusted(id) || isStatic(id) }

    // MARK: Progress of the chain

    /// Whether the chain is being synced. While it is, only peers that can't serve the sync are rotated out.
    package var isSyncing: Bool {
        get { rotation.isSyncing }
        set { rotation.isSyncing = newValue }
    }

    /// Whether peers announce blocks while the chain doesn't advance.
    package var isHeldUp: Bool { rotation.isHeldUp }

    /// Notes whether peers announce blocks while the chain doesn't advance. While that is so, other peers are tried,
    /// whatever the present ones have contributed. Those that announce may be honest and busy, so it costs them no more
    /// than a slot. Nil means that a consensus client delivers the blocks, so no peer is replaced for delivering none.
    package mutating func setHeldUp(_ isHeldUp: Bool?, now: Instant) { rotation.setHeldUp(isHeldUp, now: now) }

    package mutating func setProgress(_ progress: HostProgress, now: Instant) {
        (isSyncing, rotation.unhelpful) = (progress.isSyncing, progress.unhelpfulPeers)
        setHeldUp(progress.expectsDeliveries ? progress.isHeldUp : nil, now: now)
    }

    // MARK: Time and effects

    /// When `deadlineReached` is due.
    package var deadline: Instant? {
        let dial: Instant? = .earliest(candidates.nextReady, ramp.deadline)
        return .earliest(.earliest(dial, removalQuota.nextReview), rotation.nextIdlerCheck, rotation.nextRotation)
    }

    /// Makes candidates ready whose delay is over, so that `startDials` dials them, and reviews and rotates peers.
    package mutating func deadlineReached(now: Instant) {
        candidates.wake(now: now)
        ramp.advance(now: now)
        if let due = removalQuota.nextReview, due <= now { reviewSpared(now: now) }
        if rotation.nextRotation <= now { rotate(now: now) }
        if let due = rotation.nextIdlerCheck, due <= now { replaceIdlers(now: now) }
    }

    /// The decisions since the last call, in order.
    package mutating func takeEffects() -> [PeerBookEffect] { effects.drain() }

    mutating func emit(_ event: PeerEvent) { effects.append(.event(event)) }

    /// Has the owner find out whether a peer is still there.
    mutating func demandAnswer(of connection: ConnectionID) { effects.append(.demandAnswer(connection)) }

    /// Closes a connection by a decision of the book.
    ///
    /// - Parameter event: says why; nil if the closing itself is the event.
    mutating func close(_ connection: ConnectionID, _ reason: DisconnectReason, event: PeerEvent? = nil, now: Instant) {
        if let event { emit(event) }
        effects.append(.disconnect(connection, reason))
        end(connection, .local(reason), isExplained: event != nil, now: now)
    }
}
