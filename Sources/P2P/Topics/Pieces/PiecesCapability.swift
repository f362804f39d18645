package import StarlingDevP2P
package import StarlingPrimitives
import StarlingSansIO

/// `st.piece/1`: forwards large payloads piece by piece, before they have arrived in full (docs/specs/pieces-1.md).
///
/// A piece is forwarded as soon as it matches a manifest signed by one of its channel's trusted publishers. The
/// capability doesn't interpret payloads: it emits each complete one for the owner of the channel.
package struct PiecesCapability: Capability {
    package typealias Message = PiecesMessage
    package typealias Event = PieceEvent

    private struct Subscription: Sendable {
        let owner: PieceEvent.Owner
        let publishers: Set<Address>
    }

    private struct PeerState: Sendable {
        let peer: Peer
        /// Limits signature recoveries.
        var manifests: TokenBucket
        var pings: TokenBucket
    }

    package static let name: CapabilityName = CapabilityName("st.piece", version: 1)
    package static let limits: IngressLimits = IngressLimits(
        maxMessageBytes: PieceLayout.maxPieceBytes + 1_024, maxBufferedBytes: 4 << 20, maxBufferedMessages: 256)

    /// The maximum difference between a manifest's timestamp and the local clock, in seconds.
    private static let maxClockDifference: UInt64 = 60

    private var exchange: PieceExchange
    private var store: PieceStore
    private var subscriptions: [PieceChannel: Subscription] = [:]
    private var peers: [ConnectionID: PeerState] = [:]
    /// The IDs of accepted manifests. They are kept for longer than their timestamps are valid, which prevents replays.
    private var seen: RecentSet<TopicMessageID> = RecentSet(capacity: 16_384, lifetime: .seconds(130))
    private var completedCount: UInt64 = 0
    private var failedCount: UInt64 = 0
    private var refusedCount: UInt64 = 0

    package init(timeoutScale: Int = 1) {
        (exchange, store) = (PieceExchange(timeoutScale: timeoutScale), PieceStore(timeoutScale: timeoutScale))
    }

    /// Empty until the node has seen a manifest.
    package var namedMetrics: [NamedMetric] {
        guard seen.count > 0 || refusedCount > 0 else { return [] }
        return [
            .counter("pieces_completed_total", "Payloads received in full over st.piece/1.", completedCount),
            .counter("pieces_failed_total", "Payloads dropped before all of their pieces had arrived.", failedCount),
            .counter(
                "pieces_refused_total", "Manifests ignored because of their signer, timestamp or a rate limit.",
                refusedCount),
        ]
    }

    // MARK: Requests of the channels' owners

    /// Subscribes to a channel, or replaces its trusted publishers.
    package mutating func subscribe(
        to channel: PieceChannel, publishers: Set<Address>, owner: PieceEvent.Owner,
        _ node: inout CapabilityContext<Self>
    ) {
        subscriptions[channel] = Subscription(owner: owner, publishers: publishers)
        store.retainRates { publisher in subscriptions.values.contains { $0.publishers.contains(publisher) } }
        exchange.subscribe(to: channel, now: node.now, random: &node.random)
        performActions(&node)
    }

    package mutating func unsubscribe(from channel: PieceChannel, _ node: inout CapabilityContext<Self>) {
        guard subscriptions.removeValue(forKey: channel) != nil else { return }
        for id in store.removeAll(on: channel) { exchange.end(id) }
        exchange.unsubscribe(from: channel)
        performActions(&node)
    }

    /// Publishes a payload of this node.
    ///
    /// - Returns: the peers that take part; nil if the manifest is a duplicate, or fails the checks that peers would
    ///   apply.
    package mutating func publish(
        _ manifest: PieceManifest, payload: [UInt8], _ node: inout CapabilityContext<Self>
    ) -> [ConnectionID]? {
        defer { performActions(&node) }
        guard !seen.contains(manifest.id), let members = begin(manifest, from: nil, &node) else { return nil }
        for index in 0..<manifest.layout.count {
            store.store(payload[manifest.layout.range(of: index)], at: index, of: manifest.id)
        }
        return members
    }

    // MARK: Peers

    package mutating func peerJoined(_ peer: Peer, _ node: inout CapabilityContext<Self>) {
        peers[peer.connection] = PeerState(
            peer: peer, manifests: TokenBucket(burst: 128, perSecond: 64, now: node.now),
            pings: TokenBucket(burst: 8, perSecond: 1, now: node.now))
        exchange.peerJoined(peer.connection)
        performActions(&node)
    }

    package mutating func peerLeft(_ peer: Peer, _ node: inout CapabilityContext<Self>) {
        peers[peer.connection] = nil
        exchange.peerLeft(peer.connection, now: node.now)
        performActions(&node)
    }

    package mutating func received(_ message: Message, from peer: Peer, _ node: inout CapabilityContext<Self>) {
        let (connection, now): (ConnectionID, Instant) = (peer.connection, node.now)
        switch message {
        case .subscribe(let channel, let stripes):
            if !exchange.receivedSubscribe(channel, stripes: stripes, from: connection, now: now, random: &node.random)
            {
                node.report(.protocolBreach.detailed("too many channels"), by: peer)
            }
        case .unsubscribe(let channel): exchange.receivedUnsubscribe(channel, from: connection, now: now)
        case .ping(let nonce):
            guard peers[connection]?.pings.take(now: now) == true else { return node.report(.spam, by: peer) }
            node.send(.pong(nonce), to: peer)
        case .pong(let nonce): exchange.receivedPong(nonce, from: connection, now: now)
        case .manifest(let manifest): receivedManifest(manifest, from: peer, &node)
        case .piece(let id, let index, let hops, let bytes): receivedPiece(bytes, index, id, hops, from: peer, &node)
        case .have(let id, let pieces): exchange.receivedHave(pieces, of: id, from: connection, now: now)
        case .want(let id, let pieces): exchange.receivedWant(pieces, of: id, from: connection)
        }
        performActions(&node)
    }

    package mutating func deadlineReached(_ node: inout CapabilityContext<Self>) {
        if store.deadline ?? .distantFuture <= node.now { evict(&node) }
        exchange.deadlineReached(now: node.now)
        performActions(&node)
    }

    /// A refused manifest is no offence: the peer may trust other publishers, or have a different clock.
    private mutating func receivedManifest(
        _ manifest: PieceManifest, from peer: Peer, _ node: inout CapabilityContext<Self>
    ) {
        guard let owner = subscriptions[manifest.channel]?.owner else { return }
        if !seen.contains(manifest.id) {
            guard peers[peer.connection]?.manifests.take(now: node.now) == true else { return refusedCount += 1 }
            guard let members = begin(manifest, from: peer.connection, &node) else { return }
            node.emit(PieceEvent(owner: owner, subject: manifest.subject, change: .started(peers: members)))
        }
        exchange.receivedManifest(manifest.id, on: manifest.channel, from: peer.connection, now: node.now)
    }

    /// Authenticates a new manifest and starts its transfer. Returns the peers that take part; nil if it is refused.
    private mutating func begin(
        _ manifest: PieceManifest, from source: ConnectionID?, _ node: inout CapabilityContext<Self>
    ) -> [ConnectionID]? {
        let clock: UInt64 = node.unixTime.unixSeconds
        guard max(clock, manifest.timestamp) - min(clock, manifest.timestamp) <= Self.maxClockDifference,
            let publisher = manifest.publisher(),
            subscriptions[manifest.channel]?.publishers.contains(publisher) == true,
            store.insert(manifest, by: publisher, now: node.now)
        else {
            refusedCount += 1
            return nil
        }
        seen.insert(manifest.id, now: node.now)
        evict(&node)
        guard store[manifest.id] != nil else { return nil }
        return exchange.begin(
            manifest.id, layout: manifest.layout, on: manifest.channel, from: source,
            mayPush: node.availableUploadBytes >= manifest.layout.payloadBytes, now: node.now, random: &node.random)
    }

    private mutating func receivedPiece(
        _ bytes: ArraySlice<UInt8>, _ index: Int, _ id: TopicMessageID, _ hops: UInt8, from peer: Peer,
        _ node: inout CapabilityContext<Self>
    ) {
        // The manifest may have been refused or evicted.
        guard let manifest = store[id]?.manifest else { return }
        if exchange.lacks(index, of: id) {
            // The ID commits to the hashes, and every node checks a piece before it forwards it.
            guard manifest.matches(bytes, at: index) else {
                return node.report(.invalidResponse.detailed("the piece doesn't match its manifest"), by: peer)
            }
            store.store(bytes, at: index, of: id)
        }
        let isComplete: Bool = exchange.receivedPiece(
            index, of: id, hops: hops, from: peer.connection,
            mayPush: node.availableUploadBytes >= manifest.layout.payloadBytes, now: node.now)
        guard isComplete, let entry = store[id], let owner = subscriptions[manifest.channel]?.owner else { return }
        completedCount += 1
        // The last piece is forwarded before the owner starts to process the payload.
        performActions(&node)
        var payload: [UInt8] = []
        payload.reserveCapacity(manifest.layout.payloadBytes)
        for piece in entry.pieces { payload += piece }
        node.emit(PieceEvent(owner: owner, subject: manifest.subject, change: .completed(payload, peer: peer)))
    }

    private mutating func evict(_ node: inout CapabilityContext<Self>) {
        while let entry = store.evict(now: node.now) {
            exchange.end(entry.manifest.id)
            guard !entry.isComplete, let owner = subscriptions[entry.manifest.channel]?.owner else { continue }
            failedCount += 1
            node.emit(PieceEvent(owner: owner, subject: entry.manifest.subject, change: .failed))
        }
    }

    private mutating func performActions(_ node: inout CapabilityContext<Self>) {
        for action in exchange.takeActions() {
            switch action {
            case .subscribe(let channel, let stripes, let peer):
                send(.subscribe(channel, stripes: stripes), [peer], &node)
            case .unsubscribe(let channel, let peers): send(.unsubscribe(channel), peers, &node)
            case .ping(let nonce, let peer): send(.ping(nonce), [peer], &node)
            case .manifest(let id, let peers):
                if let entry = store[id] { send(.manifest(entry.manifest), peers, &node) }
            case .piece(let id, let index, let hops, let peer):
                guard let piece = store[id]?.pieces[index] else { continue }
                send(.piece(id, index: index, hops: hops, piece[...]), [peer], &node)
            case .have(let id, let pieces, let peers): send(.have(id, pieces), peers, &node)
            case .want(let id, let pieces, let peer): send(.want(id, pieces), [peer], &node)
            }
        }
        node.deadline = .earliest(exchange.deadline, store.deadline)
    }

    private func send(_ message: Message, _ connections: [ConnectionID], _ node: inout CapabilityContext<Self>) {
        node.broadcast(message, to: connections.compactMap { peers[$0]?.peer })
    }
}
