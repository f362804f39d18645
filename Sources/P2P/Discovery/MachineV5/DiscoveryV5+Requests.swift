import StarlingEthCrypto
import StarlingNodeRecord
import StarlingPrimitives
import StarlingSansIO

/// Outbound requests, and the initiator's side of the handshake.
extension DiscoveryV5 {
    /// Pings a contact, unless a ping is pending; false if there are too many requests, or the address is unusable.
    @discardableResult
    mutating func ping(_ contact: NodeContact, isReturn: Bool = false, as local: LocalNode, now: Instant) -> Bool {
        guard !calls.hasPing(to: PeerV5(contact)) else {
            if !isReturn { calls.joinPing(to: PeerV5(contact)) }
            return true
        }
        return start(contact, .ping, .ping(recordSeq: local.record.seq), isReturn: isReturn, as: local, now: now)
    }

    /// Starts a query. It ends with the outcome `nodeQueryEnded` or `recordQueryEnded`, perhaps immediately.
    mutating func query(_ contact: NodeContact, for kind: QueryKind, as local: LocalNode, now: Instant) {
        let distances =
            switch kind {
            case .nodes(let target, let exactID): Self.distances(of: exactID ?? target.nodeID, from: contact.id)
            case .record: [0]
            }
        let call = CallV5.Kind.query(kind, distances: distances)
        if !start(contact, call, .findNode(distances: distances), as: local, now: now) {
            let refused = CallV5(
                contact: contact, kind: call, message: MessageV5(requestID: [], .findNode(distances: [])))
            outcomes.append(outcome(of: refused, failures: 0))
        }
    }

    /// Sends a request of an application's protocol. It ends with the outcome `talkEnded`.
    mutating func talk(
        _ message: [UInt8], protocolID: [UInt8], to contact: NodeContact, ticket: UInt64, as local: LocalNode,
        now: Instant
    ) {
        let request = MessageV5.Body.talkRequest(protocolID: protocolID, message: message)
        if !start(contact, .talk(ticket: ticket), request, as: local, now: now) {
            outcomes.append(.talkEnded(ticket: ticket, response: nil))
        }
    }

    /// The three distances to request from node `id` in a lookup of `target`: the target's log distance from that node,
    /// and the two nearest valid ones (go-ethereum's `lookupDistances`).
    static func distances(of target: NodeID, from id: NodeID) -> [Int] {
        let distance = target.logDistance(to: id)
        let others = (1...2).flatMap { [distance + $0, distance - $0] }
        return Array(([distance] + others.filter { (1...MessageV5.maxDistance).contains($0) }).prefix(3))
    }

    private mutating func start(
        _ contact: NodeContact, _ kind: CallV5.Kind, _ body: MessageV5.Body, isReturn: Bool = false,
        as local: LocalNode, now: Instant
    ) -> Bool {
        let id = random.next()
        let message = MessageV5(requestID: RequestIDV5(id), body)
        let pending = isReturn ? calls.returnPingCount : calls.count - calls.returnPingCount
        guard pending < Self.maxCalls, local.canReach(contact), message.fitsPacket else { return false }
        calls.insert(CallV5(contact: contact, kind: kind, message: message, isReturn: isReturn), id: id)
        let peer = PeerV5(contact)
        if calls.waits(id, for: peer) { return true }
        if sessions[peer] != nil {
            sendRequest(id, as: local, now: now)
        } else {
            demandHandshake(id, peer, as: local, now: now)
        }
        return true
    }

    /// Sends random bytes in place of a message. The peer can't decrypt them, and answers with WHOAREYOU.
    private mutating func demandHandshake(_ id: UInt64, _ peer: PeerV5, as local: LocalNode, now: Instant) {
        let nonce = random.bytes(AES128GCM.nonceByteCount)
        let packet = PacketV5(
            .message(from: local.id), nonce: nonce, maskingIV: random.bytes(PacketV5.maskingIVByteCount))
        calls.holdBack(after: peer)
        calls.sent(id, nonce: nonce, now: now)
        // As many bytes as in go-ethereum.
        outcomes.append(.contact(packet.masked(for: peer.id, message: random.bytes(20)), to: peer.endpoint))
    }

    private mutating func sendRequest(_ id: UInt64, as local: LocalNode, now: Instant) {
        guard let call = calls[id], let nonce = send(call.message, to: call.peer, as: local) else { return }
        calls.sent(id, nonce: nonce, now: now)
    }

    /// Sends the requests that have waited for the first message of a peer.
    mutating func sendWaiting(for peer: PeerV5, as local: LocalNode, now: Instant) {
        for id in calls.takeWaiting(for: peer) { sendRequest(id, as: local, now: now) }
    }

    /// Encrypts and sends a message in the session with a peer, and returns its nonce; nil without a session.
    @discardableResult
    mutating func send(_ message: MessageV5, to peer: PeerV5, as local: LocalNode) -> [UInt8]? {
        guard var session = sessions[peer] else { return nil }
        let nonce = session.nextNonce(random: &random)
        sessions.update(session, of: peer)
        let packet = PacketV5(
            .message(from: local.id), nonce: nonce, maskingIV: random.bytes(PacketV5.maskingIVByteCount))
        let datagram = packet.masked(for: peer.id, message: session.seal(message.encoded, in: packet))
        outcomes.append(.send(datagram, to: peer.endpoint))
        return nonce
    }

    /// Answers the WHOAREYOU packet in `reader` with a handshake packet, which carries the request again.
    ///
    /// - Complexity: three multiplications on the curve (about 100 us), once for each request.
    mutating func challenged(
        recordSeq: UInt64, from source: Endpoint, as local: LocalNode, now: Instant
    ) -> DatagramReceipt {
        let challenge = reader.head
        guard let id = calls.request(nonce: reader.nonce, to: source), let call = calls[id], !call.hasShakenHands else {
            calls.measureLate(from: source, now: now)
            return drop(.unsolicited)
        }
        calls.measure(call, now: now)
        let peer = call.peer
        let ephemeral = PrivateKey.generate(using: &random)
        guard let secret = try? ephemeral.sharedPoint(with: call.contact.publicKey) else { return drop(.malformed) }
        let keys = SessionKeysV5(
            secret: secret, challenge: challenge, initiator: local.id, recipient: peer.id)
        let ephemeralKey = ephemeral.publicKey.compressed
        let handshake = HandshakeV5(
            source: local.id,
            signature: SessionKeysV5.sign(challenge, ephemeralKey: ephemeralKey, recipient: peer.id, by: key),
            ephemeralKey: ephemeralKey, record: recordSeq < local.record.seq ? local.record.encoded : [])
        var session = SessionV5(
            writingKey: keys.initiator, readingKey: keys.recipient, contact: call.contact)
        let answer = PacketV5(
            .handshake(handshake), nonce: session.nextNonce(random: &random),
            maskingIV: random.bytes(PacketV5.maskingIVByteCount))
        sessions.insert(session, of: peer)
        calls.holdBack(after: peer)
        calls.update(id) { $0.hasShakenHands = true }
        calls.sent(id, nonce: answer.nonce, now: now)
        let message = session.seal(call.message.encoded, in: answer)
        outcomes.append(.send(answer.masked(for: peer.id, message: message), to: source))
        return .handled
    }
}
