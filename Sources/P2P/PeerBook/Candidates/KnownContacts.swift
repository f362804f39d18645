import NodeRecord
import Primitives
import SansIO

/// Good peers of this run and earlier ones: with them a restarted node needs no bootnodes.
///
/// Bounded: of the contacts with the smallest contribution the one that was met longest ago goes first.
struct KnownContacts: Sendable {
    struct Entry: Sendable {
        var contact: NodeContact
        var lastMet: Instant
        /// Whether it was a peer for `PeerLimits.rotationAge`. Then the score of its subnet doesn't count against it.
        var isProven: Bool
        var contribution: Contribution
    }

    private let capacity: Int
    private(set) var entries: [NodeID: Entry] = [:]
    /// The anchors of the last run: peers that are dialed before all others, the most important first.
    private(set) var anchors: [NodeID] = []
    /// Those of them that this run hasn't dialed yet, the most important last.
    private var undialedAnchors: [NodeID] = []

    init(capacity: Int) { self.capacity = max(1, capacity) }

    func isProven(_ id: NodeID) -> Bool { entries[id]?.isProven ?? false }

    /// The best that the node has contributed in any session.
    func contribution(of id: NodeID) -> Contribution { entries[id]?.contribution ?? .nothing }

    /// Adds a contact or updates it. A proof and a contribution of earlier sessions stay.
    ///
    /// - Complexity: O(1); O(n) if another contact has to go.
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

    /// Forgets what a node has contributed: it was a peer once more and has contributed nothing.
    mutating func clearContribution(of id: NodeID) { entries[id]?.contribution = .nothing }

    mutating func remove(_ id: NodeID) { entries[id] = nil }

    /// Sets the anchors of the last run, the most important first.
    mutating func setAnchors(_ ids: [NodeID]) {
        anchors = ids
        undialedAnchors = ids.reversed()
    }

    /// Takes the next anchor to dial.
    mutating func popAnchor() -> NodeID? { undialedAnchors.popLast() }
}
