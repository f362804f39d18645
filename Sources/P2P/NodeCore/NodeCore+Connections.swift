import StarlingDevP2P
import StarlingDiscovery
import StarlingEthCrypto
import StarlingNAT
import StarlingNodeRecord
import StarlingPeerBook
import StarlingPrimitives

// The connection lifecycle: TCP, RLPx handshake, Hello, session, close.
extension NodeCore {
    mutating func accepted(_ id: ConnectionID, from endpoint: Endpoint) {
        if !id.isRelayed, !id.isNonTCP, withReach({ $0.accepted(from: endpoint, $1, now: $2) }) == true {
            return append(.disconnect(id, .requested))
        }
        let isPunched = reach?.isPunching(endpoint) ?? false
        connections[id] = Connection(
            endpoint: endpoint, isInbound: true, since: now, isIntroduced: isPunched || id.isRelayed)
        guard id.isRelayed || hosts.mayAccept(from: endpoint.ip, time) else { return close(id, .requested) }
        if let refusal = peers.admitInbound(id, from: endpoint, isPunched: isPunched, now: now) {
            emit(.connectionRefused(endpoint, reason: "\(refusal)"))
            // No Disconnect is sent, because the RLPx handshake hasn't begun.
            close(id, .tooManyPeers)
        }
    }

    mutating func dialFailed(_ id: ConnectionID) {
        connections[id] = nil
        peers.dialFailed(id, now: now)
    }

    mutating func dialPostponed(_ id: ConnectionID) {
        connections[id] = nil
        peers.dialPostponed(id, now: now)
    }

    mutating func handleEvents(_ id: ConnectionID, _ events: [ConnectionEvent]) {
        enqueue(events, of: id)
        deliverMessages()
    }

    /// Queues the messages of an open session for their host. Any other event is handled at once, after the queued ones.
    mutating func enqueue(_ events: [ConnectionEvent], of id: ConnectionID) {
        for event in events {
            if case .message(let index, let message, let payload) = event, connections.isEstablished(id),
                !hosts.isManifest(event)
            {
                if !hosts.isQueuing(for: index) { deliverMessages() }
                if admitMessage(message, of: index, from: id) { hosts.enqueue(message, payload, of: index, from: id) }
                continue
            }
            deliverMessages()
            handle(event, of: id)
            // A batch may contain the message that opens the session and the messages after it. The session must be
            // open before these are handled.
            guard connections.isOpening(id) || hosts.isManifest(event) else { continue }
            var budget = Self.maxOpeningEffects
            drainHosts(&budget)
        }
    }

    /// The maximum number of effects of one event while the session is being opened.
    private static let maxOpeningEffects = 1_024

    private mutating func handle(_ event: ConnectionEvent, of id: ConnectionID) {
        switch event {
        case .identified(let key): identified(id, key)
        case .ready(let hello): helloReceived(id, hello)
        case .message(let index, let message, let payload):
            received(PendingSession.Message(capability: index, id: message, payload: payload), from: id)
        case .closed(let cause): closed(id, cause)
        }
    }

    private mutating func identified(_ id: ConnectionID, _ key: PublicKey) {
        guard let connection = connections[id], !connection.isClosing else { return }
        connections[id]?.key = key
        let isNew = connection.isInbound && hosts.isStranger(key.nodeID, at: connection.endpoint.ip, time)
        if let reason = peers.identified(id, as: key, defersSlot: isNew, now: now) { refuse(id, connection, reason) }
    }

    /// Called after the exchange of Hello, which is the first proof that the key exchange wasn't a replay.
    private mutating func helloReceived(_ id: ConnectionID, _ hello: PeerHello) {
        guard let connection = connections[id], !connection.isClosing, let key = connection.key else { return }
        if let reason = peers.greeted(id, now: now) { return refuse(id, connection, reason) }
        var peer = connection.makePeer(
            id, key, hello, isConfigured: peers.isOperatorPeer(key.nodeID), configuration, now: now)
        peer.shared = hello.shared.map { hosts.roster.descriptors[$0].name }
        if peers.isContested(id, now: now) { peer.traits.contestedFor = peers.limits.duplicateGrace }
        connections[id]?.hello = hello
        connections[id]?.session = PendingSession(peer)
        hosts.observer?.opened(peer)
        if hosts.gate == nil { admitted(id) } else { withHosts { $0.requestAdmission(of: peer, &$1) } }
    }

    /// Called when a peer has passed the admission gate. If a shared capability has a handshake, only that one learns
    /// of the peer now. After its handshake, the session opens and the peer gets a slot.
    mutating func admitted(_ id: ConnectionID) {
        guard connections.isOpen(id), let peer = connections[id]?.session?.peer, let hello = connections[id]?.hello,
            let buffered = connections[id]?.session?.admit()
        else { return }
        let handshaking = hello.shared.filter { hosts.roster.hasHandshake(at: $0) }
        for index in handshaking { call(at: index, .joined(peer, index: index)) }
        if handshaking.isEmpty { openSession(id) }
        for message in buffered { received(message, from: id) }
    }

