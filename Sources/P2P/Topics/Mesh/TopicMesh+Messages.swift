package import StarlingDevP2P
package import StarlingSansIO

// Receiving, validating and relaying messages.
extension TopicMesh {
    /// The result of `received`.
    package enum Reception: Hashable, Sendable {
        /// New: the topic's owner validates it, then calls `validated`.
        case new
        /// Received before.
        case duplicate
        /// Ignored: the peer's score is too low, or this node doesn't have the topic.
        case ignored
    }

    /// Whether a message was received before, or is one of this node's own.
    package func hasSeen(_ id: TopicMessageID) -> Bool { seen.contains(id) }

    /// Whether a message is stored and was accepted, so that peers may request it.
    package func isAccepted(_ id: TopicMessageID) -> Bool { cache[id]?.isAccepted == true }

    /// Handles a message from a peer. Call it once for each copy.
    ///
    /// - Parameters:
    ///   - isPulled: the result of an earlier `arrived` for this message, if there was one.
    ///   - refuses: whether to send the mesh neighbours `dontWant` for a large message. Pass false if the content may
    ///     prove wrong, because they would then not send the right one. Pulling peers get `dontWant` either way.
    package mutating func received(
        _ id: TopicMessageID, bytes: Int, topic: Int, from peer: ConnectionID, isPulled: Bool = false,
        refuses: Bool = true, now: Instant
    ) -> Reception {
        guard let slot = slots[peer], isJoined(topic), score(slot) >= limits.graylistScore else { return .ignored }
        let promise = takePromise(id)
        guard seen.insert(id, now: now) else {
            cache[id]?.arrived(from: slot, promise)
            return .duplicate
        }
        var message = MeshMessage(topic: topic, bytes: bytes, beat: beat, arrived: now, source: slot)
        message.isPulled = isPulled || promise?.overdue.contains(slot) == true
        message.holders = refusals[id]
        message.arrived(from: slot, promise)
        keep(message, id)
        guard bytes >= limits.dontWantBytes else { return .new }
        var others = takeNoticed(topic)
        if refuses, let mesh = topics[topic]?.mesh { others = others.union(mesh) }
        others = others.subtracting(message.holders)
        if !others.isEmpty { actions.append(.dontWant(id, connections(others))) }
        return .new
    }

    /// Applies the verdict of the topic's owner on a message that was `new`. `later` changes nothing.
    ///
    /// - Parameters:
    ///   - isAnnounced: whether to announce an accepted message at heartbeats from now on. If not, call `announce`
    ///     later.
    ///   - isReported: whether a rejection is reported as an offence of the sender; false if the owner reports it
    ///     itself.
    package mutating func validated(
        _ id: TopicMessageID, _ verdict: TopicVerdict, isAnnounced: Bool = true, isReported: Bool = true
    ) {
        guard let message = cache[id], !message.isAccepted else { return }
        switch verdict {
        case .accept:
            if let source = message.source {
                topics[message.topic]?.change(source) {
                    $0.firstDeliveries = min($0.firstDeliveries + 1, limits.maxFirstDeliveries)
                }
            }
            forward(id, isAnnounced: isAnnounced)
        case .reject:
            // Only the sender is penalized. Peers that announced the message or sent `dontWant` may have rejected it
            // too.
            if let source = message.source {
                topics[message.topic]?.change(source) { $0.invalid += 1 }
                if isReported { offend(source, .invalidMessage) }
            }
        case .ignore, .later: break
        }
    }

    /// Sends a message of this node to all subscribers with at least `gossipScore`, in the mesh or not, so that the
    /// mesh neighbours can't censor it (gossipsub's flood publishing).
    package mutating func publish(_ id: TopicMessageID, bytes: Int, topic: Int, now: Instant) {
        enter(id, bytes: bytes, topic: topic, now: now)
        guard let message = cache[id], !message.isAccepted, let subscribers = topics[topic]?.subscribers else { return }
        let willing = PeerSet(subscribers.filter { score($0) >= limits.gossipScore })
        forward(id, to: willing.subtracting(message.holders), isAnnounced: true)
    }

