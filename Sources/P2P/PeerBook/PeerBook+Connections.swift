package import StarlingDevP2P
import StarlingEthCrypto
package import StarlingPrimitives
package import StarlingSansIO

// Connection setup, from the key exchange to an open session.
extension PeerBook {
    private var duplicates: DuplicateRule { DuplicateRule(limits: limits, localID: localID) }

    /// Handles a completed key exchange. With `defersSlot`, a lack of slots refuses the node only in `connected`.
    ///
    /// If two nodes have dialed each other, both keep the connection that the lower node ID dialed.
    ///
    /// - Returns: the disconnect reason; nil to continue.
    package mutating func identified(
        _ connection: ConnectionID, as key: PublicKey, defersSlot: Bool = false, now: Instant
    ) -> DisconnectReason? {
        guard let link = connections[connection] else { return .requested }
        let id = key.nodeID
        if link.deferral != nil { provisional.chargeHandshake(to: link.endpoint.ip, now: now) }
        if let deferral = link.deferral, !isOperatorPeer(id) {
            emit(.inboundRefused(link.endpoint, deferral.refusal))
            end(connection, .local(.tooManyPeers), isExplained: true, now: now)
            return .tooManyPeers
        }
        if let refusal = identityRefusal(of: id, link, now: now) {
            if refusal == .alreadyConnected { checkOldSessions(of: id, now: now) }
            return refuse(connection, id, refusal, now: now)
        }
        // Whether the node is behind is known only once its session is open.
        let refusal: PeerRefusal? = defersSlot ? nil : slotRefusal(of: id, link)
        if let refusal, !hasReplacement(for: link, as: id, isBehind: true, now: now) {
            return refuse(connection, id, refusal, now: now)
        }
        connections.identify(connection, as: id, now: now)
        candidates.setBusy(id)
        if !link.isInbound { candidates.recordReached(id, at: link.endpoint) }
        for other in connections.links(of: id) where duplicates.isWinner(link, over: other, node: id, now: now) {
            close(other.connection, .alreadyConnected, now: now)
        }
        return nil
    }

    /// Handles a Hello exchange that found a shared capability. The connection gets no slot until its session is open
    /// (`connected`), so that a silent node can't hold one.
    ///
    /// - Returns: the disconnect reason; nil to continue.
    package mutating func greeted(_ connection: ConnectionID, now: Instant) -> DisconnectReason? {
        guard let link = connections[connection], let id = link.node else { return .requested }
        guard link.phase == .identified else { return nil }
        let isLimited: Bool = link.isInbound && !link.isBrowser && !isOperatorPeer(id)
        if isLimited, evictPendingIfNeeded(for: link.endpoint.ip, in: .session, now: now) != nil {
            return refuse(connection, id, .tooManyPendingSessions, now: now)
        }
        connections.greet(connection, now: now)
        // Only now is it known that the key exchange wasn't a replay.
        if link.isInbound { expect(id, at: link.endpoint.ip) }
        for old in connections.links(of: id) where duplicates.hasMoved(from: old, to: link, now: now) {
            close(old.connection, .alreadyConnected, now: now)
        }
        return nil
    }

    /// Assigns a slot to a connection whose session is open: its capability handshake, if any, is done.
    ///
    /// - Parameter isBehind: whether the peer's advertised head is well below this node's.
    /// - Returns: the disconnect reason; nil if the node is now a peer.
    package mutating func connected(
        _ connection: ConnectionID, isBehind: Bool = false, now: Instant
    ) -> DisconnectReason? {
        guard let link = connections[connection], let id = link.node else { return .requested }
        guard link.phase != .ready else { return nil }
        if let refusal = slotRefusal(of: id, link), !replacePeer(for: link, as: id, isBehind: isBehind, now: now) {
            return refuse(connection, id, refusal, now: now)
        }
        connections.makeReady(connection, now: now)
        rotation.startIdlerChecks(dialedCount: connections.dialedCount, now: now)
        emit(.connected(id, isInbound: link.isInbound))
        return nil
    }

    /// Whether a pending dial would replace this connection if it succeeded within `PeerLimits.duplicateGrace`.
    package func isContested(_ connection: ConnectionID, now: Instant) -> Bool {
        duplicates.isContested(connection, in: connections, now: now)
    }

    /// Records why a session was refused, before the node is disconnected.
    ///
    /// - Parameters:
    ///   - label: the reason as a token for metrics (`PeerEvent.label`).
    ///   - reason: the human-readable reason.
    package mutating func sessionRefused(_ connection: ConnectionID, label: String, reason: String) {
        guard let id = connections[connection]?.node else { return }
        emit(.sessionRefused(id, label: label, reason: reason))
    }

    private mutating func refuse(
        _ connection: ConnectionID, _ id: NodeID, _ refusal: PeerRefusal, now: Instant
    ) -> DisconnectReason {
        emit(.refused(id, refusal))
        end(connection, .local(refusal.reason), isExplained: true, now: now)
        return refusal.reason
    }

    private func identityRefusal(of id: NodeID, _ link: ConnectionTable.Link, now: Instant) -> PeerRefusal? {
        if id == localID { return .isSelf }
        if let expected = link.node, expected != id { return .unexpectedIdentity }
        if let refusal = reputationRefusal(of: id, link, now: now) { return refusal }
        return duplicates.allows(link, as: id, in: connections, now: now) ? nil : .alreadyConnected
    }

    /// Returns why a node is refused because of its score, its subnet's score or its ID. Trusted and static nodes are
    /// exempt. Proven contacts (`KnownContacts.Entry.isProven`) are exempt from their subnet's score.
    private func reputationRefusal(of id: NodeID, _ link: ConnectionTable.Link, now: Instant) -> PeerRefusal? {
        guard !trusted.contains(id) else { return nil }
        let state = standings[id]?.state(table, now: now) ?? .clear
        if state == .banned || isBannedByOperator(id, at: link.endpoint.ip, now: now) { return .banned }
        guard !isStatic(id) else { return nil }
        if state == .excluded { return .excluded }
        if !hasEnoughWork(id) { return .insufficientWork }
        let ip = link.endpoint.ip
        guard link.isInbound, !ip.isLAN, !contacts.isProven(id) else { return nil }
        if subnetScores.isClosed(ip, table, now: now) { return .subnetClosed }
        let maxPeers = maxPeersPerSubnet(at: ip, now: now)
        return maxPeers < limits.maxPeersPerSubnet && connections.subnets.count(of: ip) > maxPeers ? .subnetFull : nil
    }

    private func slotRefusal(of id: NodeID, _ link: ConnectionTable.Link) -> PeerRefusal? {
        trusted.contains(id) ? nil : connections.slotRefusal(of: id, link, isStatic: isStatic(id), limits)
    }

    /// Probes the old sessions of a node that connects again: it may have lost them, for example in a power failure.
    /// Its next attempt succeeds once the old connection is found to be dead.
    private mutating func checkOldSessions(of id: NodeID, now: Instant) {
        for old in duplicates.oldSessions(of: id, in: connections, now: now) { demandAnswer(of: old) }
    }
}
