package import StarlingDevP2P
package import StarlingSansIO

// The mesh as the fallback for messages that travel over `st.piece/1`.
extension TopicMesh {
    /// Records that a message is being exchanged in pieces with these peers. The mesh doesn't request the message until
    /// `patience` has passed, and sends these peers an announcement instead of the full message.
    package mutating func expect(_ id: TopicMessageID, peers: [ConnectionID], patience: Duration, now: Instant) {
        guard !isAccepted(id) else { return }
        expected.insert(ExpectedMessages.Entry(id: id, peers: peers, deadline: now + patience), now: now)
        if wanted[id]?.awaited.isEmpty == true { wantedDeadlines.set(id, to: firstRequest(of: id, now: now)) }
    }

    /// Requests a message from its announcers after its pieces have proved unusable.
    package mutating func stopExpecting(_ id: TopicMessageID, now: Instant) {
        guard expected.remove(id) != nil, let promise = wanted[id], promise.awaited.isEmpty else { return }
        wantedDeadlines.set(id, to: now + limits.wantDelay)
        for slot in pulling.nearestFirst(promise.announcers) { rush(id, from: slot, now: now) }
    }

    /// Returns the time of the first request for a message that is announced now.
    func firstRequest(of id: TopicMessageID, now: Instant) -> Instant {
        max(now + limits.wantDelay, expected[id]?.deadline ?? now)
    }

    /// Announces a message to the receivers that are offered its pieces, and returns the other receivers.
    mutating func announceToPiecePeers(_ id: TopicMessageID, among receivers: PeerSet) -> PeerSet {
        // More announcements per heartbeat could exceed the peers' rate limits.
        guard let entry = expected.remove(id), let message = cache[id], pulling.spreadCount < limits.maxSpread else {
            return receivers
        }
        pulling.spreadCount += 1
        let skipped: PeerSet = receivers.intersection(PeerSet(entry.peers.compactMap { slots[$0] }))
        cache[id]?.told = message.told.union(skipped)
        for connection in connections(skipped) { actions.append(.have(message.topic, [id], connection)) }
        return receivers.subtracting(skipped)
    }
}
