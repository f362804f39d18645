package import StarlingDevP2P
package import StarlingNodeRecord
package import StarlingPrimitives
package import StarlingSansIO

/// The peer management state machine, which decides whom to dial, admit and disconnect.
///
/// A connection begins with `startDials` or `admitInbound`. Report its progress with `identified`, `greeted`,
/// `connected` and `disconnected`, or with `dialFailed` if TCP doesn't connect. Once the book has refused or closed a
/// connection, later reports about it are ignored. After each batch of calls, call `startDials` and perform the effects from `takeEffects`.
///
/// The states are documented in the types that hold them: connections in `ConnectionTable`, candidates in
/// `CandidatePool`, penalized nodes in `Standing`, and slots in `Rotation`.
package struct PeerBook: Sendable {
    package let limits: PeerLimits
    /// The points of offences and merits, and the thresholds.
    package let table: ReputationTable
    package let localID: NodeID

    /// Filters the dial candidates; nil accepts all. Known candidates are checked again before they are dialed.
    package var candidateFilter: (any CandidateFilter)?

    /// Whether others can't dial this node, which then dials more peers itself.
    package var isUnreachable = false

    /// The address families that this machine can reach.
    package var reachable: AddressFamilies = .all
    var random: NodeRandom
    /// The time of the last change of the local network.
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
        candidates = CandidatePool(capacity: limits.maxCandidates, unverifiedPerPeer: limits.maxHearsayPerPeer)
        backoff = DialBackoff(capacity: limits.maxDialBackoffs)
        ramp = DialRamp(limits)
        contacts = KnownContacts(capacity: limits.maxKnownContacts)
        connections = ConnectionTable(inboundThrottle: limits.inboundThrottle)
        rotation = Rotation(limits, table, random: &self.random, now: now)
        standings = Standings(capacity: limits.maxStandings)
        subnetScores = SubnetScores(capacity: limits.maxSubnetScores)
        removalQuota = RemovalQuota(table)
    }

    // MARK: Queries

    package var peerCount: Int { connections.peerCount }
    package var inboundCount: Int { connections.inboundCount }
    package var dialedCount: Int { connections.dialedCount }
    package var witnesses: Set<NodeID> { connections.witnesses.nodes }
    /// The number of inbound connections that have exchanged no Hello yet.
    package var pendingInboundCount: Int { connections.pendingInboundCount(in: .handshake) }
    /// The number of inbound connections that have exchanged Hellos, but whose session isn't open.
    package var pendingSessionCount: Int { connections.pendingInboundCount(in: .session) }
    /// The static nodes that have an address, ordered by id.
    package var staticContacts: [NodeContact] { candidates.statics.sorted().compactMap { candidates[$0]?.contact } }
    /// Whether there are free slots for dialed peers.
    package var lacksDialedPeers: Bool { dialedCount < dialedSlots && peerCount < limits.maxPeersForDialing }
    var dialedSlots: Int { isUnreachable ? limits.maxDialedIfUnreachable : limits.maxDialed }
    /// The number of further candidates needed for the free outbound slots, and for a reserve to rotate peers with.
    package var candidateDemand: Int {
        let free: Int =
            lacksDialedPeers ? max(0, min(dialedSlots, ramp.limit) - dialedCount - connections.dialingCount) : 0
        return max(0, free + limits.maxTrials + 2 - candidates.readyCount)
    }

    /// Whether the node may connect even if all slots are taken, and is never disconnected for an offence.
    package func isTrusted(_ id: NodeID) -> Bool { trusted.contains(id) }

    /// Whether the node is a static peer.
    package func isStatic(_ id: NodeID) -> Bool { candidates[id]?.isStatic == true || namedStatics.contains(id) }

    /// Returns a candidate's address and record.
    package func contact(of id: NodeID) -> NodeContact? { candidates[id]?.contact }

    /// Whether the node is trusted or static, which exempts it from all limits on addresses and subnets.
    package func isOperatorPeer(_ id: NodeID) -> Bool { isTrusted(id) || isStatic(id) }

    // MARK: Chain progress

    /// Whether the chain is being synced. While it is, only peers that can't serve the sync are rotated out.
    package var isSyncing: Bool {
        get { rotation.isSyncing }
        set { rotation.isSyncing = newValue }
    }

    /// Sets whether the chain is stalled although peers announce blocks. While it is, other peers are tried regardless
    /// of the current ones' contributions. The announcing peers may be honest and busy, so at worst they lose their
    /// slots. Nil means that a consensus client delivers the blocks, so no peer is replaced for delivering none.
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

    /// Marks the candidates whose delay has expired as ready for `startDials`, and reviews and rotates peers.
    package mutating func deadlineReached(now: Instant) {
        candidates.wake(now: now)
        ramp.advance(now: now)
        if let due = removalQuota.nextReview, due <= now { reviewSpared(now: now) }
        if rotation.nextRotation <= now { rotate(now: now) }
        if let due = rotation.nextIdlerCheck, due <= now { replaceIdlers(now: now) }
    }

    /// Removes and returns the effects since the last call, in order.
    package mutating func takeEffects() -> [PeerBookEffect] { effects.drain() }

    mutating func emit(_ event: PeerEvent) { effects.append(.event(event)) }

    /// Requests a liveness check of a peer.
    mutating func demandAnswer(of connection: ConnectionID) { effects.append(.demandAnswer(connection)) }

    /// Closes a connection on the book's own initiative.
    ///
    /// - Parameter event: the event that reports the reason; nil to report a plain disconnect.
    mutating func close(_ connection: ConnectionID, _ reason: DisconnectReason, event: PeerEvent? = nil, now: Instant) {
        if let event { emit(event) }
        effects.append(.disconnect(connection, reason))
        end(connection, .local(reason), isExplained: event != nil, now: now)
    }
}
