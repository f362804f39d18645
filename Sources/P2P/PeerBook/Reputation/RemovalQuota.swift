import StarlingDevP2P
import StarlingPrimitives
import StarlingSansIO

/// Limits how many peers a subjective rule can remove per time window. If this node's clock, link or view of the chain
/// is wrong, such a rule matches every peer, and must not empty the peer set.
///
/// A node whose removal is deferred is *spared*, and reviewed every `reviewInterval`. Nodes in one subnet count as one
/// removal, so that Sybil identities can't exhaust the quota. The quota is at least one removal per window, but the
/// last peer is never removed (`claim`, `PeerBook.exhaustedRule`).
struct RemovalQuota: Sendable {
    private enum Origin: Hashable, Sendable {
        case subnet(Subnet)
        case node(NodeID)

        init(_ id: NodeID, at ip: IPAddress?) {
            if let ip, !ip.isLAN { self = .subnet(Subnet(ip)) } else { self = .node(id) }
        }
    }

    private struct Removal: Sendable {
        let origin: Origin
        let at: Instant
    }

    static let reviewInterval = Duration.seconds(30)
    /// The maximum number of removals remembered per rule.
    private static let maxRemovals = 1_024

    /// The share of the peers that a rule may remove within `window`.
    private let percent: Int
    private let window: Duration
    private var removals: [Offence: [Removal]] = [:]
    /// Nodes to review, in the order in which they were spared.
    private(set) var spared: [NodeID] = []
    /// The spared nodes that have been reported to the operator.
    private var reported: Set<NodeID> = []
    /// When to review the spared nodes; nil if there are none.
    private(set) var nextReview: Instant?

    /// A quota with the table's `removalPercent` and `removalWindowSeconds`.
    init(_ table: ReputationTable) {
        percent = table[.removalPercent]
        window = .seconds(table[.removalWindowSeconds])
    }

    /// Whether a rule may remove one more node.
    ///
    /// - Parameter peerCount: the number of peers, the node included.
    func permits(_ rule: Offence, _ id: NodeID, at ip: IPAddress?, peerCount: Int, now: Instant) -> Bool {
        let recent = recentRemovals(by: rule, now: now)
        let origins = Set(recent.map(\.origin))
        if origins.contains(Origin(id, at: ip)) { return true }
        let share = (peerCount + recent.count) * percent / 100
        return origins.count < max(1, share)
    }

    mutating func recordRemoval(by rule: Offence, of id: NodeID, at ip: IPAddress?, now: Instant) {
        let removal = Removal(origin: Origin(id, at: ip), at: now)
        removals[rule] = recentRemovals(by: rule, now: now).suffix(Self.maxRemovals - 1) + [removal]
    }

    /// Records a removal if the quota permits it and another peer remains. Returns whether it did.
    mutating func claim(_ rule: Offence, _ id: NodeID, at ip: IPAddress, peerCount: Int, now: Instant) -> Bool {
        guard peerCount > 1, permits(rule, id, at: ip, peerCount: peerCount, now: now) else { return false }
        recordRemoval(by: rule, of: id, at: ip, now: now)
        return true
    }

    /// Schedules a node for review.
    ///
    /// - Returns: whether to report it to the operator. Each node is reported once, and only if it is still connected
    ///   at a review, because many leave earlier for other reasons.
    mutating func spare(_ id: NodeID, now: Instant) -> Bool {
        guard spared.contains(id) else {
            spared.append(id)
            nextReview = nextReview ?? now + Self.reviewInterval
            return false
        }
        guard let due = nextReview, due <= now else { return false }
        return reported.insert(id).inserted
    }

    /// Cancels the review of a node that has disconnected or no longer needs to be removed.
    mutating func forgetSpared(_ id: NodeID) {
        spared.removeAll { $0 == id }
        reported.remove(id)
    }

    /// Schedules the next review. Call it after each review.
    mutating func scheduleReview(now: Instant) { nextReview = spared.isEmpty ? nil : now + Self.reviewInterval }

    private func recentRemovals(by rule: Offence, now: Instant) -> [Removal] {
        (removals[rule] ?? []).filter { now - $0.at < window }
    }
}
