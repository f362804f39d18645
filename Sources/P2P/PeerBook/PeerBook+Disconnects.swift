package import DevP2P
import NodeRecord
package import Primitives
package import SansIO

// The end of connections, and the delay before the next dial.
extension PeerBook {
    /// A dial has reached nobody: TCP was refused or timed out.
    package mutating func dialFailed(_ connection: ConnectionID, now: Instant) {
        end(connection, nil, now: now)
    }

    /// This machine couldn't make a dial, for instance for want of a socket. The node is dialed later, and that isn't
    /// counted as a failure of it.
    package mutating func dialPostponed(_ connection: ConnectionID, now: Instant) {
        guard let link = connections.close(connection), let id = link.node, connections.links(of: id).isEmpty else {
            return
        }
        candidates.release(id, at: now + limits.postponement)
    }

    /// A connection is closed. Ignored if the book has closed it itself.
    package mutating func disconnected(_ connection: ConnectionID, _ cause: CloseCause, now: Instant) {
        if let link = connections[connection], let offence = cause.offence, !link.isRelayed, !link.isBrowser,
            !isOfFormerNetwork(link, now: now)
        {
            // A key exchange proves no identity, since it can be replayed. A frame does.
            if link.phase != .opening, cause != .timeout(.hello), let id = link.node {
                if !table.isLapse(offence) { _ = judge(offence, by: id, at: link.endpoint.ip, now: now) }
            } else if link.isInbound, !link.isPunched {
                chargeSubnet(of: link.endpoint.ip, table[offence].points, now: now)
                if link.deferral != nil, offence == .badHandshake {
                    provisional.chargeHandshake(to: link.endpoint.ip, now: now)
                }
            }
        }
        end(connection, cause, now: now)
    }

    /// A node that had stopped answering in discovery answers again at this address.
    ///
    /// Dials that didn't find it there in the meantime are no reason to wait: either the node was away, or the network was
    /// interrupted.
    package mutating func returned(_ id: NodeID, to ip: IPAddress, now: Instant) {
        guard standings.ban(of: id, now: now) == nil, backoff.reset(id, missedAt: ip), connections.links(of: id).isEmpty
        else { return }
        candidates.release(id, at: nil)
    }

    /// Ends the delay before the next dial of a node that the admission policy may now allow.
    package mutating func retry(_ id: NodeID, now: Instant) {
        guard ban(of: id, now: now) == nil, connections.links(of: id).isEmpty else { return }
        backoff.reset(id)
        candidates.release(id, at: nil)
    }

    /// Removes a connection and sets when its node may be dialed again.
    ///
    /// - Parameters:
    ///   - cause: nil for a dial that has reached nobody.
    ///   - isExplained: whether another event has said why.
    mutating func end(_ connection: ConnectionID, _ cause: CloseCause?, isExplained: Bool = false, now: Instant) {
        guard let link = connections.close(connection) else { return }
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
        guard !link.isInbound || candidates[id] != nil || failure.isLasting else { return }
        if failure.mayBeOfNetwork, isOfFormerNetwork(link, now: now) {
            candidates.release(id, at: nil)
        } else if failure == .unreachable, isNetworkNew(now: now) {
            // Routes come a moment after the address.
            candidates.release(id, at: now + .seconds(2))
        } else {
            postponeDial(to: id, after: failure, link, now: now)
        }
    }

    private mutating func postponeDial(
        to id: NodeID, after failure: DialFailure, _ link: ConnectionTable.Link, now: Instant
    ) {
        let wasReached = link.phase != .opening
        var readyAt = backoff.recordFailure(
            failure, of: id, at: link.endpoint, wasReached: wasReached, maxDelay: maxDialDelay, random: &random,
            now: now)
        if contacts.contribution(of: id) == .blocks, failure.suggestsRestart(of: link, limits, now: now) {
            readyAt = min(readyAt, now + limits.restartDelay)
        }
        if let ban = standings.ban(of: id, now: now) { readyAt = max(readyAt, ban.until) }
        let isStatic = isStatic(id)
        let failures = backoff.failures(of: id)
        if isStatic { readyAt = min(readyAt, now + failure.staticDelay(after: link, failures, limits, now: now)) }
        let isUnfounded = !wasReached && candidates.isHearsay(id, at: link.endpoint)
        let hasMoved = !wasReached && candidates[id].map { $0.contact.tcpEndpoint != link.endpoint } ?? false
        var hasUntriedAddress = false
        if !wasReached {
            candidates.noteMissed(id, at: link.endpoint)
            if candidates.useNextAddress(of: id, after: link.endpoint, in: reachable), let next = candidates[id] {
                backoff.move(id, to: next.contact.tcpEndpoint)
                hasUntriedAddress = failures <= next.alternatives.count
            }
        }
        emit(.backedOff(id, failure, until: hasUntriedAddress ? now : readyAt))
        // Only an unverified address is dropped, so that a peer can name a better one. Other nodes stay until they are replaced.
        if isUnfounded, !isStatic, !hasUntriedAddress {
            candidates.remove(id)
            return emit(.candidateDropped(id, .givenUp(failures: failures)))
        }
        if failures >= PeerLimits.maxDialFailures { candidates.setUseful(id, false) }
        candidates.release(id, at: hasMoved || hasUntriedAddress ? nil : readyAt)
    }

    /// Limits the backoff while outbound slots are free: to a minute without peers, and to one dial a second for all candidates.
    private var maxDialDelay: Duration? {
        lacksDialedPeers ? .seconds(max(60, candidates.count) * (1 + dialedCount)) : nil
    }
}

extension DialFailure {
    /// Whether a dialed peer is gone without a reason: most likely it has restarted, and others will take its slots soon.
    /// The session must have lasted for `inboundThrottle`, else the node would refuse a dial so soon.
    fileprivate func suggestsRestart(of link: ConnectionTable.Link, _ limits: PeerLimits, now: Instant) -> Bool {
        self == .closed && !link.isInbound && link.isReady(for: limits.inboundThrottle, now: now)
    }

    /// Whether the delay applies even if the node isn't a candidate.
    fileprivate var isLasting: Bool {
        switch self {
        case .useless, .wrongIdentity, .misbehaved: true
        case .unreachable, .badHandshake, .tooManyPeers, .alreadyConnected, .closed, .accused: false
        }
    }
}

extension PeerEvent {
    /// The end of a connection that no other event explains; `cause` is nil for a dial that has reached nobody.
    fileprivate static func ended(_ link: ConnectionTable.Link, _ cause: CloseCause?) -> PeerEvent {
        guard let cause else { return .dialFailed(link.endpoint, link.node) }
        if link.phase == .ready, let id = link.node { return .disconnected(id, cause) }
        return .handshakeEnded(link.endpoint, link.node, isInbound: link.isInbound, cause)
    }
}
