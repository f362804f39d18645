import StarlingDevP2P
import StarlingPrimitives
import StarlingSansIO

// Applies the eviction decisions of `Rotation`.
extension PeerBook {
    /// A node's contribution as a peer. Until the session is `PeerLimits.idleAge` old, earlier sessions count too.
    func contribution(of link: ConnectionTable.Link, now: Instant) -> Contribution {
        let session = link.usefulness.contribution(table, now: now)
        guard let id = link.node, !link.isReady(for: limits.idleAge, now: now) else { return session }
        return max(session, contacts.contribution(of: id))
    }

    /// The peers that are nodes, or those that are browser tabs, ordered by connection.
    func slotHolders(areBrowsers: Bool = false, now: Instant) -> [SlotHolder] {
        connections.ready.compactMap { link in
            guard let id = link.node, link.isBrowser == areBrowsers else { return nil }
            return SlotHolder(link, as: id, in: self, now: now)
        }
    }

    /// Rotates out one peer at random.
    mutating func rotate(now: Instant) {
        rotation.scheduleRotation(random: &random, now: now)
        guard let peer = rotation.drawRotated(from: slotHolders(now: now), random: &random, now: now) else { return }
        emit(.rotated(peer.id))
        close(peer.connection, .uselessPeer, now: now)
    }

    /// Replaces dialed peers that are idle or unhelpful, and ends trials.
    mutating func replaceIdlers(now: Instant) {
        let peers = slotHolders(now: now)
        rotation.scheduleIdlerCheck(peers, now: now)
        guard rotation.nextIdlerCheck != nil else { return }
        let useful = candidates.readyUsefulCount
        for idler in rotation.takeDialedIdlers(from: peers, usefulCandidates: useful, now: now) {
            dropIdler(idler, .uselessPeer, now: now)
        }
        let rest = slotHolders(now: now)
        let trials = rotation.endingTrials(among: rest, readyCandidates: candidates.readyCount, now: now)
        let unhelpful = rotation.unhelpfulDialed(among: rest, now: now).prefix(candidates.readyCount)
        for peer in trials.isEmpty && !lacksDialedPeers ? Array(unhelpful) : trials {
            close(peer.connection, .tooManyPeers, event: .rotated(peer.id), now: now)
        }
    }

    /// Disconnects an idle peer, clears its earlier contributions, and records its subnet.
    private mutating func dropIdler(_ idler: SlotHolder, _ reason: DisconnectReason, now: Instant) {
        contacts.clearContribution(of: idler.id)
        candidates.setUseful(idler.id, false)
        rotation.recordIdleEviction(at: idler.ip, now: now)
        close(idler.connection, reason, event: .rotated(idler.id), now: now)
    }

    /// The newest peer to which `PeerLimits.discoveredPeersYield` applies. The oldest such peers, up to a twelfth of
    /// `maxPeers`, and after them any discoverable node's inbound peers, yield only to static peers that this node dials.
    func yieldingPeer(toInbound: Bool) -> ConnectionID? {
        guard limits.discoveredPeersYield else { return nil }
        let unasked = connections.ready.filter { !$0.isBrowser && $0.node.map(isOperatorPeer) == false }
        let dialed = unasked.filter { !$0.isInbound }.dropFirst(toInbound ? limits.maxPeers / 12 : 0).last
        return (dialed ?? (limits.isDiscoverable && !toInbound ? unasked.last : nil))?.connection
    }

    /// Whether a peer could be evicted to free a slot for the connection.
    func hasReplacement(for link: ConnectionTable.Link, as id: NodeID, isBehind: Bool, now: Instant) -> Bool {
        if link.displacedPeer(as: id, in: self) != nil {
            return true
        }
        guard link.isInbound, !link.isBrowser else { return false }
        let newcomer = Rotation.Newcomer(link, as: id, isBehind: isBehind, in: self, now: now)
        return rotation.replacement(for: newcomer, among: slotHolders(now: now), now: now) != nil
    }

    /// Evicts a peer to free a slot for the connection.
    ///
    /// - Returns: false if no peer can be evicted.
    mutating func replacePeer(for link: ConnectionTable.Link, as id: NodeID, isBehind: Bool, now: Instant) -> Bool {
        if let yielding = link.displacedPeer(as: id, in: self) {
            close(yielding, .tooManyPeers, now: now)
            return true
        }
        guard link.isInbound, !link.isBrowser else { return false }
        let peers = slotHolders(now: now)
        let newcomer = Rotation.Newcomer(link, as: id, isBehind: isBehind, in: self, now: now)
        guard let peer = rotation.takeReplacement(for: newcomer, among: peers, now: now) else { return false }
        if rotation.isIdle(peer, among: peers, now: now) {
            dropIdler(peer, .tooManyPeers, now: now)
        } else {
            close(peer.connection, .tooManyPeers, event: .rotated(peer.id), now: now)
        }
        return true
    }

}

extension Rotation.Newcomer {
    fileprivate init(_ link: ConnectionTable.Link, as id: NodeID, isBehind: Bool, in book: PeerBook, now: Instant) {
        let contribution = book.isIgnored(id, now: now) ? .nothing : book.contacts.contribution(of: id)
        self.init(id: id, ip: link.endpoint.ip, contribution: contribution, isBehind: isBehind)
    }
}

extension ConnectionTable.Link {
    fileprivate func displacedPeer(as id: NodeID, in book: PeerBook) -> ConnectionID? {
        !isBrowser && (isInbound || book.isStatic(id)) ? book.yieldingPeer(toInbound: isInbound) : nil
    }
}

extension SlotHolder {
    fileprivate init(_ link: ConnectionTable.Link, as id: NodeID, in book: PeerBook, now: Instant) {
        self.init(
            connection: link.connection, id: id, ip: link.endpoint.ip, kind: link.isInbound ? .inbound : .dialed,
            since: link.since, isExempt: book.isOperatorPeer(id) || !book.limits.rotatesPeers && !link.isBrowser,
            isIgnored: book.isIgnored(id, now: now), usefulness: link.usefulness,
            sessionContribution: link.usefulness.contribution(book.table, now: now),
            contribution: book.contribution(of: link, now: now))
    }
}
