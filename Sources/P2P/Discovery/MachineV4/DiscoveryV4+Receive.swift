import StarlingEthCrypto
import StarlingNodeRecord
import StarlingPrimitives
import StarlingSansIO

/// Handling of received packets.
extension DiscoveryV4 {
    /// Handles a datagram, within the limits that all protocols share.
    ///
    /// - Complexity: a key recovery and usually one signature (about 60 us).
    mutating func receive(
        _ datagram: ArraySlice<UInt8>, from source: Endpoint, as local: LocalNode, limiter: inout IngressLimiter,
        now: Instant
    ) -> DatagramReceipt {
        guard let sealed = try? SealedV4(datagram, packetSeal) else { return .foreign }
        let isAwaited = admitResponse(sealed, from: source.ip)
        guard isAwaited || limiter.admitDatagram(from: source, now: now) else { return drop(.rateLimited) }
        guard let envelope = try? sealed.opened() else { return drop(.malformed) }
        let sender = Sender(
            publicKey: envelope.sender, id: envelope.sender.nodeID, endpoint: source, byteCount: datagram.count)
        guard sender.id != local.id else { return .dropped }
        guard isAwaited || limiter.admitRequest(payer(sender, now), now: now) else { return drop(.rateLimited) }
        handle(envelope, sender, as: local, now: now)
        return .handled
    }

    private mutating func drop(_ reason: DropReason) -> DatagramReceipt {
        outcomes.append(.dropped(reason))
        return .dropped
    }

    /// Whether a packet may be the response to a pending request. If so it bypasses the rate limits; otherwise a flood
    /// with a forged source address could suppress the responses of the node at that address. Counts the packet, since
    /// their number per request is limited.
    private mutating func admitResponse(_ sealed: SealedV4, from ip: IPAddress) -> Bool {
        guard let answer = sealed.answer else { return false }
        if case .ping(let hash) = answer { return pings.admitPong(to: hash, from: ip) }
        guard let index = queries.firstIndex(where: { $0.isAnswered(by: answer, from: ip) }) else { return false }
        queries[index].opened += 1
        return true
    }

    private func payer(_ sender: Sender, _ now: Instant) -> IngressLimiter.Payer {
        bonds.hasProof(of: sender.address, now: now) ? .proved(sender.address) : .stranger(sender.endpoint)
    }

    /// The sender of a packet: its key and endpoint, and the size of the datagram.
    private struct Sender {
        let publicKey: PublicKey
        let id: NodeID
        let endpoint: Endpoint
        let byteCount: Int

        var address: PeerAddress { PeerAddress(id: id, ip: endpoint.ip) }
    }

    private mutating func handle(_ envelope: EnvelopeV4, _ sender: Sender, as local: LocalNode, now: Instant) {
        if let expiration = envelope.packet.expiration {
            guard checkExpiration(expiration, of: sender, as: local, now) else { return }
        }
        switch envelope.packet {
        case .ping(let ping): received(ping, envelope.hash, from: sender, as: local, now: now)
        case .pong(let pong): received(pong, from: sender, as: local, now: now)
        case .findNode(let query):
            guard checkProof(of: sender, now) else { return }
            let request = NodesRequest(target: query.target.nodeID, sender: sender.id, endpoint: sender.endpoint)
            outcomes.append(.nodesRequested(request))
        case .neighbors(let neighbors): received(neighbors, from: sender, now: now)
        case .enrRequest:
            guard checkProof(of: sender, now) else { return }
            let response = PacketV4.ENRResponse(requestHash: envelope.hash, record: local.record)
            send(.enrResponse(response), to: sender.endpoint)
        case .enrResponse(let response): received(response, from: sender)
        }
    }

    /// Returns whether a packet is still valid, and records its expiration for detecting a wrong clock. As in
    /// go-ethereum, an expiration in the current second has passed, and so has one that doesn't fit in a signed
    /// integer.
    private mutating func checkExpiration(
        _ expiration: UInt64, of sender: Sender, as local: LocalNode, _ now: Instant
    ) -> Bool {
        if expirations.count < Self.maxExpirations { expirations.append((expiration, sender.endpoint.ip)) }
        guard Int64(exactly: expiration) != nil, Instant(unixSeconds: expiration) >= local.wall.unixTime(at: now) else {
            outcomes.append(.dropped(.expired))
            return false
        }
        return true
    }

    /// Whether the sender has proved its endpoint. Queries without a proof are ignored, because responses to a forged
    /// source address would flood the host at that address.
    private mutating func checkProof(of sender: Sender, _ now: Instant) -> Bool {
        guard bonds.hasProof(of: sender.address, now: now) else {
            outcomes.append(.dropped(.unproved))
            return false
        }
        return true
    }

