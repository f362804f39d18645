import StarlingNodeRecord
import StarlingPrimitives
import StarlingSansIO

/// Handling of received packets.
extension DiscoveryV5 {
    /// Handles a datagram, within the limits that all protocols share.
    mutating func receive(
        _ datagram: ArraySlice<UInt8>, from source: Endpoint, as local: LocalNode, limiter: inout IngressLimiter,
        now: Instant
    ) -> DatagramReceipt {
        let authdata: PacketV5.Authdata
        do throws(PacketErrorV5) {
            authdata = try reader.read(datagram)
        } catch {
            switch error {
            case .wrongSize, .otherProtocol: return .foreign
            default: return drop(.malformed)
            }
        }
        switch authdata {
        case .message(let id):
            guard id != local.id else { return .dropped }
            let peer = PeerV5(id: id, endpoint: source)
            guard let session = sessions[peer], session.open(&reader) else {
                return challenge(peer, limiter: &limiter, now: now)
            }
            return handleMessage(from: peer, as: local, limiter: &limiter, now: now)
        case .whoareyou(_, let recordSeq):
            return challenged(recordSeq: recordSeq, from: source, as: local, now: now)
        case .handshake(let handshake):
            return received(handshake, from: source, as: local, limiter: &limiter, now: now)
        }
    }

    mutating func drop(_ reason: DropReason) -> DatagramReceipt {
        outcomes.append(.dropped(reason))
        return .dropped
    }

    /// Sends WHOAREYOU in response to the packet in `reader`, which can't be decrypted. A pending challenge is resent
    /// instead of replaced, as in go-ethereum, because the sender may have sent several messages at once.
    private mutating func challenge(
        _ peer: PeerV5, limiter: inout IngressLimiter, now: Instant
    ) -> DatagramReceipt {
        guard limiter.admitDatagram(from: peer.endpoint, now: now) else { return drop(.rateLimited) }
        if let pending = challenges[peer], now - pending.at < Self.handshakeTimeout {
            outcomes.append(.send(pending.datagram, to: peer.endpoint))
            return .handled
        }
        // Sequence number 0 makes the peer send its record, so no record has to be stored before the handshake.
        let answer = PacketV5(
            .whoareyou(idNonce: random.bytes(16), recordSeq: 0), nonce: reader.nonce,
            maskingIV: random.bytes(PacketV5.maskingIVByteCount))
        let datagram = answer.masked(for: peer.id, message: [])
        challenges[peer] = Challenge(data: answer.head, datagram: datagram, at: now)
        outcomes.append(.send(datagram, to: peer.endpoint))
        return .handled
    }

    /// Checks a handshake, which proves the sender's identity and endpoint. A new peer is then pinged, so that it can
    /// enter the table.
    ///
    /// - Complexity: two signature checks and a multiplication on the curve (about 100 us), a few times for each
    ///   WHOAREYOU packet; one check less if the record is known.
    private mutating func received(
        _ handshake: HandshakeV5, from source: Endpoint, as local: LocalNode, limiter: inout IngressLimiter,
        now: Instant
    ) -> DatagramReceipt {
        let peer = PeerV5(id: handshake.source, endpoint: source)
        guard var challenge = challenges[peer], now - challenge.at < calls.times.window,
            challenge.attempts < Self.maxAttempts
        else { return drop(.unsolicited) }
        challenge.attempts += 1
        challenges[peer] = challenge
        guard let record = record(handshake.record), record.id == peer.id,
            let keys = SessionKeysV5(accepting: handshake, of: record.publicKey, challenge: challenge.data, by: key)
        else { return drop(.malformed) }
        let contact = NodeContact(record, at: source)
        let session = SessionV5(writingKey: keys.recipient, readingKey: keys.initiator, contact: contact)
        guard session.open(&reader) else { return drop(.malformed) }
        challenges[peer] = nil
        sessions.insert(session, of: peer)
        let receipt = handleMessage(from: peer, as: local, limiter: &limiter, now: now)
        if let contact { ping(contact, isReturn: true, as: local, now: now) }
        return receipt
    }

