import StarlingNodeRecord
import StarlingPrimitives
import StarlingSansIO

/// The dial candidates. Each is in one of three states:
///
/// - **ready**: may be dialed now. Entered by `wake`, and by `add` and `release` without a time.
/// - **delayed**: may be dialed later. Entered by `add` and `release` with a time, at which `wake` makes it ready.
/// - **busy**: dialing or connected. Entered by `setBusy`, and left by `release`.
///
/// `remove` applies in any state.
///
/// The pool is bounded. A new candidate evicts the worst of a random sample, preferably one from an overrepresented
/// network group, so a flood can't evict specific nodes, and a flood from a few networks evicts its own entries.
/// Unverified addresses evict only each other, and have a quota per peer. Nodes to dial are also sampled at random, by
/// network (`PrefixSet`), so arriving first in a flood is no advantage.
///
/// If one source (`PeerSource`) holds more than half of the pool, its candidates are evicted first, so no source can
/// crowd out the others.
///
/// A known node's address is updated only by a source with at least the same `AddressProof`, or by a newer node record
/// that lists the address at which the node responded. Only the operator can change a static node's address.
struct CandidatePool: Sendable {
    struct Candidate: Sendable {
        var contact: NodeContact
        var proof: AddressProof
        /// Who reported the address (`ContactSource.reporter`); nil once it is verified.
        var reporter: NodeID?
        /// The source from which the node was first learned, for diagnostics.
        let origin: PeerSource.Kind
        var isStatic: Bool
        /// Whether it has delivered blocks as a peer.
        var isUseful: Bool
        var isBusy = false
        /// When the node became a candidate.
        let since: Instant
        var lastDial: Instant?
        /// Other addresses, tried in turn when a dial doesn't reach the node.
        var alternatives: [NodeContact]
    }

    /// The result of `add`.
    enum Admission: Hashable, Sendable {
        case added(replacing: NodeID?)
        /// The node was known.
        case updated
        /// The address is unverified, and the quota for such addresses is full.
        case refused
    }

    private let capacity: Int
    private var candidates: [NodeID: Candidate] = [:]
    private var members = IndexedSet<NodeID>()
    private var groups = PrefixCounter<NetworkGroup>()
    private var unverified: UnverifiedQuota
    /// The number of candidates of each source.
    private var shares: [PeerSource.Kind: Int] = [:]
    /// Statistics about the nodes that each source has offered since startup.
    var tallies: [PeerSource.Kind: SourceTally] = [:]
    /// Nodes that the candidate filter doesn't apply to.
    var unfiltered: Set<NodeID> = []

    /// The static nodes.
    private(set) var statics: Set<NodeID> = []

    private var readyStatic = IndexedSet<NodeID>()
    private var readyUseful = IndexedSet<NodeID>()
    private var ready = PrefixSet()
    private var delayed = DeadlineHeap<NodeID>()
    /// When the next delayed candidate becomes ready.
    private(set) var nextReady: Instant?

    init(capacity: Int, unverifiedPerPeer: Int) {
        self.capacity = max(1, capacity)
        unverified = UnverifiedQuota(limitPerPeer: unverifiedPerPeer, totalLimit: max(1, capacity) / 4)
    }

    subscript(_ id: NodeID) -> Candidate? { candidates[id] }

    var count: Int { candidates.count }

    var ids: [NodeID] { Array(candidates.keys) }

    /// The number of ready candidates that aren't static.
    var readyCount: Int { ready.count + readyUseful.count }

    /// The number of ready candidates that have delivered blocks and aren't static.
    var readyUsefulCount: Int { readyUseful.count }

    /// When a delayed candidate becomes ready.
    func readyAt(_ id: NodeID) -> Instant? { delayed[id] }

    /// Whether a candidate that isn't static is ready.
    func isReady(_ id: NodeID) -> Bool { ready.contains(id) || readyUseful.contains(id) }

    /// The source from which a node was first learned; `operator` for a static node.
    func origin(of id: NodeID) -> PeerSource.Kind? {
        candidates[id].map { $0.isStatic ? .operator : $0.origin }
    }

    /// The number of candidates of each origin.
    ///
    /// - Complexity: O(n) in the number of candidates.
    var countsByOrigin: [PeerSource.Kind: Int] {
        candidates.values.reduce(into: [:]) { $0[$1.isStatic ? .operator : $1.origin, default: 0] += 1 }
    }

    // MARK: Drawing

    /// A random ready static node.
    func drawStatic(random: inout NodeRandom) -> NodeID? { readyStatic.randomElement(using: &random) }

    /// The first ready static node that satisfies the condition.
    func firstReadyStatic(where matches: (NodeID) -> Bool) -> Candidate? {
        readyStatic.first(where: matches).flatMap { candidates[$0] }
    }

    /// A random ready node that has delivered blocks.
    func drawUseful(random: inout NodeRandom) -> NodeID? { readyUseful.randomElement(using: &random) }

    /// A random ready node that is neither static nor useful, sampled by network.
    func draw(random: inout NodeRandom) -> NodeID? { ready.randomElement(using: &random) }

