import StarlingNodeRecord
import StarlingPrimitives
import StarlingSansIO

/// Pings and queries that this node sends.
extension DiscoveryV4 {
    /// Pings a contact, unless a ping is pending; false if there are too many pending pings, or the address is
    /// unusable.
    ///
    /// - Parameters:
    ///   - isReturn: whether this is a *return ping*, sent only because the contact has pinged us.
    ///   - maxByteCount: the size above which the ping isn't sent.
    @discardableResult
    mutating func ping(
        _ contact: NodeContact, isReturn: Bool = false, maxByteCount: Int = .max, as local: LocalNode, now: Instant
    ) -> Bool {
        let peer = PeerAddress(contact)
        guard pings[peer] == nil else {
            if !isReturn { pings.join(peer) }
            return true
        }
        guard pings.hasCapacity(isReturn: isReturn), local.canReach(contact) else { return false }
        // A ping to a stranger has only the mandatory fields, so that it is no larger than the stranger's own ping.
        let isStranger = !contact.ip.isLAN && !bonds.hasProof(of: peer, now: now)
        let packet = PacketV4.Ping(
            from: isStranger ? local.endpoint.asPort : local.endpoint.inPing,
            to: EndpointV4(ip: contact.ip, udpPort: contact.udpPort, tcpPort: 0),
            expiration: expiration(local, now), enrSeq: isStranger ? nil : local.record.seq)
        var (datagram, hash) = seal(.ping(packet))
        if datagram.count > maxByteCount {
            // Without endpoints it is no larger than any valid ping. The peer has reached this node, so it needs
            // neither.
            let empty = EndpointV4(ip: nil, udpPort: 0, tcpPort: 0)
            (datagram, hash) = seal(
                .ping(PacketV4.Ping(from: empty, to: empty, expiration: packet.expiration, enrSeq: nil)))
        }
        guard datagram.count <= maxByteCount else { return false }
        outcomes.append(
            isStranger && !isReturn
                ? .contact(datagram, to: contact.udpEndpoint) : .send(datagram, to: contact.udpEndpoint))
        pings.insert(
            PendingPings.Ping(contact: contact, hash: hash, sentAt: now, isReturn: isReturn),
            deadline: now + replyTimeout)
        return true
    }

    /// Handles a ping timeout: reports the node as unreachable, and fails the queries that wait for its pong.
    mutating func pingFailed(_ ping: PendingPings.Ping) {
        outcomes.append(.unreachable(ping.contact, isInbound: ping.isReturn))
        let peer = PeerAddress(ping.contact)
        while let index = queries.firstIndex(where: { $0.phase == .bonding && $0.peer == peer }) { endQuery(index) }
    }

    /// Starts a query to a contact, with a ping first if it may not have our endpoint proof. It ends with the outcome
    /// `nodeQueryEnded` or `recordQueryEnded`, perhaps immediately.
    mutating func query(_ contact: NodeContact, for kind: QueryKind, as local: LocalNode, now: Instant) {
        queries.append(QueryV4(contact: contact, kind: kind))
        let index = queries.count - 1
        let peer = PeerAddress(contact)
        if bonds.isProved(to: peer, now: now) {
            sendRequest(index, as: local, now: now)
        } else if let pong = bonds.lastPong(of: peer), now - pong < replyTimeout {
            // Our ping has just been answered; the peer's ping may be on its way.
            queries[index].phase = .awaitingPing
            queries[index].deadline = pong + replyTimeout
        } else if !ping(contact, as: local, now: now) {
            endQuery(index)
        }
    }

    /// Advances the queries that waited for this pong. Their requests are sent at once if the peer has pinged us too.
    mutating func pongArrived(from peer: PeerAddress, as local: LocalNode, now: Instant) {
        let isProved = bonds.isProved(to: peer, now: now)
        for index in queries.indices where queries[index].phase == .bonding && queries[index].peer == peer {
            if isProved {
                sendRequest(index, as: local, now: now)
            } else {
                queries[index].phase = .awaitingPing
                queries[index].deadline = now + replyTimeout
            }
        }
    }

    /// Sends the requests that waited for the peer's ping. Our pong, which was just sent, gives the peer our endpoint
    /// proof.
    mutating func pingArrived(from peer: PeerAddress, as local: LocalNode, now: Instant) {
        for index in queries.indices where queries[index].phase == .awaitingPing && queries[index].peer == peer {
            sendRequest(index, as: local, now: now)
        }
    }

    /// Handles a query whose deadline has passed.
    mutating func queryDue(_ index: Int, as local: LocalNode, now: Instant) {
        switch queries[index].phase {
        case .bonding: queries[index].deadline = .distantFuture
        // The peer didn't ping: it may still have our proof.
        case .awaitingPing: sendRequest(index, as: local, now: now)
        case .awaitingReply where queries[index].maySendAgain: sendRequest(index, as: local, now: now)
        case .awaitingReply: endQuery(index)
        }
    }

    private mutating func sendRequest(_ index: Int, as local: LocalNode, now: Instant) {
        let expiration = expiration(local, now)
        let packet: PacketV4 =
            switch queries[index].kind {
            case .nodes(let target, _): .findNode(PacketV4.FindNode(target: target, expiration: expiration))
            case .record: .enrRequest(PacketV4.ENRRequest(expiration: expiration))
            }
        let hash = send(packet, to: queries[index].contact.udpEndpoint)
        queries[index].phase = .awaitingReply
        let isFirst = queries[index].hashes.isEmpty
        queries[index].deadline = now + (isFirst ? retryDelay : replyTimeout - retryDelay)
        queries[index].hashes.append(hash)
    }

    /// Ends a query, because it is answered or failed.
    ///
    /// - Parameter record: the response to a query for a record.
    mutating func endQuery(_ index: Int, record: NodeRecord? = nil) {
        let query = queries.remove(at: index)
        var failures: UInt8 = 0
        if query.nodes > 0 || record != nil {
            bonds.querySucceeded(query.peer)
        } else {
            failures = bonds.queryFailed(query.peer, wasSilent: query.replies == 0)
        }
        outcomes.append(
            query.isForNodes
                ? .nodeQueryEnded(query.contact, failures: failures) : .recordQueryEnded(query.contact, record))
    }
}

extension LocalEndpoint {
    /// A minimal `from` field for a ping, with only the TCP port.
    fileprivate var asPort: EndpointV4 { EndpointV4(ip: nil, udpPort: 0, tcpPort: tcpPort) }

    /// The endpoint in the `from` field of our pings, of which peers use only the TCP port.
    fileprivate var inPing: EndpointV4 {
        EndpointV4(ip: endpoint?.ip, udpPort: endpoint?.port ?? udpPort, tcpPort: tcpPort)
    }
}