    /// Handles the message that `reader` has just decrypted.
    private mutating func handleMessage(
        from peer: PeerV5, as local: LocalNode, limiter: inout IngressLimiter, now: Instant
    ) -> DatagramReceipt {
        guard let message = try? MessageV5(reader.plaintext) else { return drop(.malformed) }
        defer { sendWaiting(for: peer, as: local, now: now) }
        switch message.body {
        case .pong, .nodes, .talkResponse:
            return response(message, from: peer, as: local, now: now)
        case .ping, .findNode, .talkRequest:
            guard limiter.admitRequest(.proved(peer.address), now: now) else { return drop(.rateLimited) }
        }
        switch message.body {
        case .ping(let seq):
            let pong = MessageV5.Body.pong(recordSeq: local.record.seq, to: peer.endpoint)
            send(MessageV5(requestID: message.requestID, pong), to: peer, as: local)
            if let contact = sessions[peer]?.contact { outcomes.append(.contacted(contact, seq: seq)) }
        case .findNode(let distances):
            outcomes.append(
                .recordsRequested(RecordRequest(peer: peer, requestID: message.requestID, distances: distances)))
        case .talkRequest(let protocolID, let request):
            outcomes.append(
                .talkRequested(
                    TalkRequestV5(peer: peer, requestID: message.requestID, protocolID: protocolID, message: request)))
        case .pong, .nodes, .talkResponse: break
        }
        return .handled
    }

    // MARK: Responses to peers

    /// Answers a FINDNODE with records, in as many packets as they need. Without a record, one empty packet is sent.
    mutating func respond(to request: RecordRequest, with records: [NodeRecord], as local: LocalNode) {
        var packets: [[[UInt8]]] = [[]]
        var bytes = 0
        for record in records {
            if bytes + record.encoded.count > Self.maxRecordBytes {
                guard packets.count < Self.maxNodesPackets else { break }
                packets.append([])
                bytes = 0
            }
            packets[packets.count - 1].append(record.encoded)
            bytes += record.encoded.count
        }
        for records in packets {
            let body = MessageV5.Body.nodes(total: UInt8(packets.count), records: records)
            send(MessageV5(requestID: request.requestID, body), to: request.peer, as: local)
        }
    }

    /// Answers a TALKREQ. A response that doesn't fit into a datagram is sent empty.
    mutating func respond(to request: TalkRequestV5, with message: [UInt8], as local: LocalNode) {
        let response = MessageV5(requestID: request.requestID, .talkResponse(message))
        let empty = MessageV5(requestID: request.requestID, .talkResponse([]))
        send(response.fitsPacket ? response : empty, to: request.peer, as: local)
    }

    // MARK: Responses from peers

    private mutating func response(
        _ message: MessageV5, from peer: PeerV5, as local: LocalNode, now: Instant
    ) -> DatagramReceipt {
        guard let id = message.requestID.number, let call = calls[id], call.peer == peer else {
            calls.measureLate(from: peer.endpoint, now: now)
            return drop(.unsolicited)
        }
        calls.measure(call, now: now)
        switch (message.body, call.kind) {
        case (.pong(let seq, let endpoint), .ping):
            _ = calls.remove(id)
            outcomes.append(.endpointStated(endpoint, by: call.contact, isInbound: call.isReturn))
            outcomes.append(.verified(call.contact, seq: seq, isInbound: call.isReturn))
        case (.nodes(let total, let records), .query(let kind, let distances)):
            calls.update(id) { call in
                if call.total == 0 { call.total = min(max(1, Int(total)), Self.maxNodesPackets) }
                call.received += 1
            }
            calls.extend(id, now: now)
            if kind == .record {
                recordArrived(records, for: id)
            } else {
                nodesArrived(records, at: distances, for: id, as: local)
            }
        case (.talkResponse(let response), .talk(let ticket)):
            _ = calls.remove(id)
            outcomes.append(.talkEnded(ticket: ticket, response: response))
        default: return drop(.unsolicited)
        }
        return .handled
    }

    private mutating func recordArrived(_ records: [[UInt8]], for id: UInt64) {
        guard let call = calls.remove(id) else { return }
        let record = records.first.flatMap { self.record($0) }
        outcomes.append(.recordQueryEnded(call.contact, record?.id == call.contact.id ? record : nil))
    }

    /// Reports the valid records of a NODES packet that are at the requested distances. It skips duplicates, and
    /// accepts at most 16 per response.
    private mutating func nodesArrived(
        _ records: [[UInt8]], at distances: [Int], for id: UInt64, as local: LocalNode
    ) {
        guard var call = calls[id] else { return }
        var contacts: [NodeContact] = []
        for encoded in records where call.nodes.count < KademliaTable.bucketSize {
            guard let record = record(encoded),
                distances.contains(record.id.logDistance(to: call.contact.id)), call.nodes.insert(record.id).inserted,
                let contact = local.contact(of: record)
            else { continue }
            contacts.append(contact)
        }
        outcomes.append(.relayed(contacts, by: call.contact.ip))
        guard call.received >= call.total, let ended = calls.remove(id) else {
            let nodes = call.nodes
            return calls.update(id) { $0.nodes = nodes }
        }
        end(ended, isAnswered: true)
    }
}