    // MARK: Adding and removing

    /// Adds a node, or updates a known one.
    ///
    /// - Parameters:
    ///   - readyAt: when it may be dialed at the address; nil for now.
    ///   - failures: returns a node's number of recent dial failures, which is used to choose the one to evict.
    mutating func add(
        _ contact: NodeContact, from source: ContactSource, isUseful: Bool, readyAt: Instant?, now: Instant,
        random: inout NodeRandom,
        failures: (NodeID) -> Int
    ) -> Admission {
        let id = contact.id
        if source == .operator { statics.insert(id) }
        guard candidates[id] == nil else {
            update(with: contact, from: source, readyAt: readyAt)
            return .updated
        }
        var replaced: NodeID?
        let reporter = source.reporter
        if let reporter {
            switch unverified.capacity(for: reporter) {
            case .none: return .refused
            case .replacing(let oldest): replaced = oldest
            case .free: break
            }
        }
        if replaced == nil, candidates.count >= capacity {
            replaced = worst(against: AddressProof(source), random: &random, failures: failures)
            if replaced == nil, reporter != nil { return .refused }
        }
        if let replaced { remove(replaced) }
        candidates[id] = Candidate(
            contact: contact, proof: AddressProof(source), reporter: reporter, origin: PeerSource.Kind(source),
            isStatic: source == .operator, isUseful: isUseful, since: now, alternatives: contact.alternatives)
        if let reporter { unverified.insert(id, by: reporter) }
        members.insert(id)
        shares[PeerSource.Kind(source), default: 0] += 1
        groups.add(contact.ip)
        schedule(id, at: readyAt)
        return .added(replacing: replaced)
    }

    private mutating func update(with contact: NodeContact, from source: ContactSource, readyAt: Instant?) {
        let id = contact.id
        let proof = AddressProof(source)
        guard proof > .unverified, var known = candidates[id] else { return }
        let isNewer = contact.seq > known.contact.seq
        if isNewer { known.contact.record = contact.record }
        let isStronger = proof >= known.proof || isNewer && contact.isAtAddressOfRecord
        var hasMoved = false
        if source == .operator || isStronger && !known.isStatic {
            hasMoved = contact.tcpEndpoint != known.contact.tcpEndpoint
            groups.remove(known.contact.ip)
            groups.add(contact.ip)
            (known.contact.ip, known.contact.udpPort, known.contact.tcpPort) = (
                contact.ip, contact.udpPort, contact.tcpPort
            )
            known.alternatives = contact.alternatives
            known.proof = hasMoved ? proof : max(known.proof, proof)
            removeFromUnverified(id)
            known.reporter = nil
        }
        known.isStatic = known.isStatic || source == .operator
        candidates[id] = known
        guard !known.isBusy else { return }
        // A delay at one address doesn't apply to another.
        schedule(id, at: hasMoved || source == .operator ? readyAt : readyAt ?? delayed[id])
    }

    mutating func remove(_ id: NodeID) {
        removeFromUnverified(id)
        if let known = candidates.removeValue(forKey: id) {
            groups.remove(known.contact.ip)
            shares[known.origin, default: 0] -= 1
        }
        members.remove(id)
        statics.remove(id)
        removeFromReady(id)
        setDelay(of: id, until: nil)
    }

    private mutating func removeFromUnverified(_ id: NodeID) {
        if let peer = candidates[id]?.reporter { unverified.remove(id, by: peer) }
    }

    /// Chooses the candidate to evict from a random sample of eight: the one with the weakest proof, then from the
    /// largest network group (sizes are compared by powers of two), then with the most failures. If a source holds more
    /// than half of the pool, only its candidates are eligible. Busy, static and useful candidates are never evicted,
    /// and an unverified address evicts only another unverified one. Returns nil if none of the eight is eligible.
    private func worst(
        against proof: AddressProof, random: inout NodeRandom, failures: (NodeID) -> Int
    ) -> NodeID? {
        // At most one source has more than half.
        let dominant = shares.first { $0.value > capacity / 2 }?.key
        var worst: (id: NodeID, proof: AddressProof, groupSize: Int, failures: Int)?
        for _ in 0..<8 {
            guard let id = members.randomElement(using: &random), let candidate = candidates[id],
                !candidate.isBusy, !candidate.isStatic, !candidate.isUseful,
                proof == .unverified
                    ? candidate.proof == .unverified : dominant == nil || candidate.origin == dominant
            else { continue }
            let groupSize = Int.bitWidth - groups.count(of: candidate.contact.ip).leadingZeroBitCount
            let failed = failures(id)
            let isWorse =
                worst.map { (candidate.proof, $0.groupSize, $0.failures) < ($0.proof, groupSize, failed) } ?? true
            if isWorse { worst = (id, candidate.proof, groupSize, failed) }
        }
        return worst?.id
    }

    // MARK: Dial results

    /// Records that a dial reached the node at the endpoint.
    mutating func recordReached(_ id: NodeID, at endpoint: Endpoint) {
        guard candidates[id]?.contact.tcpEndpoint == endpoint else { return }
        candidates[id]?.proof = .reached
        removeFromUnverified(id)
        candidates[id]?.reporter = nil
    }

