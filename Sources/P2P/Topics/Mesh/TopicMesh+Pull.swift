package import StarlingDevP2P
package import StarlingSansIO

// Pulling peers (`PullingPeers`): a message is pushed to them only while few nodes have it, and otherwise announced to
// them at once.
extension TopicMesh {
    /// Records that a peer pulls: it announces messages when it relays them, requests announced ones at once, and sends
    /// `dontWant` as soon as it has a message, before it has validated it.
    package mutating func peerPulls(_ peer: ConnectionID) {
        if let slot = slots[peer] { pulling.members.insert(slot) }
    }

    /// Records a round trip to a peer.
    package mutating func measured(_ peer: ConnectionID, roundTrip: Duration) {
        if let slot = slots[peer] { pulling.measured(slot, roundTrip) }
    }

    /// Requests a message again after its content proved wrong or was dropped. Pulling peers wouldn't push another
    /// copy.
    package mutating func lost(_ id: TopicMessageID, now: Instant) {
        disowned(id)
        guard let message = cache[id], !message.isAccepted else { return }
        cache[id]?.isLost = true
        for slot in message.announcers { noteAnnouncer(slot, of: id, now: now) }
    }

    /// Returns the pulling peers to notify with `dontWant` that a message has arrived, and counts it against
    /// `maxNotices`. They estimate from these notices how far the message has spread.
    mutating func takeNoticed(_ topic: Int) -> PeerSet {
        guard pulling.noticeCount < limits.maxNotices else { return PeerSet() }
        pulling.noticeCount += 1
        return pullers(in: topic)
    }

    /// Chooses the peers to push a message to, and announces it to the remaining pulling peers. A small message simply
    /// goes to the mesh, because its copies cost no more than announcements, and save round trips.
    ///
    /// - Returns: the peers to push the message to.
    mutating func spread(_ id: TopicMessageID, _ message: MeshMessage, mesh: PeerSet) -> PeerSet {
        let neighbours = mesh.subtracting(message.holders)
        guard !pulling.members.isEmpty, message.bytes >= limits.dontWantBytes, pulling.spreadCount < limits.maxSpread
        else { return neighbours }
        pulling.spreadCount += 1
        let pullers = pullers(in: message.topic)
        // If announcements may have been false, so may the peers' claims to have the message. Then pulling peers in the
        // mesh get a push too.
        let isWary = message.source == nil || message.isPulled || peers.contains { $0.penalty > 0 }
        var receivers = isWary ? neighbours : neighbours.subtracting(pullers)
        // If the message has no sender in the mesh, its age is unknown, so it isn't pushed beyond the mesh.
        if message.source != nil {
            receivers = receivers.union(pulling.worthPushing(pullers, holders: message.holders, limits))
        }
        // A peer's `dontWant` may be about wrong content, so it gets the announcement too.
        let others = pullers.subtracting(receivers).subtracting(message.told).subtracting(message.announcers)
        cache[id]?.told = message.told.union(others)
        for connection in connections(others) { actions.append(.have(message.topic, [id], connection)) }
        return receivers
    }

    /// Requests an announced message from a pulling peer at once. If an earlier such request was made, this peer's
    /// round trip must be less than half of the time that remains until that response is expected.
    mutating func rush(_ id: TopicMessageID, from slot: Int, now: Instant) {
        guard pulling.members.contains(slot), let roundTrip = pulling.roundTrip(slot), let promise = wanted[id],
            let connection = peers[slot].connection, peers[slot].penalty == 0,
            peers[slot].wanted < limits.maxWantedPerPeer, !promise.awaited.contains(slot),
            expected[id]?.deadline ?? now <= now, promise.expected.map({ now + roundTrip * 2 < $0 }) ?? true
        else { return }
        wanted[id]?.rushed.insert(slot)
        wanted[id]?.expected = now + roundTrip
        peers[slot].wanted += 1
        actions.append(.want([id], connection))
    }

    private func pullers(in topic: Int) -> PeerSet {
        let subscribed = pulling.members.intersection(topics[topic]?.subscribers ?? PeerSet())
        return PeerSet(subscribed.filter { score($0) >= limits.gossipScore })
    }
}
