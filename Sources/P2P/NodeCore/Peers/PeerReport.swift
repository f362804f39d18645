import StarlingAdmission
import StarlingDevP2P
package import StarlingDiscovery
import StarlingNodeRecord
package import StarlingPeerBook
package import StarlingPrimitives

/// Everything that a node knows about another one, for the operator.
package struct PeerReport: Sendable {
    package let id: NodeID
    package let status: DialStatus
    package let tableEntry: TableEntry?
    /// The decisions about it that the journal still has, the oldest first.
    package let events: [PeerJournal.Entry]

    package init(of id: NodeID, in core: NodeCore) {
        self.id = id
        tableEntry = core.discovery.table[id]
        var status = PeerInspector(core.peers).dialStatus(of: id, discovered: tableEntry?.contact, now: core.now)
        if !status.isConnected, let refusal = core.hosts.gate?.capability.refusals.entries.first(where: { $0.id == id })
        {
            status.summary += "; the admission policy last refused it: \(refusal.reason)"
        }
        self.status = status
        events = core.journal.newest(.max).filter { $0.event.node == id }
    }

    /// The known nodes whose IDs begin with these lowercase hex digits.
    package static func nodes(withPrefix prefix: String, in core: NodeCore) -> Set<NodeID> {
        Set(PeerInspector(core.peers).knownIDs).union(core.discovery.table.entries.map(\.contact.id)).union(
            core.journal.newest(.max).compactMap(\.event.node)
        ).filter { $0.hex.hasPrefix(prefix) }
    }
}

extension BanChange {
    package func obstacle(in core: NodeCore) -> String? { obstacle(in: core.peers, now: core.now) }
}
