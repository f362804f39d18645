import StarlingDevP2P
import StarlingPrimitives
import StarlingSansIO

/// Decides which of two connections to the same node is kept.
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

    /// Whether a reconnecting node must have lost its old session: both connections are inbound, or its address
    /// changed.
    func hasMoved(from old: ConnectionTable.Link, to link: ConnectionTable.Link, now: Instant) -> Bool {
        limits.followsMovedPeers && link.isInbound && !link.endpoint.ip.isLAN && !link.isRelayed
            && old.isReady(for: limits.duplicateGrace, now: now)
            && (old.isInbound || old.endpoint.ip != link.endpoint.ip)
    }

    /// Whether a connection that was just identified replaces another one to the same node.
    ///
    /// Both ends reach the same result, because it depends only on the node IDs and directions. A session that has been
    /// open for `PeerLimits.duplicateGrace` is kept: either the duplicate is an error, or the old connection is dead
    /// (`checkOldSessions`). A dial that is still `opening` neither wins nor loses, because it may never connect.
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
