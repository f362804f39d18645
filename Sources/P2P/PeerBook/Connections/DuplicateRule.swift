import DevP2P
import Primitives
import SansIO

/// Decides which of two connections to the same node stays.
struct DuplicateRule {
    let limits: PeerLimits
    let localID: NodeID

    /// Whether a connection that was just identified may continue, given the other connections to that node.
    func allows(_ link: ConnectionTable.Link, as id: NodeID, in table: ConnectionTable, now: Instant) -> Bool {
        table.links(of: id).allSatisfy {
            $0.connection == link.connection || $0.phase == .opening || isWinner(link, over: $0, node: id, now: now)
                || hasMoved(from: $0, to: link, now: now)
        }
    }

    /// Returns a node's sessions that are too old to be replaced by a simultaneous dial.
    func oldSessions(of id: NodeID, in table: ConnectionTable, now: Instant) -> [ConnectionID] {
        table.links(of: id).filter { $0.isReady(for: limits.duplicateGrace, now: now) }.map(\.connection)
    }

    func isContested(_ connection: ConnectionID, in table: ConnectionTable, now: Instant) -> Bool {
        guard let link = table[connection], let id = link.node else { return false }
        return table.links(of: id).contains { isWinner($0, over: link, node: id, now: now) }
    }

    /// Whether a node that connects again must have lost its old session: it has dialed twice, or it has another address.
    func hasMoved(from old: ConnectionTable.Link, to link: ConnectionTable.Link, now: Instant) -> Bool {
        limits.followsMovedPeers && link.isInbound && !link.endpoint.ip.isLAN && !link.isRelayed
            && old.isReady(for: limits.duplicateGrace, now: now)
            && (old.isInbound || old.endpoint.ip != link.endpoint.ip)
    }

    /// Whether a connection that was just identified replaces another one to the same node.
    ///
    /// Both ends get the same answer, since it depends on the ids and directions only. Once a session has been open for
    /// `PeerLimits.duplicateGrace`, it stays: then a duplicate is an error, or the old connection is dead
    /// (`checkOldSessions`). A dial without a TCP connection (`opening`) neither wins nor loses: it may never connect.
    func isWinner(
        _ link: ConnectionTable.Link, over other: ConnectionTable.Link, node id: NodeID, now: Instant
    ) -> Bool {
        guard link.isInbound != other.isInbound, !other.isReady(for: limits.duplicateGrace, now: now) else {
            return false
        }
        let dialer = link.isInbound ? id : localID
        return dialer == min(id, localID)
    }
}
