import StarlingDevP2P
import StarlingDiscovery
import StarlingEthCrypto
import StarlingNAT
import StarlingNodeRecord
import StarlingPeerBook
import StarlingPrimitives
import StarlingSansIO

extension KernelEffect {
    /// The effect as an order for a connection through a relay; nil if it concerns no connection.
    fileprivate var asTunnelOrder: (id: ConnectionID, order: TunnelOrder)? {
        switch self {
        case .send(let id, let messages): (id, .send(messages))
        case .disconnect(let id, let reason): (id, .disconnect(reason))
        case .demandAnswer(let id): (id, .demandAnswer)
        case .pause(let id): (id, .pause(true))
        case .resume(let id): (id, .pause(false))
        case .sendDatagram, .dial, .resolve, .resolveTexts, .sendMulticast, .run, .reply, .event, .topicEvent, .reach,
            .socket:
            nil
        }
    }
}

extension LocalEndpoint {
    fileprivate mutating func apply(_ input: ReachInput) {
        switch input {
        case .addresses(let addresses, _): interfaces = addresses
        case .woke: break
        case .forwarded(let forwarding) where forwarding.method == .stun: assume(forwarding.endpoint.ip)
        case .forwarded(let forwarding):
            let udp = Endpoint(ip: forwarding.endpoint.ip, port: forwarding.udpPort)
            setForwarded(udp: udp, tcpPort: forwarding.endpoint.port)
        case .notForwarded(let family, _): endForwarding(in: family)
        }
    }
}

// Connects `Reach` to discovery, the peer book and the connections.
extension NodeCore {
    /// `reach/1` is the first capability in the node's list.
    private static let reachIndex = 0

    mutating func startReach() {
        reach = configuration.makeReach(hello: localHello, random: &random, now: now)
        if reach != nil, configuration.discovery.contains(.v5) { try? discovery.setEntry(Reach.talkProtocol, rlp: [1]) }
    }

    /// Calls `Reach` with a view of the node's state. Returns nil if NAT traversal is disabled.
    @discardableResult
    mutating func withReach<Result>(_ body: (inout Reach, Reach.Node, Instant) -> Result) -> Result? {
        guard var state = reach.take() else { return nil }
        defer { reach = state }
        let node = Reach.Node(
            book: peers, record: discovery.localRecord,
            availableUploadBytes: upload.relayCapacity(now: now)
        ) { [table = discovery.table] peer in
            table[peer.id].flatMap { $0.contact.ip == peer.endpoint.ip ? $0.contact.udpPort : nil }
        }
        return body(&state, node, now)
    }

    mutating func handle(_ input: ReachInput) {
        if case .addresses(_, let reachable) = input {
            discovery.reachable = reachable
            peers.reachable = reachable
        }
        discovery.changeEndpoint { $0.apply(input) }
        if reach?.handle(input, now: time.now) == true { networkChanged() }
    }

    mutating func networkChanged() {
        peers.networkChanged(now: now)
        if configuration.discoveryEnabled { discovery.networkChanged(now: now) }
    }

    /// Performs the pending effects of `Reach`. Returns whether there were any, since they may cause others.
    mutating func drainReach() -> Bool {
        if reach?.hasTunnels == true { divertToTunnels() }
        let effects = reach?.takeEffects(now: time.now) ?? []
        for effect in effects { perform(effect) }
        peers.isUnreachable = reach?.isReachable == false
        return !effects.isEmpty
    }

    /// Redirects the effects on relayed connections to `Reach`, because the driver has no socket for them.
    private mutating func divertToTunnels() {
        for effect in takeEffects() {
            if let (id, order) = effect.asTunnelOrder, id.isRelayed {
                reach?.perform(order, on: id, now: time.now)
            } else {
                append(effect)
            }
        }
    }

    private mutating func perform(_ effect: ReachEffect) {
        switch effect {
        case .send(let message, let id): send(OutboundMessage(message, capability: Self.reachIndex), to: id)
        case .talk(let request, let helper):
            guard let number = hosts.talks.addOutbound(.reach(helper.id)) else { return }
            discovery.talk(request, protocolID: Array(Reach.talkProtocol.utf8), to: helper, ticket: number, now: now)
        case .ping(let contact): discovery.meet(contact, now: now)
        case .accept(let id): accepted(id, from: Endpoint(ip: .unspecified, port: 0))
        case .connection(let id, let events): handleEvents(id, events)
        case .written(let id, let bytes): written(bytes, to: id)
        case .order(let order):
            guard !isStopping else { return }
            if case .punch(let endpoint, let key) = order {
                guard hosts.mayDial(key.nodeID, at: endpoint.ip, peers.isOperatorPeer(key.nodeID), time) else { return }
                reach?.dialed(endpoint.ip, now: time.now)
            }
            append(.reach(order))
        case .addressConfirmed(let ip): discovery.changeEndpoint { $0.reached(at: ip) }
        case .event(let event): emit(NodeEvent(event))
        }
    }
}