    /// Whether the endpoint is a candidate's unverified address.
    func isUnverified(_ id: NodeID, at endpoint: Endpoint) -> Bool {
        guard let candidate = candidates[id], candidate.contact.tcpEndpoint == endpoint else { return false }
        return candidate.proof == .unverified && !candidate.isStatic
    }

    /// Records that a dial didn't reach the node at the endpoint, which downgrades its proof to at most `answered`.
    mutating func recordUnreachable(_ id: NodeID, at endpoint: Endpoint) {
        guard let candidate = candidates[id], candidate.contact.tcpEndpoint == endpoint else { return }
        candidates[id]?.proof = min(candidate.proof, .answered)
    }

    /// Switches a candidate to its next address after a failed dial; false if it has no other. Call `release`
    /// afterwards.
    mutating func useNextAddress(of id: NodeID, after endpoint: Endpoint, in families: AddressFamilies) -> Bool {
        guard var candidate = candidates[id], candidate.contact.tcpEndpoint == endpoint,
            let index = candidate.alternatives.firstIndex(where: { families.contains($0.ip) })
        else { return false }
        var next = candidate.alternatives.remove(at: index)
        next.record = candidate.contact.record
        candidate.alternatives.append(exchange(&candidate.contact, with: next))
        groups.remove(endpoint.ip)
        groups.add(next.ip)
        candidates[id] = candidate
        return true
    }

    /// Delays a candidate that may not be dialed at its address, and continues with its next one.
    mutating func skipAddress(of id: NodeID, in families: AddressFamilies, until moment: Instant) {
        guard let endpoint = candidates[id]?.contact.tcpEndpoint else { return }
        _ = useNextAddress(of: id, after: endpoint, in: families)
        release(id, at: moment)
    }

    /// Turns a static node into an ordinary candidate.
    mutating func clearStatic(_ id: NodeID) {
        guard candidates[id]?.isStatic == true else { return }
        candidates[id]?.isStatic = false
        statics.remove(id)
        if readyStatic.contains(id) { schedule(id, at: nil) }
    }

    /// Sets whether the node has delivered blocks.
    mutating func setUseful(_ id: NodeID, _ isUseful: Bool) {
        guard candidates[id].map({ $0.isUseful != isUseful }) ?? false else { return }
        candidates[id]?.isUseful = isUseful
        if isReady(id) { schedule(id, at: nil) }
    }

    /// Marks the node as being dialed or connected.
    mutating func setBusy(_ id: NodeID, dialedAt: Instant? = nil) {
        guard candidates[id] != nil else { return }
        if let dialedAt { candidates[id]?.lastDial = dialedAt }
        candidates[id]?.isBusy = true
        removeFromReady(id)
        setDelay(of: id, until: nil)
    }

    /// Allows the node to be dialed again at the given time; nil for now.
    mutating func release(_ id: NodeID, at moment: Instant?) {
        guard candidates[id] != nil else { return }
        candidates[id]?.isBusy = false
        schedule(id, at: moment)
    }

    /// Marks the candidates whose delay has expired as ready.
    mutating func wake(now: Instant) {
        while let id = delayed.popDue(now) { schedule(id, at: nil) }
        nextReady = delayed.next
    }

    private mutating func schedule(_ id: NodeID, at moment: Instant?) {
        removeFromReady(id)
        setDelay(of: id, until: moment)
        guard moment == nil, let candidate = candidates[id] else { return }
        if candidate.isStatic {
            readyStatic.insert(id)
        } else if candidate.isUseful {
            readyUseful.insert(id)
        } else {
            ready.insert(id, at: candidate.contact.ip)
        }
    }

    private mutating func removeFromReady(_ id: NodeID) {
        ready.remove(id)
        readyUseful.remove(id)
        readyStatic.remove(id)
    }

    private mutating func setDelay(of id: NodeID, until moment: Instant?) {
        delayed.set(id, to: moment)
        nextReady = delayed.next
    }
}

extension NodeContact {
    /// The other addresses that its node record suggests. If the record has one port for TCP and UDP, but the node's
    /// datagrams come from another port, TCP is probably forwarded on that port too.
    fileprivate var alternatives: [NodeContact] {
        guard let record, let own = record.tcpPort(for: ip) else { return [] }
        let ports = own == record.udpPort(for: ip) && udpPort != own && udpPort > 1_024 ? [own, udpPort] : [own]
        return [inOtherFamily(.all, port: \.tcpPort)].compactMap(\.self)
            + ports.filter { $0 != tcpPort && $0 != 0 }.map {
                NodeContact(publicKey: publicKey, id: id, ip: ip, udpPort: udpPort, tcpPort: $0)
            }
    }

    /// Whether the node's own record lists this address.
    fileprivate var isAtAddressOfRecord: Bool {
        guard let record else { return false }
        return ip.isV4
            ? record.ip == ip && record.tcp == tcpPort : record.ip6 == ip && (record.tcp6 ?? record.tcp) == tcpPort
    }
}
