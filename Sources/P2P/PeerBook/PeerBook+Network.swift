import StarlingDevP2P
package import StarlingPrimitives
package import StarlingSansIO

// Support for NAT traversal and network changes.
extension PeerBook {
    /// Whether there is a connection to the node whose key exchange is done.
    package func isConnected(_ id: NodeID) -> Bool { connections.links(of: id).contains { $0.phase != .opening } }

    /// The static nodes that aren't connected, sorted by ID.
    package var missingStaticPeers: [NodeID] { candidates.statics.filter { !isConnected($0) }.sorted() }

    /// Whether one more node could connect.
    package var hasFreeSlot: Bool { peerCount < limits.maxPeers && inboundCount < limits.maxInbound }

    /// Whether there is a free slot, and the node has fewer peers than it would dial if it were unreachable.
    package var lacksPeers: Bool { hasFreeSlot && peerCount < limits.maxDialedIfUnreachable }

    /// Whether there is an outbound connection to the address.
    ///
    /// - Complexity: O(n) in the number of connections.
    package func hasDialed(_ ip: IPAddress) -> Bool { connections.hasDialed(ip) }

    /// Handles a change of the local address, or a wake from sleep. All peers are probed. Those that don't respond
    /// aren't penalized, and are redialed immediately, as are the nodes that were unreachable before.
    package mutating func networkChanged(now: Instant) {
        networkChange = now
        for link in connections.dialed where link.phase == .opening { close(link.connection, .networkError, now: now) }
        for link in connections.ready { demandAnswer(of: link.connection) }
        for id in backoff.resetAfterLocalOutage()
        where connections.links(of: id).isEmpty && ban(of: id, now: now) == nil {
            candidates.release(id, at: nil)
        }
    }

    func hasRecentNetworkChange(now: Instant) -> Bool { networkChange.map { now - $0 < .seconds(10) } ?? false }

    /// Whether a connection was opened before a recent network change.
    func predatesNetworkChange(_ link: ConnectionTable.Link, now: Instant) -> Bool {
        hasRecentNetworkChange(now: now) && networkChange.map { link.opened < $0 } == true
    }
}
