import NodeRecord
import Primitives
import SansIO

/// The nodes that may be dialed.
///
/// - **ready**: may be dialed now. Entered by `add` and `release` without a time, and by `wake`.
/// - **delayed**: may be dialed later. Entered by `add` and `release` with a time; `wake` makes it ready then.
/// - **busy**: dialing or connected. Entered by `setBusy`; `release` ends it.
///
/// `remove` ends each of them.
///
/// Bounded. A new candidate replaces the worst of a few that are drawn at random, preferably one of a crowded network
/// group: so a flood of candidates can't remove chosen ones, and a flood from few networks replaces itself. Hearsay
/// only replaces hearsay, of which each peer has a limited share. Nodes to dial are drawn at random too, by network
/// (`PrefixSet`), so that coming first in a flood is no advantage.
///
/// A source with more than half of the candidates (`PeerSource`) gives way to all others: so none can fill the pool and
/// keep the nodes of another one out.
///
/// The address of a known node changes by a source with at least the same proof (`AddressProof`), or by a newer record
/// of the node that names the address at which it has answered. That of a static node is changed by the operator only.
struct CandidatePool: Sendable {
    struct Candidate: Sendable {
        var contact: NodeContact
        var proof: AddressProof
        /// Who has named it (`ContactSource.namer`), while it is only hearsay.
        var namedBy: NodeID?
        /// How the node became known first, for the operator.
        let origin: PeerSource.Kind
        var isStatic: Bool
        /// Whether it has delivered blocks as a peer.
        var isUseful: Bool
        var isBusy = false
        /// When the node became a candidate.
        let since: Instant
        var lastDial: Instant?
        /// Further addresses, to try in turn when a dial doesn't reach the node.
        var alternatives: [NodeContact]
    }

    /// The result of `add`.
    enum Admission: Hashable, Sendable {
        case added(replacing: NodeID?)
        /// The node was known.
        case updated
        /// It is hearsay, and the share of hearsay is used up.
        case refused
    }

    private let capacity: Int
    private var candidates: [NodeID: Candidate] = [:]
    private var members = IndexedSet<NodeID>()
    private var groups = PrefixCounter<NetworkGroup>()
    private var hearsay: HearsayShares
    /// The number of candidates of each source.
    private var shares: [PeerSource.Kind: Int] = [:]
    /// What each source has offered since the start.
    var tallies: [PeerSource.Kind: SourceTally] = [:]
    /// Nodes that the candidate filter doesn't apply to.
    var unfiltered: Set<NodeID> = []

    /// The nodes that the operator wants.
    private(set) var statics: Set<NodeID> = []

    private var readyStatic = IndexedSet<NodeID>()
    private var readyUseful = IndexedSet<NodeID>()
    private var ready = PrefixSet()
    private var delayed = DeadlineHeap<NodeID>()
    /// When the next delayed candidate becomes ready.
    private(set) var nextReady: Instant?

    init(capacity: Int, hearsayPerPeer: Int) {
        self.capacity = max(1, capacity)
        hearsay = HearsayShares(limitPerPeer: hearsayPerPeer, capacity: max(1, capacity) / 4)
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

    /// How a node became known first; `operator` for a static one.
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

    /// A random ready node of the others, by network.
    func draw(random: inout NodeRandom) -> NodeID? { ready.randomElement(using: &random) }

    // MARK: Adding and removing

    /// Adds a node, or updates a known one.
    ///
    /// - Parameters:
    ///   - readyAt: when it may be dialed at the address; nil for now.
    ///   - failures: the number of recent failures of a node, by which the one to replace is chosen.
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
        let namedBy = source.namer
        if let namedBy {
            switch hearsay.room(for: namedBy) {
            case .none: return .refused
            case .replacing(let oldest): replaced = oldest
            case .free: break
            }
        }
        if replaced == nil, candidates.count >= capacity {
            replaced = worst(against: AddressProof(source), random: &random, failures: failures)
            if replaced == nil, namedBy != nil { return .refused }
        }
        if let replaced { remove(replaced) }
        candidates[id] = Candidate(
            contact: contact, proof: AddressProof(source), namedBy: namedBy, origin: PeerSource.Kind(source),
            isStatic: source == .operator, isUseful: isUseful, since: now, alternatives: contact.alternatives)
        if let namedBy { hearsay.insert(id, by: namedBy) }
        members.insert(id)
        shares[PeerSource.Kind(source), default: 0] += 1
        groups.add(contact.ip)
        schedule(id, at: readyAt)
        return .added(replacing: replaced)
    }

