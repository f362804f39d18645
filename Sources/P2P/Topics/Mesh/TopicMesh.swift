package import StarlingDevP2P
package import StarlingSansIO

/// A gossip mesh: gossipsub v1.0 to v1.2, with a different wire format.
///
/// A node relays messages in full to its mesh neighbours, and announces them to some other peers, which may request
/// them.
///
///     a peer subscribes     -> graft, prune              -> the topic's mesh, adjusted at each heartbeat
///     a message arrives     -> received: new             -> its owner validates it -> validated -> the mesh
///     it is accepted        -> announced at heartbeats   -> peers outside the mesh -> want -> the message
///     a peer misbehaves     -> its score falls           -> out of the mesh
///
/// The mesh's *owner* is the capability that contains it. The mesh knows only the ids and sizes of messages; the owner
/// stores their content, and assigns each topic a small number. Every call appends actions, which the owner removes
/// with `takeActions`. `TopicLimits` bounds all state. The same calls with the same randomness lead to the same
/// actions.
package struct TopicMesh: Sendable {
    /// The maximum number of peers.
    package static let maxPeers = PeerSet.capacity

    /// The parameters of the mesh.
    package let limits: TopicLimits

    /// The actions since the last `takeActions`.
    package internal(set) var actions: [TopicAction] = []

    /// The topics by number; nil for a number that this node doesn't use.
    var topics: [MeshTopic?] = []
    /// The peers, indexed by *slot*. The slots of disconnected peers are reused.
    var peers: [MeshPeer] = []
    var slots: [ConnectionID: Int] = [:]
    var cache = MeshCache()
    var seen: RecentSet<TopicMessageID>
    var wanted: [TopicMessageID: WantedMessage] = [:]
    var wantedDeadlines = DeadlineHeap<TopicMessageID>()
    var refusals = Refusals()
    var pulling = PullingPeers()
    /// The peers that get every message, whether or not they are in the mesh (gossipsub's explicit peering).
    var direct: PeerSet = PeerSet()
    /// The direct peers that forward nothing (browser tabs). They are kept out of the meshes, where they would displace
    /// peers that do.
    var leaves: PeerSet = PeerSet()
    var expected: ExpectedMessages = ExpectedMessages()
    var retained: RetainedPeers
    /// Messages to be announced before the next heartbeat; see `hurry`.
    var urgent: [TopicMessageID] = []
    /// The number of heartbeats so far.
    var beat: UInt32 = 0
    var nextBeat: Instant?
    /// Whether the next heartbeat would have nothing to do: this node has no topic, and no counter is above zero.
    var isAtRest = true

    package init(limits: TopicLimits = TopicLimits()) {
        self.limits = limits
        seen = RecentSet(capacity: max(1, limits.maxSeen), lifetime: limits.seenLifetime)
        retained = RetainedPeers(capacity: limits.maxRetained)
    }

    /// Removes and returns the actions since the last call, in order.
    package mutating func takeActions() -> [TopicAction] {
        defer { actions = [] }
        return actions
    }

    /// When to call `deadlineReached` next; nil for never. It is the earliest of the next request round, a pending
    /// urgent announcement, and the next heartbeat. Heartbeats pause while the mesh is at rest, or has neither peers
    /// nor messages.
    package var deadline: Instant? {
        mutating get {
            let beat = isAtRest || slots.isEmpty && cache.count == 0 ? nil : nextBeat
            let urgent = urgent.first.flatMap { cache[$0]?.arrived }
            return [beat, wantedDeadlines.next, urgent].compactMap { $0 }.min()
        }
    }

    // MARK: Topics

    /// Joins a topic under a number below `Topic.maxCount`. Call `peerSubscribed` for each peer that has it.
    package mutating func join(_ topic: Int) {
        precondition(topic >= 0 && topic < Topic.maxCount, "topics have small numbers")
        while topics.count <= topic { topics.append(nil) }
        if topics[topic] == nil { topics[topic] = MeshTopic() }
        isAtRest = false
    }

    /// Whether this node is in the topic with this number.
    package func isJoined(_ topic: Int) -> Bool { topics.indices.contains(topic) && topics[topic] != nil }

    /// The neighbours in a topic's mesh, in the order of their slots.
    package func neighbours(in topic: Int) -> [ConnectionID] {
        guard isJoined(topic) else { return [] }
        return topics[topic]?.mesh.compactMap { peers[$0].connection } ?? []
    }

    // MARK: Peers

    /// Adds a peer that has connected.
    ///
    /// - Parameters:
    ///   - identity: a part of its node id, which stays the same when the node reconnects.
    ///   - isOutbound: whether this node has dialed the peer, so that its address is known and an attacker didn't
    ///     choose it.
    /// - Returns: false if there are `maxPeers` already. Then the peer is ignored.
    @discardableResult
    package mutating func peerJoined(
        _ peer: ConnectionID, identity: UInt64, isOutbound: Bool, now: Instant, random: inout NodeRandom
    ) -> Bool {
        guard slots[peer] == nil else { return true }
        let slot = peers.firstIndex { $0.connection == nil } ?? peers.count
        if slot == peers.count {
            guard slot < PeerSet.capacity else { return false }
            peers.append(MeshPeer())
        }
        let past = retained.take(identity, now: now)
        peers[slot] = MeshPeer(connection: peer, identity: identity, isOutbound: isOutbound)
        peers[slot].penalty = past?.penalty ?? 0
        if past != nil { isAtRest = false }
        for topic in topics.indices where topics[topic] != nil {
            topics[topic]?.change(slot) {
                $0 = TopicStanding()
                $0.backoffUntil = past?.backoffUntil
                // The prune may have been lost with the connection.
                if past?.backoffUntil != nil { $0.prunedAt = now }
                $0.invalid = past?.invalid ?? 0
            }
        }
        slots[peer] = slot
        // In a starting network, the heartbeats of the nodes should not coincide.
        if nextBeat == nil { nextBeat = now + limits.heartbeat / 2 + random.duration(below: limits.heartbeat / 2) }
        return true
    }

    /// Removes a peer that has disconnected. Messages that were requested from it are requested from other announcers,
    /// and the next heartbeat refills the meshes.
    package mutating func peerLeft(_ peer: ConnectionID, now: Instant) {
        guard let slot = slots.removeValue(forKey: peer) else { return }
        retained.insert(past(of: slot, now: now), for: peers[slot].identity, now: now, limits: limits)
        peers[slot] = MeshPeer()
        for topic in topics.indices {
            topics[topic]?.subscribers.remove(slot)
            topics[topic]?.mesh.remove(slot)
            if topics[topic]?.standings.indices.contains(slot) == true {
                topics[topic]?.standings[slot] = TopicStanding()
            }
        }
        cache.removePeer(slot)
        refusals.remove(slot)
        pulling.remove(slot)
        direct.remove(slot)
        leaves.remove(slot)
        dropPromises(of: slot, now: now)
    }

    /// Adds a peer with few other sources of messages to `direct`, so that it gets every message.
    mutating func makeDirect(_ peer: ConnectionID) {
        guard let slot = slots[peer] else { return }
        direct.insert(slot)
        if peer.isBrowser { leaves.insert(slot) }
    }

    /// Whether a peer takes part in the mesh.
    package func knows(_ peer: ConnectionID) -> Bool { slots[peer] != nil }

    /// Records that a peer has subscribed to a topic of this node. It is grafted at once while the mesh has room.
    package mutating func peerSubscribed(_ peer: ConnectionID, to topic: Int, now: Instant) {
        guard let slot = slots[peer], isJoined(topic), topics[topic]?.subscribers.contains(slot) == false else {
            return
        }
        topics[topic]?.subscribers.insert(slot)
        guard let mesh = topics[topic]?.mesh, mesh.count < limits.degree else { return }
        if mayGraft(slot, in: topic, now: now) { graft(slot, in: topic, now: now) }
    }

    /// Adds a penalty, and an offence for the owner to report.
    mutating func offend(_ slot: Int, _ offence: Offence, penalty: Double = 0) {
        peers[slot].penalty += penalty
        isAtRest = false
        if let connection = peers[slot].connection { actions.append(.offence(offence, connection)) }
    }

    func connections(_ slots: some Sequence<Int>) -> [ConnectionID] { slots.compactMap { peers[$0].connection } }
}