    /// Opens a session, because its handshake is done or it needs none. The peer book gives the peer a slot, and the
    /// other capabilities learn of the peer.
    ///
    /// - Parameter isBehind: whether the peer lacks much of the data that this node has.
    mutating func openSession(_ id: ConnectionID, isBehind: Bool = false) {
        guard let connection = connections[id], !connection.isClosing, let session = connection.session,
            let hello = connection.hello
        else { return }
        if let reason = peers.connected(id, isBehind: isBehind, now: now) { return refuse(id, connection, reason) }
        connections[id]?.session = nil
        connections[id]?.peer = session.peer
        emit(.peerConnected(session.peer, capabilities: hello.shared.map { hosts.roster.descriptors[$0].name }))
        for index in hello.shared where !hosts.roster.hasHandshake(at: index) {
            call(at: index, .joined(session.peer, index: index))
        }
        for index in hello.shared where hosts.roster.hasHandshake(at: index) {
            call(at: index, .sessionOpened(id))
        }
        for message in session.messages { received(message, from: id) }
    }

    private mutating func received(_ message: PendingSession.Message, from id: ConnectionID) {
        guard connections.isOpen(id) else { return }
        if let isAdmitted = connections[id]?.session?.isAdmitted, !hosts.isActive(message.capability, isAdmitted) {
            if connections[id]?.session?.enqueue(message) != true { close(id, .subprotocolError) }
        } else if admitMessage(message.id, of: message.capability, from: id) {
            hosts.enqueue(message.id, message.payload, of: message.capability, from: id)
            deliverMessages()
        }
    }

    private mutating func refuse(_ id: ConnectionID, _ connection: Connection, _ reason: DisconnectReason) {
        emit(.connectionRefused(connection.endpoint, reason: "\(reason)"))
        close(id, reason)
    }

    /// Called when a capability refuses the session after its handshake.
    mutating func sessionRefused(_ id: ConnectionID, label: String, reason: String) {
        guard let connection = connections[id] else { return }
        peers.sessionRefused(id, label: label, reason: reason)
        emit(.connectionRefused(connection.endpoint, reason: reason))
    }

    /// Requests that the driver closes a connection. The event `closed` follows.
    mutating func close(_ id: ConnectionID, _ reason: DisconnectReason) {
        guard let connection = connections[id], !connection.isClosing else { return }
        connections[id]?.isClosing = true
        upload.remove(id)
        append(.disconnect(id, reason))
    }

    private mutating func closed(_ id: ConnectionID, _ cause: CloseCause) {
        guard let connection = connections.removeValue(forKey: id) else { return }
        upload.remove(id)
        downlink.remove(id)
        peers.disconnected(id, cause, now: now)
        if let detail = OffenceDetail(cause) { drainPeerBook(after: detail) }
        hosts.closed(id)
        for index in connection.hello?.shared ?? [] { call(at: index, .left(id, index: index)) }
        guard let peer = connection.peer else { return }
        emit(.peerDisconnected(peer, cause))
        if !isStopping, reach?.peerLeft(peer, cause, remaining: peers.peerCount, now: time.now) == true {
            networkChanged()
        }
    }

    mutating func report(_ offence: Offence, by id: ConnectionID) {
        let connection = connections[id]
        var detail: OffenceDetail = offence.detail ?? OffenceDetail()
        detail.rule = detail.rule ?? offence.rule
        // The peer book keeps offences for a long time, and needs only their kind.
        let verdict = peers.report(Offence(offence.kind), by: id, now: now)
        guard verdict != .excused else { return }
        if let peer = connection?.peer ?? connection?.session?.peer {
            emit(.offence(peer, Offence(offence.kind, detail: detail)))
        }
        if case .disconnect(let reason) = verdict { close(id, reason) }
        drainPeerBook(after: detail)
    }

    /// Dials the nodes that the peer book has chosen.
    mutating func dial() {
        guard !isStopping else { return }
        let targets = peers.startDials(now: now) { [time] in
            ($1 || dialing?.avoids($0.id) != true) && hosts.mayDial($0.id, at: $0.ip, $1, time)
        } nextConnection: {
            dialedCount += 1
            return ConnectionID(dialed: dialedCount)
        }
        for target in targets {
            connections[target.connection] = Connection(endpoint: target.endpoint, isInbound: false, since: now)
            append(.dial(target.connection, to: target.endpoint, target.publicKey))
            reach?.dialed(target.endpoint.ip, now: time.now)
            // The result is for the next dial, in case the node's address has changed.
            if let lookup = dns.hosts.dialing(target.publicKey.nodeID, now: now) { append(.resolve(lookup)) }
        }
    }

    /// - Parameter detail: that of the offence which the peer book has just judged.
    mutating func drainPeerBook(after detail: OffenceDetail? = nil) {
        for effect in peers.takeEffects() {
            switch effect {
            case .disconnect(let id, let reason): close(id, reason)
            case .demandAnswer(let id): if connections.isOpen(id) { append(.demandAnswer(id)) }
            case .event(let event):
                journal.note(event, at: now, violation: detail)
                dialing?.handle(event, now: time.now)
                if let id = event.droppedForNow { discovery.announceAgain(id) }
                emit(.peerBook(event))
            }
        }
    }
}

extension PeerEvent {
    /// The node that has lost or missed its place among the candidates for a temporary reason.
    fileprivate var droppedForNow: NodeID? {
        switch self {
        case .candidateDropped(let id, .pushedOut), .candidateDropped(let id, .givenUp),
            .candidateRefused(let id, .banned), .candidateRefused(let id, .hearsayFull):
            id
        default: nil
        }
    }
}
