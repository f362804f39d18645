package import StarlingDevP2P
package import StarlingSansIO

/// The routing logic of `st.piece/1`: subscriptions, round-trip times, and one `PieceTransfer` per payload.
///
/// It handles only IDs and indices, so the propagation model runs the same code as a node. Its owner authenticates
/// manifests and pieces, stores their content, bounds the number of transfers, and performs the actions.
package struct PieceExchange: Sendable {
    private struct PeerState: Sendable {
        var probe: RoundTripProbe = RoundTripProbe()
        /// The lowest measured round-trip time.
        var roundTrip: Duration?
        /// The peer's channels, with the stripes that it wants this node to push.
        var subscriptions: [PieceChannel: PieceSet] = [:]
        /// The stripes that this node has asked the peer to push.
        var assigned: [PieceChannel: PieceSet] = [:]
    }

    /// Changes of the peers are batched for this long before stripes are reassigned.
    private static let reassignmentDelay: Duration = .seconds(2)

    /// The round-trip time assumed for a peer that hasn't responded to a probe, and the highest that is recorded.
    private let maxRoundTrip: Duration
    private var channels: [PieceChannel] = []
    private var peers: [ConnectionID: PeerState] = [:]
    /// The transfers, oldest first.
    private var transfers: [PieceTransfer] = []
    private var reassignment: Instant?
    private var actions: [PieceAction] = []

    package init(timeoutScale: Int = 1) { maxRoundTrip = .seconds(timeoutScale) }

    /// Removes and returns the pending actions, in order.
    package mutating func takeActions() -> [PieceAction] {
        defer { actions = [] }
        return actions
    }

    /// When to call `deadlineReached` next.
    package var deadline: Instant? { transfers.reduce(reassignment) { .earliest($0, $1.deadline) } }

    package mutating func deadlineReached(now: Instant) {
        for place in transfers.indices { transfers[place].deadlineReached(now: now, &actions) }
        guard let due = reassignment, due <= now else { return }
        reassignment = nil
        for channel in channels { assignStripes(of: channel) }
    }

    // MARK: Subscriptions

    package mutating func subscribe(to channel: PieceChannel, now: Instant, random: inout NodeRandom) {
        guard !channels.contains(channel) else { return }
        channels.append(channel)
        for peer in peers.keys.sorted() { actions.append(.subscribe(channel, stripes: [], to: peer)) }
        for member in members(of: channel) { probe(member.connection, now: now, random: &random) }
        scheduleReassignment(now: now)
    }

    package mutating func unsubscribe(from channel: PieceChannel) {
        channels.removeAll { $0 == channel }
        let connections: [ConnectionID] = peers.keys.sorted()
        for peer in connections { peers[peer]?.assigned[channel] = nil }
        actions.append(.unsubscribe(channel, to: connections))
    }

    package mutating func peerJoined(_ peer: ConnectionID) {
        peers[peer] = PeerState()
        for channel in channels { actions.append(.subscribe(channel, stripes: [], to: peer)) }
    }

    package mutating func peerLeft(_ peer: ConnectionID, now: Instant) {
        if peers.removeValue(forKey: peer)?.assigned.isEmpty == false { scheduleReassignment(now: now) }
        for place in transfers.indices { transfers[place].remove(peer, now: now, &actions) }
    }

    /// Handles a new or changed subscription. Returns false if the peer has too many.
    package mutating func receivedSubscribe(
        _ channel: PieceChannel, stripes: PieceSet, from peer: ConnectionID, now: Instant, random: inout NodeRandom
    ) -> Bool {
        let isNew: Bool = peers[peer]?.subscriptions[channel] == nil
        guard !isNew || peers[peer]?.subscriptions.count ?? 0 < PieceChannel.maxCount else { return false }
        peers[peer]?.subscriptions[channel] = stripes
        if isNew, channels.contains(channel) {
            probe(peer, now: now, random: &random)
            scheduleReassignment(now: now)
        }
        return true
    }

    package mutating func receivedUnsubscribe(_ channel: PieceChannel, from peer: ConnectionID, now: Instant) {
        peers[peer]?.subscriptions[channel] = nil
        if peers[peer]?.assigned[channel] != nil { scheduleReassignment(now: now) }
    }

    package mutating func receivedPong(_ nonce: UInt64, from peer: ConnectionID, now: Instant) {
        guard let sample = peers[peer]?.probe.end(nonce, now: now) else { return }
        guard sample < peers[peer]?.roundTrip ?? maxRoundTrip else { return }
        peers[peer]?.roundTrip = sample
        scheduleReassignment(now: now)
    }

    private mutating func probe(_ peer: ConnectionID, now: Instant, random: inout NodeRandom) {
        if let nonce = peers[peer]?.probe.begin(now: now, random: &random) { actions.append(.ping(nonce, to: peer)) }
    }

    private mutating func scheduleReassignment(now: Instant) {
        reassignment = reassignment ?? now + Self.reassignmentDelay
    }

    private mutating func assignStripes(of channel: PieceChannel) {
        let members: [PieceTransfer.Member] = members(of: channel)
        let stripes: [PieceSet] = PieceStripes.assign(roundTrips: members.map { .nanoseconds($0.roundTrip) })
        for (member, pieces) in zip(members, stripes) {
            guard peers[member.connection]?.assigned.updateValue(pieces, forKey: channel) != pieces else { continue }
            actions.append(.subscribe(channel, stripes: pieces, to: member.connection))
        }
    }

    private func member(_ peer: ConnectionID, of channel: PieceChannel) -> PieceTransfer.Member? {
        guard let state = peers[peer], let stripes = state.subscriptions[channel] else { return nil }
        let roundTrip: Duration = state.roundTrip ?? maxRoundTrip
        return PieceTransfer.Member(connection: peer, roundTrip: roundTrip.nanoseconds, stripes: stripes)
    }

    /// The subscribers of a channel, nearest first.
    private func members(of channel: PieceChannel) -> [PieceTransfer.Member] {
        peers.keys.compactMap { member($0, of: channel) }
            .sorted { ($0.roundTrip, $0.connection) < ($1.roundTrip, $1.connection) }
    }

    // MARK: Transfers

    /// Starts the transfer of a payload with an authenticated manifest, and forwards the manifest.
    ///
    /// - Parameters:
    ///   - source: the peer that sent the manifest; nil if this node is the publisher and has all pieces.
    ///   - mayPush: false if the upload limit has no capacity for unrequested pieces.
    /// - Returns: the peers that take part.
    package mutating func begin(
        _ id: TopicMessageID, layout: PieceLayout, on channel: PieceChannel, from source: ConnectionID?, mayPush: Bool,
        now: Instant, random: inout NodeRandom
    ) -> [ConnectionID] {
        let members: [PieceTransfer.Member] = members(of: channel)
        let connections: [ConnectionID] = members.map(\.connection)
        for peer in connections { probe(peer, now: now, random: &random) }
        actions.append(.manifest(id, to: connections.filter { $0 != source }))
        let offset: Int = Int.random(in: 0..<layout.count, using: &random)
        var transfer: PieceTransfer = PieceTransfer(
            id: id, count: layout.count, members: members, offset: offset, now: now)
        if source == nil { transfer.publish(mayPush: mayPush, now: now, &actions) }
        transfers.append(transfer)
        return connections
    }

    package mutating func end(_ id: TopicMessageID) { transfers.removeAll { $0.id == id } }

    /// Whether the transfer exists and still needs this piece.
    package func lacks(_ index: Int, of id: TopicMessageID) -> Bool {
        place(of: id).map { transfers[$0].lacks(index) } ?? false
    }

    /// Handles each copy of a manifest, including the one that began the transfer.
    package mutating func receivedManifest(
        _ id: TopicMessageID, on channel: PieceChannel, from peer: ConnectionID, now: Instant
    ) {
        guard let place = place(of: id), let member = member(peer, of: channel) else { return }
        transfers[place].receivedManifest(from: member, now: now)
    }

    /// Handles a piece that matches its manifest, or a duplicate. Returns true if it completes the payload.
    package mutating func receivedPiece(
        _ index: Int, of id: TopicMessageID, hops: UInt8, from peer: ConnectionID, mayPush: Bool, now: Instant
    ) -> Bool {
        guard let place = place(of: id) else { return false }
        let wasComplete: Bool = transfers[place].isComplete
        transfers[place].receivedPiece(index, hops: hops, from: peer, mayPush: mayPush, now: now, &actions)
        return !wasComplete && transfers[place].isComplete
    }

    package mutating func receivedHave(_ pieces: PieceSet, of id: TopicMessageID, from peer: ConnectionID, now: Instant)
    {
        if let place = place(of: id) { transfers[place].receivedHave(pieces, from: peer, now: now, &actions) }
    }

    package mutating func receivedWant(_ pieces: PieceSet, of id: TopicMessageID, from peer: ConnectionID) {
        if let place = place(of: id) { transfers[place].receivedWant(pieces, from: peer, &actions) }
    }

    private func place(of id: TopicMessageID) -> Int? { transfers.lastIndex { $0.id == id } }
}
