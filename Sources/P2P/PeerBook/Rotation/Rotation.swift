import StarlingDevP2P
import StarlingPrimitives
import StarlingSansIO

/// Decides which peers are evicted in favour of other nodes, so that connecting first doesn't secure a slot.
///
/// Each peer with a slot is in one of these states. They aren't stored, but derived from its age and contributions.
///
/// - **exempt**: trusted and static peers. They never lose their slots.
/// - **guest**: the newest `maxGuests` inbound peers without a contribution. After `guestAge`, a newcomer can evict one
///   (`guest`).
/// - **trial**: the newest `maxTrials` outbound peers, while no peer delivers blocks or the chain is stalled. After
///   `trialAge`, another candidate gets the slot (`endingTrials`).
/// - **idle**: a peer that has contributed nothing for `idleAge`. A newcomer can evict an inbound one (`replacement`),
///   and each check replaces a quarter of the outbound ones (`takeDialedIdlers`). Both are rate-limited.
/// - **unhelpful**: a peer that can't serve the current sync stage. After `trialAge`, it can be evicted for a newcomer
///   (`replacement`) or a candidate (`unhelpfulDialed`).
/// - **protected**: the best peers by each usefulness criterion (`protected`). Neither a newcomer nor random rotation
///   evicts them. Protection doesn't apply to trials, with or without a stall.
/// - **regular**: all others. They lose their slots to a newcomer that has contributed more or is from a network group
///   with fewer peers (`replacement`), and at random after `rotationAge` (`drawRotated`).
///
/// A peer enters as guest, trial or regular. It becomes idle by age, regular or protected by contributing, and idle
/// again when its contributions have decayed.
struct Rotation: Sendable {
    let limits: PeerLimits
    private let table: ReputationTable

    /// While the node syncs, peers have nothing new to deliver, so none counts as idle.
    var isSyncing = false
    /// The peers that can't serve the current sync stage.
    var unhelpful: Set<ConnectionID> = []
    /// Whether the chain is stalled although peers announce blocks.
    private(set) var isHeldUp = false
    /// False if a consensus client delivers the blocks.
    private var expectsBlocks: Bool = true

    /// When the next peer is rotated out at random.
    private(set) var nextRotation = Instant.distantFuture
    /// When dialed peers are next checked for idling; nil while a dialed slot is free.
    private(set) var nextIdlerCheck: Instant?
    /// The rate limits for replacing idle peers: inbound and outbound ones while no peer contributes anything, and
    /// inbound ones while some peer does.
    private var quietInboundBudget: TokenBucket
    private var quietDialedBudget: TokenBucket
    private var inboundBudget: TokenBucket
    /// The subnets of peers that were evicted for being idle. Newcomers from them can't evict idle peers.
    private(set) var idledSubnets: RecentSet<Subnet>

    init(_ limits: PeerLimits, _ table: ReputationTable, random: inout NodeRandom, now: Instant) {
        self.limits = limits
        self.table = table
        quietInboundBudget = TokenBucket(
            burst: max(1, Double(limits.maxPeers) * limits.idlerShare), perSecond: limits.idlersPerSecond, now: now)
        quietDialedBudget = quietInboundBudget
        inboundBudget = TokenBucket(
            burst: Double(max(1, limits.maxPeers)), perSecond: limits.activeIdlersPerSecond, now: now)
        idledSubnets = RecentSet(capacity: limits.maxIdledSubnets, lifetime: limits.idledLifetime)
        scheduleRotation(random: &random, now: now)
    }

    // MARK: Random rotation

    /// Sets `nextRotation` to a random moment in `PeerLimits.rotationInterval`.
    mutating func scheduleRotation(random: inout NodeRandom, now: Instant) {
        let interval = limits.rotationInterval
        nextRotation = now + interval.lowerBound + random.duration(below: interval.upperBound - interval.lowerBound)
    }

    /// A random peer to rotate out; nil while the node syncs, or if neither inbound nor outbound slots are full
    /// (go-ethereum eth/dropper.go).
    func drawRotated(from peers: [SlotHolder], random: inout NodeRandom, now: Instant) -> SlotHolder? {
        guard !isSyncing else { return nil }
        let protected = protected(among: peers, now: now)
        return SlotKind.allCases.flatMap { kind in
            let peers = peers.filter { $0.kind == kind }
            guard peers.count >= limits.slots(of: kind) else { return [SlotHolder]() }
            return peers.filter {
                !$0.isExempt && !protected.contains($0.connection) && $0.isOpen(for: limits.rotationAge, now: now)
            }
        }
        .randomElement(using: &random)
    }

