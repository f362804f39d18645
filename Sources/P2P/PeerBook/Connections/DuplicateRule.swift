import Primitives
import SansIO

/// Decides which of two connections to the same node stays.
struct DuplicateRule {
    let limits: PeerLimits
    let localID: NodeID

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
