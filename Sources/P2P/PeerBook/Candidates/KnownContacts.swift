import StarlingNodeRecord
import StarlingPrimitives
import StarlingSansIO

/// Good peers from this run and earlier ones, which let a restarted node connect without bootnodes.
///
/// When full, it evicts the contact with the lowest contribution, and among those the least recently seen.
struct KnownContacts: Sendable {
    struct Entry: Sendable {
        var contact: NodeContact
        var lastMet: Instant
        /// Whether it stayed connected for `PeerLimits.rotationAge`, which exempts it from its subnet's score.
        var isProven: Bool
        var contribution: Contribution
    }

    private let capacity: Int
    private(set) var entries: [NodeID: Entry] = [:]
    /// The anchors of the last run: peers that are dialed before all others, the most important first.
    private(set) var anchors: [NodeID] = []
    /// The anchors that haven't been dialed in this run, the most important last.
    private var undialedAnchors: [NodeID] = []

    init(capacity: Int) { self.capacity = max(1, capacity) }

    func isProven(_ id: NodeID) -> Bool { entries[id]?.isProven ?? false }

    /// The node's best contribution in any session.
    func contribution(of id: NodeID) -> Contribution { entries[id]?.contribution ?? .nothing }

    /// Adds or updates a contact. `isProven` and the contribution are never downgraded.
    ///
    /// - Complexity: O(1); O(n) if another contact is evicted.
    mutating func update(_ contact: NodeContact, isProven: Bool, contribution: Contribution, met: Instant) {
        let id = contact.id
        entries[id] = Entry(
            contact: contact, lastMet: met, isProven: isProven || self.isProven(id),
            contribution: max(contribution, self.contribution(of: id)))
        guard entries.count > capacity else { return }
        let worst = entries.min {
            ($0.value.contribution, $0.value.lastMet, $0.key) < ($1.value.contribution, $1.value.lastMet, $1.key)
        }
        if let worst { entries[worst.key] = nil }
    }

    /// Clears the contribution of a node that was idle in its latest session.
    mutating func clearContribution(of id: NodeID) { entries[id]?.contribution = .nothing }

    mutating func remove(_ id: NodeID) { entries[id] = nil }

    /// Sets the anchors of the last run, the most important first.
    mutating func setAnchors(_ ids: [NodeID]) {
        anchors = ids
        undialedAnchors = ids.reversed()
    }

    /// Removes and returns the next anchor to dial.
    mutating func popAnchor() -> NodeID? { undialedAnchors.popLast() }
}