    /// The most useful peers. For inbound and outbound peers separately, each criterion protects the best tenth, and at
    /// least one, up to half of the peers in total. Ties go to the oldest connection. Ignored peers are never
    /// protected.
    ///
    /// Each criterion protects at most one peer per subnet, so that Sybil identities can't share one connection's data.
    /// The rule is go-ethereum's (eth/dropper.go), with blocks and latency as additional criteria.
    func protected(among peers: [SlotHolder], now: Instant) -> Set<ConnectionID> {
        var protected: Set<ConnectionID> = []
        for kind in SlotKind.allCases {
            let peers = peers.filter { $0.kind == kind }
            var chosen: [ConnectionID] = []
            for criterion in Usefulness.Criterion.allCases {
                let ranked = peers.filter { !$0.isIgnored && !unhelpful.contains($0.connection) }
                    .map { (peer: $0, rank: $0.usefulness.rank(by: criterion, table, now: now)) }
                    .filter { $0.rank > 0 }
                    .sorted { ($1.rank, $0.peer.connection) < ($0.rank, $1.peer.connection) }
                var subnets: Set<Subnet> = []
                let best = ranked.filter { $0.peer.ip.isLAN || subnets.insert(Subnet($0.peer.ip)).inserted }
                for (peer, _) in best.prefix(max(1, peers.count / 10)) where !chosen.contains(peer.connection) {
                    chosen.append(peer.connection)
                }
            }
            protected.formUnion(chosen.prefix(max(1, peers.count / 2)))
        }
        return protected
    }

    // MARK: Dialed peers

    /// Sets whether the chain is stalled. A stall brings the next check for idle peers forward.
    mutating func setHeldUp(_ value: Bool?, now: Instant) {
        expectsBlocks = value != nil
        let isHeldUp: Bool = value ?? false
        guard isHeldUp != self.isHeldUp else { return }
        self.isHeldUp = isHeldUp
        if isHeldUp { checkSoon(now: now) }
    }

    /// Brings the next check for idle peers forward, because it may be that no current peer delivers blocks.
    mutating func checkSoon(now: Instant) {
        nextIdlerCheck = nextIdlerCheck.map { min($0, now + limits.quietIdlerInterval) }
    }

    /// Begins to check for idle peers once all dialed slots are taken.
    mutating func startIdlerChecks(dialedCount: Int, now: Instant) {
        if nextIdlerCheck == nil, dialedCount >= limits.maxDialed { nextIdlerCheck = now + limits.trialAge }
    }

    /// Sets the time of the next check for idle peers, or ends the checks if a dialed slot is free.
    mutating func scheduleIdlerCheck(_ peers: [SlotHolder], now: Instant) {
        guard peers.count(where: { $0.kind == .dialed }) >= limits.maxDialed else {
            nextIdlerCheck = nil
            return
        }
        let isSoon = isHeldUp || !unhelpful.isEmpty || isQuiet(peers)
        nextIdlerCheck = now + (isSoon ? limits.quietIdlerInterval : limits.idlerInterval)
    }

    /// A quarter of the idle dialed peers, to be replaced now. Without this, a node whose slots went to hostile nodes
    /// at its start would dial nobody else for minutes.
    ///
    /// Peers in the most represented network groups come first, then the oldest. Each replacement costs a token, except
    /// one per candidate that has delivered blocks before, because such a candidate is better than an idle peer.
    mutating func takeDialedIdlers(from peers: [SlotHolder], usefulCandidates: Int, now: Instant) -> [SlotHolder] {
        guard !isSyncing else { return [] }
        let idlers = dialedIdlers(among: peers, now: now)
        let free = usefulCandidates == 0 && !isQuiet(peers) ? 1 : usefulCandidates
        var taken: [SlotHolder] = []
        for (index, idler) in idlers.prefix((idlers.count + 3) / 4).enumerated()
        where index < free || quietDialedBudget.take(now: now) {
            taken.append(idler)
        }
        return taken
    }

