package import DevP2P
package import Primitives
package import SansIO

// Accepted connections that aren't peers yet.
extension PeerBook {
    /// Admits an accepted connection, or refuses it before anything is read from it.
    ///
    /// - Parameter isPunched: whether this node is punching a hole for that endpoint.
    /// - Returns: why it is refused; nil if it is admitted. From then on it counts.
    package mutating func admitInbound(
        _ connection: ConnectionID, from endpoint: Endpoint, isPunched: Bool = false, now: Instant
    ) -> InboundRefusal? {
        connections.expireRecentHosts(now: now)
        rotation.expireIdledSubnets(now: now)
        if let refusal = inboundRefusal(of: endpoint.ip, now: now)
            ?? makeRoom(for: endpoint.ip, in: .handshake, now: now)
        {
            emit(.inboundRefused(endpoint, refusal))
            return refusal
        }
        var link = ConnectionTable.Link(connection: connection, endpoint: endpoint, isInbound: true, since: now)
        link.isPunched = isPunched
        connections.open(link)
        return nil
    }

    /// Why an address may not connect now, however much room there is.
    private func inboundRefusal(of ip: IPAddress, now: Instant) -> InboundRefusal? {
        if standings.isBanned(ip, table, now: now) { return .addressBanned }
        return connections.isThrottled(ip) ? .throttled : nil
    }

    /// Whether there is room for one more pending connection.
    private enum Room {
        case free
        /// Another connection gives way. Without it, the newcomer would be refused with this reason.
        case replacing(ConnectionTable.Link, InboundRefusal)
        case none(InboundRefusal)
    }

    /// Evicts a pending connection for a newcomer if that is necessary: silent connections must not keep anybody out.
    ///
    /// - Returns: why there is no room; nil if there is now.
    mutating func makeRoom(
        for ip: IPAddress, in stage: ConnectionTable.Link.Stage, now: Instant
    ) -> InboundRefusal? {
        switch room(for: ip, in: stage, now: now) {
        case .free: return nil
        case .none(let refusal): return refusal
        case .replacing(let victim, let refusal):
            let event = PeerEvent.evicted(victim.endpoint, victim.node, for: refusal)
            close(victim.connection, .tooManyPeers, event: event, now: now)
            return nil
        }
    }

    /// The oldest pending connection of the most crowded network group gives way. A newcomer from that very group must
    /// wait until it has had `PeerLimits.handshakeGrace`, so that a burst of honest nodes doesn't evict itself.
    private func room(for ip: IPAddress, in stage: ConnectionTable.Link.Stage, now: Instant) -> Room {
        let refusal: InboundRefusal
        let crowd: [ConnectionTable.Link]
        let limit = stage == .handshake ? limits.maxPendingInbound : limits.maxPendingSessions
        if connections.pendingInboundCount(in: stage, from: ip) >= limits.maxPendingInboundPerAddress {
            refusal = .tooManyPendingFromAddress
            crowd = connections.pendingInbound { $0.stage == stage && $0.endpoint.ip == ip }
        } else if stage == .handshake, !ip.isLAN, connections.subnets.count(of: ip) >= limits.maxPeersPerSubnet {
            // After Hello, the newcomer itself is counted in its subnet already.
            refusal = .subnetFull
            crowd = connections.pendingInbound { Subnet($0.endpoint.ip) == Subnet(ip) }
        } else if connections.pendingInboundCount(in: stage) >= limit {
            refusal = .tooManyPending
            crowd = connections.mostCrowdedPendingInbound(in: stage)
        } else {
            return .free
        }
        guard let victim = crowd.first else { return .none(refusal) }
        let began = stage == .session ? victim.since : victim.opened
        let isSafe = NetworkGroup(ip) == NetworkGroup(victim.endpoint.ip) && now - began < limits.handshakeGrace
        return isSafe ? .none(refusal) : .replacing(victim, refusal)
    }
}