    private mutating func update(with contact: NodeContact, from source: ContactSource, readyAt: Instant?) {
        let id = contact.id
        let proof = AddressProof(source)
        guard proof > .hearsay, var known = candidates[id] else { return }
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
            removeFromHearsay(id)
            known.namedBy = nil
        }
        known.isStatic = known.isStatic || source == .operator
        candidates[id] = known
        guard !known.isBusy else { return }
        // A delay at one address doesn't apply to another.
        schedule(id, at: hasMoved || source == .operator ? readyAt : readyAt ?? delayed[id])
    }

    mutating func remove(_ id: NodeID) {
        removeFromHearsay(id)
        if let known = candidates.removeValue(forKey: id) {
            groups.remove(known.contact.ip)
            shares[known.origin, default: 0] -= 1
        }
        members.remove(id)
        statics.remove(id)
        removeFromReady(id)
        setDelay(of: id, until: nil)
    }

    private mutating func removeFromHearsay(_ id: NodeID) {
        if let peer = candidates[id]?.namedBy { hearsay.remove(id, by: peer) }
    }

    /// Of eight random candidates the one with the weakest proof; of equals one of the most crowded network group (by
    /// powers of two), of these the one with most failures. If a source has more than half of the candidates, only its
    /// own are replaced. Busy, static and useful candidates are never replaced, and
    /// hearsay only replaces hearsay. Nil if all eight are excluded.
    private func worst(
        against proof: AddressProof, random: inout NodeRandom, failures: (NodeID) -> Int
    ) -> NodeID? {
        // At most one source has more than half.
        let dominant = shares.first { $0.value > capacity / 2 }?.key
        var worst: (id: NodeID, proof: AddressProof, crowd: Int, failures: Int)?
        for _ in 0..<8 {
            guard let id = members.randomElement(using: &random), let candidate = candidates[id],
                !candidate.isBusy, !candidate.isStatic, !candidate.isUseful,
                proof == .hearsay
                    ? candidate.proof == .hearsay : dominant == nil || candidate.origin == dominant
            else { continue }
            let crowd = Int.bitWidth - groups.count(of: candidate.contact.ip).leadingZeroBitCount
            let failed = failures(id)
            let isWorse = worst.map { (candidate.proof, $0.crowd, $0.failures) < ($0.proof, crowd, failed) } ?? true
            if isWorse { worst = (id, candidate.proof, crowd, failed) }
        }
        return worst?.id
    }

    // MARK: What became of dials

    /// Notes that a dial has reached the node at the endpoint.
    mutating func noteReached(_ id: NodeID, at endpoint: Endpoint) {
        guard candidates[id]?.contact.tcpEndpoint == endpoint else { return }
        candidates[id]?.proof = .reached
        removeFromHearsay(id)
        candidates[id]?.namedBy = nil
    }

    /// Whether the endpoint of a candidate is only hearsay.
    func isHearsay(_ id: NodeID, at endpoint: Endpoint) -> Bool {
        guard let candidate = candidates[id], candidate.contact.tcpEndpoint == endpoint else { return false }
        return candidate.proof == .hearsay && !candidate.isStatic
    }

    /// Notes that a dial hasn't found the node at the endpoint. An earlier dial that did counts as an answer only.
    mutating func noteMissed(_ id: NodeID, at endpoint: Endpoint) {
        guard let candidate = candidates[id], candidate.contact.tcpEndpoint == endpoint else { return }
        candidates[id]?.proof = min(candidate.proof, .answered)
    }

    /// Moves a candidate to its next address after a dial has missed it; false if it has no other. Release it afterwards.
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

    /// The operator no longer asks for the node. It stays a candidate.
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

    /// The node is being dialed, or is connected.
    mutating func setBusy(_ id: NodeID, dialedAt: Instant? = nil) {
        guard candidates[id] != nil else { return }
        if let dialedAt { candidates[id]?.lastDial = dialedAt }
        candidates[id]?.isBusy = true
        removeFromReady(id)
        setDelay(of: id, until: nil)
    }

    /// The node may be dialed again, at the given moment or now.
    mutating func release(_ id: NodeID, at moment: Instant?) {
        guard candidates[id] != nil else { return }
        candidates[id]?.isBusy = false
        schedule(id, at: moment)
    }

    /// Makes the candidates ready whose delay is over.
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
    /// The other addresses that its record suggests. If a node uses one port for both protocols, and its datagrams come from another,
    /// then TCP is probably published there too.
    fileprivate var alternatives: [NodeContact] {
        guard let record, let own = record.tcpPort(for: ip) else { return [] }
        let ports = own == record.udpPort(for: ip) && udpPort != own && udpPort > 1_024 ? [own, udpPort] : [own]
        return [inOtherFamily(.all, port: \.tcpPort)].compactMap(\.self)
            + ports.filter { $0 != tcpPort && $0 != 0 }.map {
                NodeContact(publicKey: publicKey, id: id, ip: ip, udpPort: udpPort, tcpPort: $0)
            }
    }

    /// Whether the node's own record names the address too.
    fileprivate var isAtAddressOfRecord: Bool {
        guard let record else { return false }
        return ip.isV4
            ? record.ip == ip && record.tcp == tcpPort : record.ip6 == ip && (record.tcp6 ?? record.tcp) == tcpPort
    }
}
