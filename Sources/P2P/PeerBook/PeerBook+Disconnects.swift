package import StarlingDevP2P
import StarlingNodeRecord
package import StarlingPrimitives
package import StarlingSansIO

// Disconnects and dial backoff.
extension PeerBook {
    /// Handles a dial whose TCP connection was refused or timed out.
    package mutating func dialFailed(_ connection: ConnectionID, now: Instant) {
        end(connection, nil, now: now)
    }

    /// Handles a dial that failed locally, for example because no socket was available. The node is redialed later, and
    /// no failure is counted against it.
    package mutating func dialPostponed(_ connection: ConnectionID, now: Instant) {
        guard let link = connections.close(connection), let id = link.node, connections.links(of: id).isEmpty else {
            return
        }
        candidates.release(id, at: now + limits.postponement)
    }

    /// Handles a closed connection. Has no effect if the book closed it.
    /// If an inbound connection fails before the node's identity is proven, only its subnet is penalized.
    package mutating func disconnected(_ connection: ConnectionID, _ cause: CloseCause, now: Instant) {
        if let link = connections[connection], let offence = cause.offence, !link.isRelayed, !link.isBrowser,
            !predatesNetworkChange(link, now: now)
        {
            // A key exchange can be replayed, so only an authenticated frame proves the identity.
            if link.phase != .opening, cause != .timeout(.hello), let id = link.node {
                if !table.isLapse(offence) { _ = penalize(offence, by: id, at: link.endpoint.ip, now: now) }
            } else if link.isInbound, !link.isPunched {
                penalizeSubnet(of: link.endpoint.ip, table[offence].points, now: now)
                if link.deferral != nil, offence == .badHandshake {
                    provisional.chargeHandshake(to: link.endpoint.ip, now: now)
                }
            }
        }
        end(connection, cause, now: now)
    }

    /// Handles a node that responds in discovery again at this address, after it had stopped.
    ///
    /// The backoff from dials that didn't reach it there is reset: either the node was offline, or the network was down.
    package mutating func returned(_ id: NodeID, to ip: IPAddress, now: Instant) {
        guard standings.ban(of: id, now: now) == nil, backoff.reset(id, unreachableAt: ip),
            connections.links(of: id).isEmpty
        else { return }
        candidates.release(id, at: nil)
    }

    /// Resets the backoff of a node that the admission policy may now allow.
    package mutating func retry(_ id: NodeID, now: Instant) {
        guard ban(of: id, now: now) == nil, connections.links(of: id).isEmpty else { return }
        backoff.reset(id)
        candidates.release(id, at: nil)
    }

    /// Removes a connection and schedules the next dial to its node.
    ///
    /// - Parameters:
    ///   - cause: nil for a dial whose TCP connection failed.
    ///   - isExplained: whether another event has already reported the reason.
    mutating func end(_ connection: ConnectionID, _ cause: CloseCause?, isExplained: Bool = false, now: Instant) {
        guard let link = connections.close(connection, cause) else { return }
        if !isExplained { emit(.ended(link, cause)) }
        guard let id = link.node, connections.links(of: id).isEmpty else { return }
        if link.isReady(for: Self.goodContactAge, now: now) { backoff.reset(id) }
        updateContact(of: link, now: now)
        if link.phase == .ready, contribution(of: link, now: now) == .blocks,
            !connections.ready.contains(where: { contribution(of: $0, now: now) == .blocks })
        {
            rotation.checkSoon(now: now)
        }
        let failure = cause.map { DialFailure($0, wasReady: link.phase == .ready) } ?? .unreachable
        guard !link.isInbound || candidates[id] != nil || failure.isPersistent else { return }
        if failure.mayBeLocalOutage, predatesNetworkChange(link, now: now) {
            candidates.release(id, at: nil)
        } else if failure == .unreachable, hasRecentNetworkChange(now: now) {
            // Routes are configured shortly after the address.
            candidates.release(id, at: now + .seconds(2))
        } else {
            postponeDial(to: id, after: failure, link, now: now)
        }
    }

    private mutating func postponeDial(
        to id: NodeID, after failure: DialFailure, _ link: ConnectionTable.Link, now: Instant
    ) {
        let wasReached = link.phase != .opening
        let quickRedials = contacts.contribution(of: id) == .blocks ? PeerLimits.quickRedials : 0
        var readyAt = backoff.recordFailure(
            failure, of: id, at: link.endpoint, wasReached: wasReached, maxDelay: maxDialDelay,
            quickRedials: (quickRedials, limits.restartDelay), random: &random, now: now)
        if let ban = standings.ban(of: id, now: now) { readyAt = max(readyAt, ban.until) }
        let isStatic = isStatic(id)
        let failures = backoff.failures(of: id)
        if isStatic { readyAt = min(readyAt, now + failure.staticDelay(after: link, failures, limits, now: now)) }
        let isUnverified = !wasReached && candidates.isUnverified(id, at: link.endpoint)
        let hasMoved = !wasReached && candidates[id].map { $0.contact.tcpEndpoint != link.endpoint } ?? false
        var hasUntriedAddress = false
        if !wasReached {
            candidates.recordUnreachable(id, at: link.endpoint)
            if candidates.useNextAddress(of: id, after: link.endpoint, in: reachable), let next = candidates[id] {
                backoff.move(id, to: next.contact.tcpEndpoint)
                hasUntriedAddress = failures <= next.alternatives.count
            }
        }
        emit(.backedOff(id, failure, until: hasUntriedAddress ? now : readyAt))
        // Only an unverified address is dropped, so that a peer can report a better one. Other nodes stay until they are evicted.
        if isUnverified, !isStatic, !hasUntriedAddress {
            candidates.remove(id)
            return emit(.candidateDropped(id, .givenUp(failures: failures)))
        }
        if failures >= quickRedials + PeerLimits.maxDialFailures { candidates.setUseful(id, false) }
        candidates.release(id, at: hasMoved || hasUntriedAddress ? nil : readyAt)
    }

    /// Caps the backoff while outbound slots are free: without peers at a minute, or longer if needed to stay at one
    /// dial per second across all candidates. Each outbound peer raises the cap.
    private var maxDialDelay: Duration? {
        lacksDialedPeers ? .seconds(max(60, candidates.count) * (1 + dialedCount)) : nil
    }
}

extension DialFailure {
    /// Whether the backoff applies even if the node isn't a candidate.
    fileprivate var isPersistent: Bool {
        switch self {
        case .useless, .wrongIdentity, .misbehaved: true
        case .unreachable, .badHandshake, .tooManyPeers, .alreadyConnected, .closed, .accused: false
        }
    }
}

extension PeerEvent {
    /// The event for a closed connection that no other event explains. `cause` is nil if the TCP connection failed.
    fileprivate static func ended(_ link: ConnectionTable.Link, _ cause: CloseCause?) -> PeerEvent {
        guard let cause else { return .dialFailed(link.endpoint, link.node) }
        if link.phase == .ready, let id = link.node { return .disconnected(id, cause) }
        return .handshakeEnded(link.endpoint, link.node, isInbound: link.isInbound, cause)
    }
}
