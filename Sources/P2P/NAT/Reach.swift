package import StarlingDevP2P
import StarlingDiscovery
package import StarlingEthCrypto
package import StarlingNodeRecord
package import StarlingPeerBook
package import StarlingPrimitives
package import StarlingSansIO

/// NAT traversal: reachability checks, hole punching and circuit relays.
///
/// After each batch of calls, the owner must call `takeEffects` and perform the effects until none are left.
package struct Reach: Sendable {
    /// The TALKREQ protocol name for dial-backs, and the key of the node record entry that offers them.
    package static let talkProtocol = "reach"
    /// The duration of a hole punching attempt. TCP retransmits its SYN after one and three seconds.
    package static let punchTime = Duration.seconds(4)

    /// The node's state, as needed for one call.
    package struct Node {
        let book: PeerBook
        /// The node's own record.
        let record: NodeRecord
        /// What its upload limits allow now.
        let availableUploadBytes: Int
        /// The UDP port at which discovery has found a peer.
        let udpPort: (Peer) -> UInt16?

        package init(
            book: PeerBook, record: NodeRecord, availableUploadBytes: Int, udpPort: @escaping (Peer) -> UInt16?
        ) {
            (self.book, self.record, self.availableUploadBytes, self.udpPort) = (
                book, record, availableUploadBytes, udpPort
            )
        }
    }

    private let key: PrivateKey
    /// The Hello of new relayed sessions.
    package var hello: LocalHello
    private let tunnelLimits: ConnectionLimits
    /// The address families whose external address the operator configured.
    let given: AddressFamilies
    var random: NodeRandom
    var out = Outbox<ReachEffect>()

    var checks: [ReachCheck]
    var dialBack: DialBack
    var dialBacks = 0
    /// When this node last dialed each address.
    var contacted = BoundedMap<IPAddress, Instant>(capacity: 2048)
    /// The local addresses; nil until the driver reports them.
    var addresses: [IPAddress]?
    var families: AddressFamilies
    var forwardings: [Forwarding] = []
    var losses = PeerLossDetector()

    private var introducer = Introducer()
    private var introductions = 0
    private var holePuncher: HolePuncher?
    private var relay: RelayService?
    private var tunnels = Tunnels()
    private var reservations: Set<Peer> = []
    private var ways: [ConnectionID: Way] = [:]

    /// - Parameters:
    ///   - given: the address families whose external address the operator configured.
    ///   - families: the address families that this host can reach.
    ///   - privatePeers: the nodes to which it never requests introductions.
    package init(
        _ options: ReachOptions, key: PrivateKey, hello: LocalHello, isDiscovering: Bool, given: AddressFamilies,
        families: AddressFamilies, privatePeers: Set<NodeID> = [], timeoutScale: Int = 1, random: NodeRandom,
        now: Instant
    ) {
        (self.key, self.hello, self.given, self.families, self.random) = (key, hello, given, families, random)
        dialBack = DialBack(now: now)
        tunnelLimits = ConnectionLimits.standard.scaled(by: timeoutScale)
        checks = [.v4, .v6].map { ReachCheck($0, timeoutScale: timeoutScale) }
        if options.punchesHoles {
            holePuncher = HolePuncher(
                isDiscovering: isDiscovering, privatePeers: privatePeers, timeoutScale: timeoutScale)
        }
        relay = options.relays ? RelayService(now: now) : nil
    }

    /// Whether a dial uses the listening port as its source port, so that peers can observe its NAT mapping and report
    /// it to others.
    package static func dialsFromListeningPort(to ip: IPAddress) -> Bool { !ip.isLAN }

    /// Whether this node is publicly reachable; nil while that isn't known.
    package var isReachable: Bool? { checks.map(\.verdict).isReachable }

    package var status: ReachStatus {
        ReachStatus(
            families: checks.map(\.verdict).filter { families.contains($0.family) }, forwardings: forwardings,
            ways: ways,
            reservations: holePuncher?.isWaiting == true ? reservations.count : 0,
            served: (dialBacks, introductions, relay?.circuitCount ?? 0, relay?.relayedBytes ?? 0))
    }

    package var deadline: Instant? {
        .earliest(
            .earliest(checks[0].deadline, checks[1].deadline), .earliest(holePuncher?.deadline, relay?.deadline),
            tunnels.deadline)
    }

    /// Whether a connection with this endpoint may be hole-punched.
    package func isPunching(_ endpoint: Endpoint) -> Bool { holePuncher?.isPunching(endpoint) ?? false }

    package var hasTunnels: Bool { !tunnels.all.isEmpty }

    /// Removes and returns the effects to perform, in order.
    package mutating func takeEffects(now: Instant) -> [ReachEffect] {
        if hasTunnels { tunnels.drainEffects(&out, now: now) }
        return out.drain()
    }

    package mutating func deadlineReached(_ node: Node, now: Instant) {
        advanceChecks(node, now: now)
        let isReachable = isReachable
        holePuncher?.deadlineReached(node.book, isReachable: isReachable, random: &random, &out, now: now)
        relay?.deadlineReached(&out, now: now)
        for tunnel in tunnels.all { tunnel.deadlineReached(now: now) }
    }

    package func perform(_ order: TunnelOrder, on id: ConnectionID, now: Instant) {
        tunnels.all.first { $0.id == id }?.perform(order, now: now)
    }

    package mutating func handle(_ event: ReachCapability.Event, _ node: Node, now: Instant) {
        switch event {
        case .joined(let peer):
            if let way = way(of: peer) {
                ways[peer.connection] = way
                out.append(.event(.met(peer.id, way)))
            }
            // A private peer is never introduced.
            guard peer.mayUseReach, !peer.traits.isPrivate else { return }
            introducer.peerJoined(peer, now: now)
            holePuncher?.peerJoined(peer, &out, now: now)
        case .received(let message, let peer):
            if peer.mayUseReach { received(message, from: peer, node, now: now) }
        case .left(let peer):
            ways[peer.connection] = nil
            reservations.remove(peer)
            introducer.peerLeft(peer)
            holePuncher?.peerLeft(peer)
            relay?.peerLeft(peer, &out)
            for tunnel in tunnels.all where tunnel.relay == peer { tunnel.close(now: now) }
        }
    }

    private func way(of peer: Peer) -> Way? {
        peer.connection.isRelayed ? .relay : holePuncher?.hasAttempt(peer.id) == true ? .holePunching : nil
    }

    private mutating func received(_ message: ReachMessage, from peer: Peer, _ node: Node, now: Instant) {
        switch message {
        case .wait(let waiting):
            introducer.set(waiting, of: peer)
            relay?.set(waiting, of: peer, &out)
        case .find(let id):
            guard let other = introducer.find(id, for: peer, random: &random, now: now) else { return }
            introductions += 1
            introduce(other, to: peer, node)
            introduce(peer, to: other, node)
        case .meet(let other):
            holePuncher?.introduced(other, by: peer, node.book, &out, now: now)
        case .reserved: reservations.insert(peer)
        case .open(let id):
            guard relay != nil, let other = introducer.find(id, for: peer, random: &random, now: now) else { return }
            relay?.open(random.next(), from: peer, to: other, &out, now: now)
        case .opened(let circuit, let key): opened(circuit, of: peer, to: key, node, now: now)
        case .data(let circuit, let bytes):
            if let tunnel = tunnels[circuit, of: peer] { return tunnel.receive(bytes, now: now) }
            relay?.forward(
                bytes, on: circuit, from: peer, availableUploadBytes: node.availableUploadBytes, &out, now: now)
        case .credit(let circuit, let count):
            if let tunnel = tunnels[circuit, of: peer] { return tunnel.credited(count) }
            relay?.credit(count, on: circuit, from: peer, &out)
        case .close(let circuit):
            if let tunnel = tunnels[circuit, of: peer] { return tunnel.close(now: now) }
            relay?.close(circuit, by: peer, &out)
        }
    }

    private mutating func introduce(_ other: Peer, to peer: Peer, _ node: Node) {
        let introduction = Introduction(
            key: other.publicKey, endpoint: other.endpoint, udpPort: node.udpPort(other) ?? other.endpoint.port,
            relays: relay?.isReserved(for: other) == true)
        out.append(.send(.meet(introduction), to: peer.connection))
    }

    /// Both ends start the key exchange as initiators, so each verifies that the other holds the key that the relay
    /// announced.
    private mutating func opened(_ circuit: UInt64, of peer: Peer, to other: PublicKey, _ node: Node, now: Instant) {
        let (key, hello, limits, random) = (key, hello, tunnelLimits, random.fork())
        guard holePuncher?.admits(other.nodeID, by: peer, node.book) == true,
            let id = tunnels.open(
                circuit, of: peer, to: other.nodeID, now: now,
                {
                    PeerConnection(
                        initiatorTo: other, identity: key, hello: hello, random: random, now: now, limits: limits)
                })
        else { return out.append(.send(.close(circuit: circuit), to: peer.connection)) }
        out.append(.accept(id))
    }
}

extension Peer {
    /// Circuits can't be nested, and browser tabs must not use up the capacity for nodes.
    fileprivate var mayUseReach: Bool { !connection.isRelayed && !connection.isBrowser }
}
