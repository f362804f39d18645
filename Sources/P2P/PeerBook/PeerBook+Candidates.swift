package import StarlingDevP2P
import StarlingEthCrypto
package import StarlingNodeRecord
package import StarlingPrimitives
package import StarlingSansIO

extension PeerBook {
    /// Adds or updates a dial candidate.
    ///
    /// - Returns: why the node was rejected; nil if it is a candidate, and for an unverified report of a known node.
    @discardableResult
    package mutating func addCandidate(
        _ contact: NodeContact, from source: ContactSource = .discv4, now: Instant
    ) -> CandidateRefusal? {
        // An unverified report of a known node is ignored without an event.
        if source.reporter != nil, candidates[contact.id] != nil || !connections.links(of: contact.id).isEmpty {
            return nil
        }
        let isNew = candidates[contact.id] == nil
        let refusal =
            candidateRefusal(of: contact, from: source, now: now) ?? insertCandidate(contact, from: source, now: now)
        if isNew { candidates.tallies[PeerSource.Kind(source), default: SourceTally()].note(refusal) }
        if let refusal { emit(.candidateRefused(contact.id, refusal)) }
        return refusal
    }

    /// Adds a static node and clears its offences. It is dialed before other nodes, and redialed indefinitely.
    ///
    /// - Returns: `isSelf` or `notDialable`; nil if it will be dialed.
    @discardableResult
    package mutating func addStatic(_ contact: NodeContact, now: Instant) -> CandidateRefusal? {
        guard contact.id != localID else { return .isSelf }
        guard contact.isDialable else { return .notDialable }
        pardon(contact.id, now: now)
        backoff.reset(contact.id)
        provisional.expect(contact.id, at: contact.ip)
        if candidates[contact.id] == nil { candidates.tallies[.operator, default: SourceTally()].note(nil) }
        return insertCandidate(contact, from: .operator, now: now)
    }

    /// Adds a static node whose host name isn't resolved yet. It can connect to this node in the meantime.
    package mutating func addStatic(named id: NodeID, now: Instant) {
        if id != localID, namedStatics.insert(id).inserted { pardon(id, now: now) }
    }

    /// Records an address that a trusted or static node may connect from. Other nodes are ignored.
    package mutating func expect(_ id: NodeID, at ip: IPAddress) {
        if isOperatorPeer(id) { provisional.expect(id, at: ip) }
    }

    /// Disconnects a static node and removes it from the candidates.
    package mutating func removeStatic(_ id: NodeID, now: Instant) {
        namedStatics.remove(id)
        candidates.clearStatic(id)
        removeTrusted(id)
        for link in connections.links(of: id) { close(link.connection, .requested, now: now) }
        if candidates[id] != nil { emit(.candidateDropped(id, .removed)) }
        candidates.remove(id)
    }

    /// Exempts nodes that the operator configured from the candidate filter, because their records may have no entry for the chain.
    package mutating func setUnfiltered(_ ids: [NodeID]) { candidates.unfiltered = Set(ids) }

    /// Trusts a node: it may connect even if all slots are taken, and no offence disconnects it.
    package mutating func addTrusted(_ id: NodeID, now: Instant) {
        trusted.insert(id)
        pardon(id, now: now)
    }

    /// Stops trusting a node, without disconnecting it.
    package mutating func removeTrusted(_ id: NodeID) {
        trusted.remove(id)
        if !isStatic(id) { provisional.forget(id) }
    }

    /// Returns why a node is rejected as a dial candidate; nil if it is acceptable.
    func candidateRefusal(of contact: NodeContact, from source: ContactSource, now: Instant) -> CandidateRefusal? {
        if contact.id == localID { return .isSelf }
        // A special-purpose address is accepted only if the node has responded from it.
        let hasAnswered = source == .discv4 || source == .discv5 || source == .bootnode
        if !contact.isDialable || !hasAnswered && RelayRules.isSpecial(contact.ip) { return .notDialable }
        if standings.ban(of: contact.id, now: now) != nil { return .banned }
        if isBannedByOperator(contact.id, at: contact.ip, now: now) { return .banned }
        if standings.isBanned(contact.ip, table, now: now), !isOperatorPeer(contact.id) { return .banned }
        if !hasEnoughWork(contact.id) { return .insufficientWork }
        return candidates.unfiltered.contains(contact.id) ? nil : candidateFilter?.refusal(of: contact.record)
    }

    /// Whether the ID has the required proof of work. Trusted and static nodes are exempt.
    func hasEnoughWork(_ id: NodeID) -> Bool {
        limits.minNodeIDWork <= 0 || isOperatorPeer(id) || id.work >= limits.minNodeIDWork
    }

    /// - Returns: `hearsayFull` if the quota for unverified addresses is full.
    private mutating func insertCandidate(
        _ contact: NodeContact, from source: ContactSource, now: Instant
    ) -> CandidateRefusal? {
        let id = contact.id
        let admission = candidates.add(
            contact, from: source, isUseful: contacts.contribution(of: id) == .blocks,
            readyAt: backoff.readyAt(id, at: contact.tcpEndpoint, now: now), now: now, random: &random
        ) {
            backoff.failures(of: $0)
        }
        switch admission {
        case .refused: return .hearsayFull
        case .updated: break
        case .added(let replaced):
            if let replaced { emit(.candidateDropped(replaced, .pushedOut)) }
            emit(.candidateAdded(id))
        }
        if !connections.links(of: id).isEmpty { candidates.setBusy(id) }
        return nil
    }
}

extension NodeContact {
    fileprivate var isDialable: Bool { tcpPort != 0 && !ip.isUnspecified && !ip.isMulticast }
}
