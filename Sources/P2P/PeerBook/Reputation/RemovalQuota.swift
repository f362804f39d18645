import DevP2P
import Primitives
import SansIO

/// Limits how many peers a rule of judgement removes in a time. If this node's clock, line or view of the chain is
/// wrong, such a rule finds everybody guilty, and must not empty the peer set.
///
/// Nodes that are spared for now are reviewed every `reviewInterval`. Several nodes of one subnet count as one removal,
/// so that an attacker's identities don't use up the quota.
struct RemovalQuota: Sendable {
    private enum Party: Hashable, Sendable {
        case subnet(Subnet)
        case node(NodeID)

        init(_ id: NodeID, at ip: IPAddress?) {
            if let ip, !ip.isLAN { self = .subnet(Subnet(ip)) } else { self = .node(id) }
        }
    }

    private struct Removal: Sendable {
        let party: Party
        let at: Instant
    }

    static let reviewInterval = Duration.seconds(30)
    /// Removals that are kept for a rule.
    private static let maxRemovals = 1_024

    /// The share of the peers that a rule may remove within `window`.
    private let percent: Int
    private let window: Duration
    private var removals: [Offence: [Removal]] = [:]
    /// Nodes to review, in the order in which they were spared.
    private(set) var spared: [NodeID] = []
    /// Those of them that the operator has been told of.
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
        let parties = Set(recent.map(\.party))
        if parties.contains(Party(id, at: ip)) { return true }
        let share = (peerCount + recent.count) * percent / 100
        return parties.count < max(1, share)
    }

    mutating func recordRemoval(by rule: Offence, of id: NodeID, at ip: IPAddress?, now: Instant) {
        let removal = Removal(party: Party(id, at: ip), at: now)
        removals[rule] = recentRemovals(by: rule, now: now).suffix(Self.maxRemovals - 1) + [removal]
    }

    /// Records a removal if the quota permits it and another peer remains. Returns whether it did.
    mutating func claim(_ rule: Offence, _ id: NodeID, at ip: IPAddress, peerCount: Int, now: Instant) -> Bool {
        guard peerCount > 1, permits(rule, id, at: ip, peerCount: peerCount, now: now) else { return false }
        recordRemoval(by: rule, of: id, at: ip, now: now)
        return true
    }

    /// Notes a node to be reviewed.
    ///
    /// - Returns: whether to tell the operator: once for each node, and only if it is still there at a review. Many
    ///   leave before that for another reason.
    mutating func spare(_ id: NodeID, now: Instant) -> Bool {
        guard spared.contains(id) else {
            spared.append(id)
            nextReview = nextReview ?? now + Self.reviewInterval
            return false
        }
        guard let due = nextReview, due <= now else { return false }
        return reported.insert(id).inserted
    }

    /// The node is gone, or no longer has to go.
    mutating func forgetSpared(_ id: NodeID) {
        spared.removeAll { $0 == id }
        reported.remove(id)
    }

    /// Sets the time of the next review, after one.
    mutating func scheduleReview(now: Instant) { nextReview = spared.isEmpty ? nil : now + Self.reviewInterval }

    private func recentRemovals(by rule: Offence, now: Instant) -> [Removal] {
        (removals[rule] ?? []).filter { now - $0.at < window }
    }
}