    /// Handles a ping.
    ///
    /// A *stranger* is a sender without an endpoint proof. Its source address may be a victim's, and a pong is larger
    /// than a ping. So a stranger first gets a ping that is no larger than its own, and the pong only after it has
    /// proved its endpoint. go-ethereum sends both at once; this node does so on local networks, which forged datagrams
    /// from the internet don't reach.
    private mutating func received(
        _ ping: PacketV4.Ping, _ hash: Hash32, from sender: Sender, as local: LocalNode, now: Instant
    ) {
        let peer = sender.address
        let to = EndpointV4(ip: sender.endpoint.ip, udpPort: sender.endpoint.port, tcpPort: ping.from.tcpPort)
        let owed = PendingPings.Owed(hash: hash, to: to)
        let hasProof = bonds.hasProof(of: peer, now: now)
        let isAnswered =
            hasProof || sender.endpoint.ip.isLAN || pings.admitEarlyAnswer(to: peer, timeout: replyTimeout, now: now)
        if isAnswered { answer(owed, of: peer, at: sender.endpoint, as: local, now: now) }
        // Only the TCP port is taken from the ping's `from` field.
        let contact = NodeContact(
            publicKey: sender.publicKey, id: sender.id, ip: sender.endpoint.ip, udpPort: sender.endpoint.port,
            tcpPort: ping.from.tcpPort)
        if hasProof {
            outcomes.append(.contacted(contact, seq: ping.enrSeq))
        } else {
            self.ping(
                contact, isReturn: true, maxByteCount: isAnswered ? .max : sender.byteCount, as: local, now: now)
        }
        if isAnswered { pingArrived(from: peer, as: local, now: now) } else { pings.owe(peer, owed) }
    }

    /// Answers a ping, which gives the peer our endpoint proof.
    private mutating func answer(
        _ owed: PendingPings.Owed, of peer: PeerAddress, at endpoint: Endpoint, as local: LocalNode, now: Instant
    ) {
        let pong = PacketV4.Pong(
            to: owed.to, pingHash: owed.hash, expiration: expiration(local, now), enrSeq: local.record.seq)
        send(.pong(pong), to: endpoint)
        bonds.pingReceived(from: peer, now: now)
    }

    private mutating func received(_ pong: PacketV4.Pong, from sender: Sender, as local: LocalNode, now: Instant) {
        guard let ping = pings.take(sender.address, hash: pong.pingHash, now: now) else {
            outcomes.append(.dropped(.unsolicited))
            return
        }
        bonds.pongReceived(from: sender.address, now: now)
        if let owed = ping.owed { answer(owed, of: sender.address, at: sender.endpoint, as: local, now: now) }
        if let ip = pong.to.ip {
            let endpoint = Endpoint(ip: ip, port: pong.to.udpPort)
            outcomes.append(.endpointStated(endpoint, by: ping.contact, isInbound: ping.isReturn))
        }
        pongArrived(from: sender.address, as: local, now: now)
        outcomes.append(.verified(ping.contact, seq: pong.enrSeq, isInbound: ping.isReturn))
    }

    /// Answers a `FindNode` with these nodes.
    mutating func respond(to endpoint: Endpoint, with contacts: [NodeContact], as local: LocalNode, now: Instant) {
        let nodes = contacts.map { contact in
            PacketV4.Node(
                endpoint: EndpointV4(ip: contact.ip, udpPort: contact.udpPort, tcpPort: contact.tcpPort),
                publicKey: contact.publicKey)
        }
        // Without nodes, one empty packet is sent.
        for start in stride(from: 0, to: max(nodes.count, 1), by: PacketV4.Neighbors.maxNodes) {
            let part = Array(nodes[start...].prefix(PacketV4.Neighbors.maxNodes))
            send(.neighbors(PacketV4.Neighbors(nodes: part, expiration: expiration(local, now))), to: endpoint)
        }
    }

    private mutating func received(_ neighbors: PacketV4.Neighbors, from sender: Sender, now: Instant) {
        let peer = sender.address
        guard
            let index = queries.firstIndex(where: {
                $0.phase == .awaitingReply && $0.isForNodes && $0.peer == peer
            })
        else {
            outcomes.append(.dropped(.unsolicited))
            return
        }
        let wanted = KademliaTable.bucketSize - queries[index].nodes
        let nodes = neighbors.nodes.prefix(wanted)
        queries[index].replies += 1
        queries[index].nodes += nodes.count
        // go-ethereum fills each packet except the last one; but packets may arrive out of order.
        if nodes.count < PacketV4.Neighbors.maxNodes {
            queries[index].deadline = min(queries[index].deadline, now + lastPacketGrace)
        }
        let contacts = nodes.compactMap { node in
            node.endpoint.ip.map {
                NodeContact(
                    publicKey: node.publicKey, ip: $0, udpPort: node.endpoint.udpPort, tcpPort: node.endpoint.tcpPort)
            }
        }
        outcomes.append(.relayed(contacts, by: sender.endpoint.ip))
        if queries[index].nodes >= KademliaTable.bucketSize { endQuery(index) }
    }

    private mutating func received(_ response: PacketV4.ENRResponse, from sender: Sender) {
        let peer = sender.address
        guard
            let index = queries.firstIndex(where: { query in
                query.kind == .record && query.peer == peer && query.hashes.contains(response.requestHash)
            })
        else {
            outcomes.append(.dropped(.unsolicited))
            return
        }
        guard response.record.id == sender.id else {
            outcomes.append(.dropped(.malformed))
            return
        }
        endQuery(index, record: response.record)
    }
}

extension PacketV4 {
    /// Nil for the ENRResponse, which has none.
    fileprivate var expiration: UInt64? {
        switch self {
        case .ping(let ping): ping.expiration
        case .pong(let pong): pong.expiration
        case .findNode(let query): query.expiration
        case .neighbors(let neighbors): neighbors.expiration
        case .enrRequest(let request): request.expiration
        case .enrResponse: nil
        }
    }
}
