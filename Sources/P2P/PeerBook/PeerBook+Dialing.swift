package import StarlingDevP2P
package import StarlingNodeRecord
package import StarlingPrimitives
package import StarlingSansIO

/// The reason that a candidate isn't dialed now, in the order in which `PeerBook.checkDial` checks them.
package enum DialRefusal: Hashable, Sendable {
    /// All slots are taken, or enough dials are pending for the free ones. No other candidate is dialed either.
    case noSlot
    /// It is being dialed, or is connected.
    case alreadyConnected
    /// It no longer qualifies as a candidate.
    case notCandidate(CandidateRefusal)
    /// It was disconnected for its score, which hasn't decayed enough.
    case excluded
    /// Its subnet has reached the connection limit, which the subnet's score may have lowered.
    case subnetFull
    /// Its subnet has reached the limit on outbound connections.
    case dialedSubnetFull
    /// Its network group has reached the limit on outbound connections to nodes that have never delivered a block.
    case networkGroupFull
}

extension PeerBook {
    /// Starts the dials that are due. Each is pending until its result is reported with `identified`, `dialFailed`,
    /// `dialPostponed` or `disconnected`.
    ///
    /// - Parameters:
    ///   - isAllowed: applies the admission policy to a node. The flag is true if the node is static or trusted.
    ///   - nextConnection: allocates a connection ID.
    package mutating func startDials(
        now: Instant, isAllowed: (NodeContact, Bool) -> Bool = { _, _ in true }, nextConnection: () -> ConnectionID
    ) -> [DialTarget] {
        candidates.wake(now: now)
        var targets: [DialTarget] = []
        while connections.dialingCount < limits.maxActiveDials, let candidate = takeCandidate(now: now) {
            let id = candidate.contact.id
            guard isAllowed(candidate.contact, isOperatorPeer(id)) else {
                candidates.skipAddress(of: id, in: reachable, until: now + .seconds(30))
                continue
            }
            let target = DialTarget(
                connection: nextConnection(), id: id, publicKey: candidate.contact.publicKey,
                endpoint: candidate.contact.tcpEndpoint, isStatic: candidate.isStatic)
            candidates.setBusy(id, dialedAt: now)
            connections.open(
                .init(connection: target.connection, endpoint: target.endpoint, isInbound: false, node: id, since: now))
            emit(.dialing(id, target.endpoint, candidate.dialReason(trusted: trusted, contacts: contacts)))
            ramp.dialed(now: now)
            targets.append(target)
        }
        return targets
    }

    /// Why a candidate isn't dialed now; nil if it may be.
    ///
    /// Only `noSlot` and `alreadyConnected` apply to a static candidate, and only `alreadyConnected` if it is also
    /// trusted. No subnet limit applies to a trusted candidate.
    package func checkDial(_ id: NodeID, now: Instant) -> DialRefusal? {
        guard let candidate = candidates[id] else { return .notCandidate(.notDialable) }
        let ip = candidate.contact.ip
        if !hasSlotForDial(to: candidate) { return .noSlot }
        if !connections.links(of: id).isEmpty { return .alreadyConnected }
        if candidate.isStatic { return nil }
        if let refusal = candidateRefusal(of: candidate.contact, from: .discv4, now: now) {
            return .notCandidate(refusal)
        }
        if isOperatorPeer(id) { return nil }
        if standings[id]?.state(table, now: now) == .excluded { return .excluded }
        let maxPeers = contacts.isProven(id) ? limits.maxPeersPerSubnet : maxPeersPerSubnet(at: ip, now: now)
        if connections.subnets.count(of: ip) >= maxPeers { return .subnetFull }
        if connections.dialedSubnets.count(of: ip) >= limits.maxDialedPerSubnet { return .dialedSubnetFull }
        if contacts.contribution(of: id) < .blocks,
            untestedDialedCount(inGroupOf: ip, now: now) >= limits.maxUntestedDialedPerGroup
        {
            return .networkGroupFull
        }
        return nil
    }

    /// Draws candidates until one may be dialed. The others are postponed or dropped, a few at a time.
    private mutating func takeCandidate(now: Instant) -> CandidatePool.Candidate? {
        for _ in 0..<64 {
            guard let id = candidates.drawStatic(random: &random) ?? drawCandidate(now: now) else { return nil }
            switch checkDial(id, now: now) {
            case nil: return candidates[id]
            // A static node that waits for a slot must not block trusted ones, which need none.
            case .noSlot: return candidates.firstReadyStatic { trusted.contains($0) && checkDial($0, now: now) == nil }
            case .alreadyConnected: candidates.setBusy(id)
            case .notCandidate(.banned): candidates.skipAddress(of: id, in: reachable, until: now + .seconds(30))
            case .notCandidate(let refusal):
                emit(.candidateRefused(id, refusal))
                candidates.remove(id)
            case .excluded, .subnetFull, .dialedSubnetFull, .networkGroupFull:
                candidates.release(id, at: now + .seconds(30))
            }
        }
        return nil
    }

    /// A ready candidate that isn't static; nil if there is no slot for it.
    ///
    /// Anchors come first; then nodes that have delivered blocks, until they have their share of the dialed slots; then any other.
    private mutating func drawCandidate(now: Instant) -> NodeID? {
        guard hasDialedSlot else { return nil }
        while let id = contacts.popAnchor() { if candidates.isReady(id) { return id } }
        let dialed: [ConnectionTable.Link] = candidates.readyUsefulCount > 0 ? connections.dialed : []
        let useful: Int = dialed.count { contribution(of: $0, now: now) == .blocks }
        if useful < limits.maxPreferredDialed, let id = candidates.drawUseful(random: &random) { return id }
        return candidates.draw(random: &random) ?? candidates.drawUseful(random: &random)
    }

    private func hasSlotForDial(to candidate: CandidatePool.Candidate) -> Bool {
        guard candidate.isStatic else { return hasDialedSlot }
        return connections.peerCount + connections.dialingCount < limits.maxPeers
            || trusted.contains(candidate.contact.id) || yieldingPeer(toInbound: false) != nil
    }

    /// Whether there is a slot for one more dial. Twice as many dials as free slots run at a time, since many fail (go-ethereum p2p/dial.go).
    private var hasDialedSlot: Bool {
        guard lacksDialedPeers, dialedCount + connections.dialingCount < ramp.limit else { return false }
        return connections.dialingCount < min(2 * (dialedSlots - dialedCount), limits.maxActiveDials)
    }

    /// The number of dialed connections in the address's network group that aren't static and have never delivered a block; 0 for a local address.
    private func untestedDialedCount(inGroupOf ip: IPAddress, now: Instant) -> Int {
        guard !ip.isLAN else { return 0 }
        return connections.dialed.count { link in
            NetworkGroup(link.endpoint.ip) == NetworkGroup(ip) && contribution(of: link, now: now) < .blocks
                && !(link.node.map(isStatic) ?? false)
        }
    }
}

extension CandidatePool.Candidate {
    fileprivate func dialReason(trusted: Set<NodeID>, contacts: KnownContacts) -> DialReason {
        if isStatic { return .staticPeer }
        if trusted.contains(contact.id) { return .trustedPeer }
        return contacts.anchors.contains(contact.id) ? .anchor : .discovered
    }
}
