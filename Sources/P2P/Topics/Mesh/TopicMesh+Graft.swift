package import StarlingDevP2P
package import StarlingSansIO

// Mesh membership.
extension TopicMesh {
    /// Handles a graft: a peer has added this node to its mesh of a topic, and expects the same in return.
    package mutating func receivedGraft(_ topic: Int, from peer: ConnectionID, now: Instant, random: inout NodeRandom) {
        guard let slot = slots[peer], isJoined(topic), let state = topics[topic] else { return }
        guard !state.mesh.contains(slot) else { return }
        let standing = state.standing(slot)
        // The pruning side starts the backoff when it sends the prune, and the other side when it receives it. So near
        // the end, the backoff may already be over for the peer.
        if standing.isBackedOff(now + limits.graftGrace) {
            let hasCrossed = standing.prunedAt.map { now - $0 < limits.graftGrace } ?? false
            // A backoff from the peer's own prune is no evidence, because a bad link may have delayed that prune
            // arbitrarily.
            let isDemanded: Bool = standing.demandedUntil.map { now + limits.graftGrace < $0 } ?? false
            if isDemanded, !hasCrossed { offend(slot, .backoffBreach, penalty: 1) }
            return prune(slot, from: topic, backoff: limits.pruneBackoff, now: now)
        }
        let hasRoom = state.mesh.count < limits.maxDegree || peers[slot].isOutbound
        guard hasRoom, score(slot) >= 0, !leaves.contains(slot) else {
            let others = score(slot) >= 0 ? substitutes(for: slot, in: topic, random: &random) : []
            return prune(slot, from: topic, backoff: limits.pruneBackoff, instead: others, now: now)
        }
        topics[topic]?.subscribers.insert(slot)
        add(slot, to: topic, now: now)
    }

    /// Handles a prune: a peer has removed this node from its mesh of a topic.
    ///
    /// - Returns: whether the contacts in the prune can be used.
    package mutating func receivedPrune(
        _ topic: Int, backoff: Duration, from peer: ConnectionID, now: Instant
    ) -> Bool {
        guard let slot = slots[peer], isJoined(topic) else { return false }
        let wasIn = topics[topic]?.mesh.contains(slot) == true
        topics[topic]?.mesh.remove(slot)
        let wait = min(max(backoff, .zero), limits.maxBackoff)
        topics[topic]?.change(slot) { standing in
            standing.graftedAt = nil
            if wasIn { standing.prunedAt = now }
            standing.backoffUntil = max(standing.backoffUntil ?? now, now + wait)
        }
        return score(slot) >= limits.contactScore
    }

    func mayGraft(_ slot: Int, in topic: Int, now: Instant) -> Bool {
        topics[topic]?.standing(slot).isBackedOff(now) == false && score(slot) >= 0 && !leaves.contains(slot)
    }

    mutating func graft(_ slot: Int, in topic: Int, now: Instant) {
        guard let connection = peers[slot].connection else { return }
        add(slot, to: topic, now: now)
        actions.append(.graft(topic, connection))
    }

    /// Removes a peer from a mesh if it is there, and sends it a prune.
    mutating func prune(
        _ slot: Int, from topic: Int, backoff: Duration, instead: [ConnectionID] = [], now: Instant
    ) {
        guard let connection = peers[slot].connection else { return }
        // Only a peer that was in the mesh can send a graft that crosses the prune. A peer whose graft is refused
        // already knows of the backoff.
        let wasIn = topics[topic]?.mesh.contains(slot) == true
        topics[topic]?.mesh.remove(slot)
        topics[topic]?.change(slot) { standing in
            standing.graftedAt = nil
            if wasIn { standing.prunedAt = now }
            standing.backoffUntil = max(standing.backoffUntil ?? now, now + backoff)
            standing.demandedUntil = max(standing.demandedUntil ?? now, now + backoff)
        }
        actions.append(.prune(topic, connection, backoff: backoff, instead: instead))
    }

    /// Other subscribers that a pruned peer may try instead. This node has dialed them, so it knows their addresses.
    func substitutes(for slot: Int, in topic: Int, random: inout NodeRandom) -> [ConnectionID] {
        guard let subscribers = topics[topic]?.subscribers, !leaves.contains(slot) else { return [] }
        let known = subscribers.filter { $0 != slot && peers[$0].isOutbound && score($0) >= 0 }
        return known.shuffled(using: &random).prefix(TopicLimits.maxContacts).compactMap { peers[$0].connection }
    }

    private mutating func add(_ slot: Int, to topic: Int, now: Instant) {
        topics[topic]?.mesh.insert(slot)
        topics[topic]?.change(slot) { $0.graftedAt = now }
    }
}