    /// Relays a message that arrived outside the mesh, or that left the cache while it was being validated.
    package mutating func relay(_ id: TopicMessageID, bytes: Int, topic: Int, isAnnounced: Bool, now: Instant) {
        enter(id, bytes: bytes, topic: topic, now: now)
        validated(id, .accept, isAnnounced: isAnnounced)
    }

    /// Starts announcing a message that was accepted with `isAnnounced` false.
    package mutating func announce(_ id: TopicMessageID) {
        guard let message = cache[id], message.isAccepted, message.announcedFrom == nil else { return }
        cache[id]?.announcedFrom = beat
        hurry(id)
    }

    /// Announces a requested message at once: the mesh failed to deliver it, so others are probably waiting for it too.
    private mutating func hurry(_ id: TopicMessageID) {
        if limits.hurriesPulled, cache[id]?.isPulled == true, urgent.count < limits.maxWanted { urgent.append(id) }
    }

    /// Handles a message that has arrived in an incomplete form, such as a compact block. Call `received` once it is
    /// complete. Until then other announcers are still asked for it, because this copy may prove invalid.
    ///
    /// - Returns: whether this peer was asked for the message.
    package mutating func arrived(_ id: TopicMessageID, from peer: ConnectionID, now: Instant) -> Bool {
        guard let slot = slots[peer] else { return false }
        // Like `dontWant`: the peer has the message.
        if !seen.contains(id) { refusals.insert(slot, for: id, limit: limits.maxRefusals) }
        return keepPromise(id, slot, now: now)
    }

    /// Removes the sender of a message that was first received with wrong content, so that it gets no credit.
    package mutating func disowned(_ id: TopicMessageID) { cache[id]?.source = nil }

    /// Whether a peer's messages are processed: false if its score is too low.
    package func listens(to peer: ConnectionID) -> Bool {
        slots[peer].map { score($0) >= limits.graylistScore } ?? false
    }

    /// Records that a message was not sent to some peers. The owner announces it to them, and they may request it.
    package mutating func withheld(_ id: TopicMessageID, from peers: [ConnectionID]) {
        for slot in peers.compactMap({ slots[$0] }) {
            cache[id]?.receivers.remove(slot)
            cache[id]?.told.insert(slot)
        }
    }

    private mutating func keep(_ message: MeshMessage, _ id: TopicMessageID) {
        cache.insert(message, id)
        while let old = cache.evict(limits, beat: beat) { actions.append(.forget(old)) }
    }

    /// Adds a message that has no sender in the mesh.
    mutating func enter(_ id: TopicMessageID, bytes: Int, topic: Int, now: Instant) {
        guard isJoined(topic) else { return }
        _ = takePromise(id)
        cache[id]?.isLost = false
        guard cache[id] == nil else { return }
        seen.insert(id, now: now)
        var message = MeshMessage(topic: topic, bytes: bytes, beat: beat, arrived: now)
        message.holders = refusals[id]
        keep(message, id)
        if nextBeat == nil { nextBeat = now + limits.heartbeat }
    }

    private mutating func forward(_ id: TopicMessageID, isAnnounced: Bool) {
        guard let message = cache[id], let topic = topics[message.topic] else { return }
        let direct: PeerSet = direct.intersection(topic.subscribers).subtracting(message.holders)
        forward(id, to: spread(id, message, mesh: topic.mesh).union(direct), isAnnounced: isAnnounced)
    }

    private mutating func forward(_ id: TopicMessageID, to receivers: PeerSet, isAnnounced: Bool) {
        let receivers: PeerSet = announceToPiecePeers(id, among: receivers)
        cache[id]?.isAccepted = true
        cache[id]?.announcedFrom = isAnnounced ? beat : nil
        cache[id]?.receivers = receivers
        if isAnnounced { hurry(id) }
        if !receivers.isEmpty { actions.append(.send(id, connections(pulling.nearestFirst(receivers)))) }
    }
}
