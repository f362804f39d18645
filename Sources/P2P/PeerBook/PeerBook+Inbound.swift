package import StarlingDevP2P
package import StarlingPrimitives
package import StarlingSansIO

// Admission of inbound connections.
extension PeerBook {
    /// Admits an accepted connection, or refuses it before anything is read from it. If it may be from a trusted or
    /// static node, the refusal is deferred until `identified` (`ProvisionalAdmission`).
    ///
    /// - Parameter isPunched: whether this node is hole punching to that endpoint.
    /// - Returns: why it is refused; nil if it is admitted, in which case it counts towards the limits.
    package mutating func admitInbound(
        _ connection: ConnectionID, from endpoint: Endpoint, isPunched: Bool = false, now: Instant
    ) -> InboundRefusal? {
        connections.expireRecentHosts(now: now)
        rotation.expireIdledSubnets(now: now)
        var link = ConnectionTable.Link(connection: connection, endpoint: endpoint, isInbound: true, since: now)
        link.isPunched = isPunched
        let stage: ConnectionTable.Link.Stage = link.isBrowser ? .browser : .handshake
        if let refusal = link.refusal(by: self, now: now) ?? evictPendingIfNeeded(for: endpoint.ip, in: stage, now: now)
        {
            link.deferral = deferRefusal(refusal, of: link, now: now)
            guard link.deferral != nil else {
                emit(.inboundRefused(endpoint, refusal))
                return refusal
            }
        }
        connections.open(link)
        return nil
    }

    /// Evicts a pending connection if a new one needs its place, so that silent connections can't lock others out.
    ///
    /// - Returns: why there is no capacity; nil if there is.
    mutating func evictPendingIfNeeded(
        for ip: IPAddress, in stage: ConnectionTable.Link.Stage, now: Instant
    ) -> InboundRefusal? {
        switch PendingCapacity(for: ip, in: stage, connections, limits, now: now, isExempt: { isOperatorPeer($0) }) {
        case .free: break
        case .none(let refusal): return refusal
        case .replacing(let victim, let refusal):
            if victim.node == nil, let deferral = deferRefusal(refusal, of: victim, now: now) {
                connections.makeProvisional(victim.connection, deferral)
            } else {
                evict(victim, for: refusal, now: now)
            }
        }
        return nil
    }

    /// Reserves a place for a connection that may be from a trusted or static node; nil if it is to be closed now.
    private mutating func deferRefusal(
        _ refusal: InboundRefusal, of link: ConnectionTable.Link, now: Instant
    ) -> ProvisionalAdmission.Deferral? {
        let count: Int = trusted.count + candidates.statics.count + namedStatics.count
        guard count > 0, !link.isBrowser,
            let deferral = provisional.deferral(of: refusal, from: link.endpoint.ip, now: now)
        else { return nil }
        let capacity: Int = ProvisionalAdmission.queueCapacity(operatorPeers: count)
        if let victim = PendingCapacity.provisionalVictim(
            isExpected: deferral.isExpected, connections, capacity: capacity)
        {
            evict(victim, for: .tooManyPending, now: now)
        }
        return deferral
    }

    private mutating func evict(_ victim: ConnectionTable.Link, for refusal: InboundRefusal, now: Instant) {
        close(victim.connection, .tooManyPeers, event: .evicted(victim.endpoint, victim.node, for: refusal), now: now)
    }
}

extension ConnectionTable.Link {
    /// Returns why the address is refused regardless of capacity.
    fileprivate func refusal(by book: PeerBook, now: Instant) -> InboundRefusal? {
        if book.manualBans.matches(nil, at: endpoint.ip, now: now) { return .addressBanned }
        if book.standings.isBanned(endpoint.ip, book.table, now: now) { return .addressBanned }
        return !isBrowser && book.connections.isThrottled(endpoint.ip) ? .throttled : nil
    }
}