    private func dialedIdlers(among peers: [SlotHolder], now: Instant) -> [SlotHolder] {
        let age = idleAge(peers)
        let idlers = peers.filter { $0.kind == .dialed && !$0.isExempt && isIdle($0, for: age, now: now) }
        var groups = PrefixCounter<NetworkGroup>()
        for idler in idlers { groups.add(idler.ip) }
        return idlers.sorted {
            let groupSizes = (groups.count(of: $0.ip), groups.count(of: $1.ip))
            return (groupSizes.1, $0.since, $0.connection) < (groupSizes.0, $1.since, $1.connection)
        }
    }

    /// The peers whose trial has ended. While no peer delivers blocks, a few outbound slots are used to try other
    /// candidates, as long as there are any (Bitcoin Core dials an extra peer when its tip is stale).
    ///
    /// Trials also run while the chain is stalled. Contributions don't count then, because a peer that delivered one
    /// block may withhold the next. On a local network only a stall starts trials: the network may just be quiet, and
    /// nodes redial quickly.
    func endingTrials(among peers: [SlotHolder], readyCandidates: Int, now: Instant) -> [SlotHolder] {
        guard expectsBlocks, isHeldUp || !isSyncing && !peers.contains(where: { $0.contribution == .blocks }) else {
            return []
        }
        return peers.filter { $0.kind == .dialed && !$0.isExempt && (isHeldUp || !$0.ip.isLAN) }
            .sorted { ($1.since, $1.connection) < ($0.since, $0.connection) }
            .prefix(min(limits.maxTrials, readyCandidates))
            .filter { $0.isOpen(for: limits.trialAge, now: now) }
    }

    /// The oldest unhelpful dialed peers, for up to a quarter of the slots. They may keep half of the slots, because
    /// they can serve later stages.
    func unhelpfulDialed(among peers: [SlotHolder], now: Instant) -> ArraySlice<SlotHolder> {
        let dialed = peers.filter { $0.kind == .dialed }
        let excess = dialed.count { unhelpful.contains($0.connection) } - dialed.count / 2
        return dialed.filter { !$0.isExempt && isUnhelpful($0, now: now) }
            .sorted { ($0.since, $0.connection) < ($1.since, $1.connection) }
            .prefix(max(0, min(excess, (dialed.count + 3) / 4)))
    }

    func isUnhelpful(_ peer: SlotHolder, now: Instant) -> Bool {
        unhelpful.contains(peer.connection) && peer.isOpen(for: limits.trialAge, now: now)
    }

    // MARK: Idling

    /// Whether a peer has had enough time and has contributed nothing.
    func isIdle(_ peer: SlotHolder, among peers: [SlotHolder], now: Instant) -> Bool {
        isIdle(peer, for: idleAge(peers), now: now)
    }

    func isIdle(_ peer: SlotHolder, for age: Duration, now: Instant) -> Bool {
        peer.isOpen(for: age, now: now) && peer.sessionContribution == .nothing
    }

    /// The time within which a peer must make its first contribution.
    func idleAge(_ peers: [SlotHolder]) -> Duration { isQuiet(peers) ? limits.quietIdleAge : limits.idleAge }

    /// Whether no peer contributes anything. Then an idle peer is no worse than the others, and few are replaced.
    private func isQuiet(_ peers: [SlotHolder]) -> Bool { !peers.contains { $0.sessionContribution > .nothing } }

    /// Spends a token for an inbound idle peer; false if there is none.
    mutating func spendInboundBudget(_ peers: [SlotHolder], now: Instant) -> Bool {
        isQuiet(peers) ? quietInboundBudget.take(now: now) : inboundBudget.take(now: now)
    }

    /// Records the subnet of a peer that was evicted for being idle.
    mutating func recordIdleEviction(at ip: IPAddress, now: Instant) {
        if !ip.isLAN { idledSubnets.insert(Subnet(ip), now: now) }
    }

    /// Removes the expired entries of `idledSubnets`.
    mutating func expireIdledSubnets(now: Instant) { idledSubnets.expire(now) }
}

extension PeerLimits {
    fileprivate func slots(of kind: SlotKind) -> Int {
        switch kind {
        case .inbound: maxInbound
        case .dialed: maxDialed
        }
    }
}
