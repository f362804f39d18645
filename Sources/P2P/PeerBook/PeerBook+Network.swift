import DevP2P
package import Primitives
package import SansIO

// Nodes that can't be dialed, and networks that come and go.
extension PeerBook {
    /// Whether a node is at the other end of a connection. A dial that hasn't reached it doesn't count.
    package func isConnected(_ id: NodeID) -> Bool { connections.links(of: id).contains { $0.phase != .opening } }

    /// The nodes that the operator wants, and that aren't connected, in order.
    package var missingStaticPeers: [NodeID] { candidates.statics.filter { !isConnected($0) }.sorted() }

    /// Whether one more node could connect.
    package var hasFreeSlot: Bool { peerCount < limits.maxPeers && inboundCount < limits.maxInbound }

    /// Whether dialing hasn't brought as many peers as an unreachable node wants.
    package var lacksPeers: Bool { hasFreeSlot && peerCount < limits.maxDialedIfUnreachable }

    /// Whether a connection that this node has dialed goes to the address.
    ///
    /// - Complexity: O(n) in the number of connections.
    package func hasDialed(_ ip: IPAddress) -> Bool { connections.hasDialed(ip) }

    /// This machine has another address, or has slept. Peers must answer soon; those that don't aren't blamed, and are dialed
    /// again at once. So are the nodes that couldn't be reached before.
    package mutating func networkChanged(now: Instant) {
        networkChange = now
        for link in connections.dialed where link.phase == .opening { close(link.connection, .networkError, now: now) }
        for link in connections.ready { demandAnswer(of: link.connection) }
        for id in backoff.resetThoseOfNetwork() where connections.links(of: id).isEmpty && ban(of: id, now: now) == nil
        {
            candidates.release(id, at: nil)
        }
    }

    func isNetworkNew(now: Instant) -> Bool { networkChange.map { now - $0 < .seconds(10) } ?? false }

    /// Whether a connection was opened before a change of the network that has just happened.
    func isOfFormerNetwork(_ link: ConnectionTable.Link, now: Instant) -> Bool {
        isNetworkNew(now: now) && networkChange.map { link.opened < $0 } == true
    }
}
