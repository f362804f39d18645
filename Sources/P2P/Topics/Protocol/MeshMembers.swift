package import StarlingDevP2P
import StarlingPrimitives
import StarlingSansIO

/// The adapter between a `TopicMesh` and its peers.
///
///     a peer joins or leaves  -> join, leave   -> the mesh
///     a prune arrives         -> received      -> the mesh; its contacts become dial candidates
///     graft, prune, want, dontWant, offence    -> carryOut -> the peer
package struct MeshMembers: Sendable {
    private struct Member: Sendable {
        let peer: Peer
        /// The allowance for prunes with contacts.
        var referrals: TokenBucket
    }

    private var members: [ConnectionID: Member] = [:]

    package init() {}

    /// The peer of a connection; nil if it has disconnected.
    package subscript(connection: ConnectionID) -> Peer? { members[connection]?.peer }

    /// Adds a peer to the mesh. Returns false if the mesh already has `TopicMesh.maxPeers` peers, and so ignores this
    /// one.
    package mutating func join<C: Capability>(
        _ peer: Peer, _ mesh: inout TopicMesh, _ node: inout CapabilityContext<C>
    ) -> Bool {
        let limits = mesh.limits
        members[peer.connection] = Member(
            peer: peer,
            referrals: TokenBucket(burst: limits.referralBurst, perSecond: limits.referralsPerSecond, now: node.now))
        let identity = UInt64(bigEndianBytes: peer.id.bytes.prefix(8))
        defer { if peer.traits.isPrivate || peer.connection.isBrowser { mesh.makeDirect(peer.connection) } }
        return mesh.peerJoined(
            peer.connection, identity: identity, isOutbound: !peer.isInbound, now: node.now, random: &node.random)
    }

    package mutating func leave<C: Capability>(
        _ peer: Peer, _ mesh: inout TopicMesh, _ node: inout CapabilityContext<C>
    ) {
        members[peer.connection] = nil
        mesh.peerLeft(peer.connection, now: node.now)
    }

    /// Handles a prune. An honest node prunes at most once per heartbeat, and then observes a minute's backoff, so
    /// prunes with contacts above the rate limit are spam.
    ///
    /// - Returns: the contacts, if they can be used.
    package mutating func received<C: Capability>(
        _ prune: MeshPrune, of topic: Int, from peer: Peer, _ mesh: inout TopicMesh,
        _ node: inout CapabilityContext<C>
    ) -> [MeshContact] {
        let backoff = Duration.seconds(Int64(clamping: min(prune.seconds, 86_400)))
        let isBelieved = mesh.receivedPrune(topic, backoff: backoff, from: peer.connection, now: node.now)
        guard !prune.contacts.isEmpty else { return [] }
        guard members[peer.connection]?.referrals.take(now: node.now) == true else {
            node.report(.spam, by: peer)
            return []
        }
        return isBelieved ? prune.contacts : []
    }

    /// Sends the mesh's control messages. The capability itself sends content and announcements.
    package func carryOut<C: Capability>(_ action: TopicAction, _ node: inout CapabilityContext<C>)
    where C.Message: MeshControl {
        switch action {
        case .graft(let topic, let connection): send(.graft(of: topic), to: [connection], &node)
        case .prune(let topic, let connection, let backoff, let instead):
            let seconds = UInt64(clamping: Int64(backoff.inSeconds.rounded(.up)))
            let prune = MeshPrune(seconds: seconds, contacts: contacts(instead, for: connection))
            send(.prune(of: topic, prune), to: [connection], &node)
        case .want(let ids, let connection):
            for part in ids.parts(of: TopicLimits.maxIDs) { send(.want(part), to: [connection], &node) }
        case .dontWant(let id, let connections): send(.dontWant([id]), to: connections, &node)
        case .offence(let offence, let connection): if let peer = self[connection] { node.report(offence, by: peer) }
        case .have, .send, .forget: break
        }
    }

    package func send<C: Capability>(
        _ message: C.Message, to connections: [ConnectionID], _ node: inout CapabilityContext<C>
    ) {
        node.broadcast(message, to: connections.compactMap { self[$0] })
    }

    /// The contacts for a prune: only nodes that this node has dialed, so that their addresses are known to work.
    /// Addresses of a local network are given only to peers in it, and those of private peers to nobody.
    private func contacts(_ connections: [ConnectionID], for receiver: ConnectionID) -> [MeshContact] {
        guard let receiver = self[receiver] else { return [] }
        return connections.compactMap { self[$0] }
            .filter { !$0.isInbound && !$0.traits.isPrivate && $0.endpoint.ip.isLAN == receiver.endpoint.ip.isLAN }
            .prefix(TopicLimits.maxContacts)
            .map { MeshContact(endpoint: $0.endpoint, publicKey: $0.publicKey) }
    }
}
