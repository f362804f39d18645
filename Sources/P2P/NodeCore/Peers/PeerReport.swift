import DevP2P
package import Discovery
import NodeRecord
package import PeerBook
package import Primitives
import SansIO
import StarlingAdmission

/// Everything that a node knows about another one, for the operator.
package struct PeerReport: Sendable {
    package let id: NodeID
    package let status: DialStatus
    package let tableEntry: TableEntry?
    /// The decisions about it that the journal still has, the oldest first.
    package let events: [PeerJournal.Entry]
}

extension NodeCore {
    package func report(on id: NodeID) -> PeerReport {
        let entry = discovery.table[id]
        var status = peers.dialStatus(of: id, discovered: entry?.contact, now: now)
        if !status.isConnected, let refusal = hosts.gate?.capability.refusals.entries.first(where: { $0.id == id }) {
            status.summary += "; the admission policy last refused it: \(refusal.reason)"
        }
        return PeerReport(
            id: id, status: status, tableEntry: entry, events: journal.newest(.max).filter { $0.event.node == id })
    }

    /// The known nodes whose IDs begin with these lowercase hex digits.
    package func nodes(withPrefix prefix: String) -> Set<NodeID> {
        let ids =
            peers.knownIDs + discovery.table.entries.map(\.contact.id) + journal.newest(.max).compactMap(\.event.node)
        return Set(ids).filter { $0.hex.hasPrefix(prefix) }
    }

    /// `PeerBook.obstacle(to:now:)`.
    package func obstacle(to change: BanChange) -> String? { peers.obstacle(to: change, now: now) }
}
