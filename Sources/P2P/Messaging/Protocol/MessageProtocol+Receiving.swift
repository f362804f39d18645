public import StarlingDevP2P

// Frames from peers, and the delivery of one-way messages.
extension MessageProtocol {
    public mutating func received(_ message: MessageFrame, from peer: Peer, _ node: inout CapabilityContext<Self>) {
        guard let hasPeerOpened = sessions[peer.connection]?.hasPeerOpened else { return }
        do throws(WireError) {
            switch message.body {
            case .credit(let bytes, let version, let maxRequests):
                if let maxRequests {
                    sessions[peer.connection]?.requestLimit = max(PeerSession.maxRequests, Int(maxRequests))
                }
                receiveCredit(bytes, version: version, from: peer, &node)
            case .message(let envelope): try receiveMessage(envelope, from: peer, &node)
            case .request(let id, let envelope): server.receiveRequest(id, envelope, from: peer, &node)
            case .response(let id, _) where id == drain?.ticket: endDrain(of: peer, &node)
            case .response(let id, let result): receiveResponse(id, result, from: peer, &node)
            case .cancel where !hasPeerOpened, .stream where !hasPeerOpened: throw .ruleBroken
            case .cancel(let id): server.cancel(id, of: peer, &node)
            case .ack(let arrival): try streams.receiveAck(from: peer, arrival: arrival, now: node.now)
            case .stream(let id, let frame): try streams.receive(frame, id: id, from: peer, &pending, &node)
            }
            sendQueued(to: peer, &node)
        } catch {
            node.report(.protocolBreach.detailed("\(error)"), by: peer)
            node.disconnect(peer, .protocolBreach)
            // Frames that are already in flight must not continue a stream after the gap.
            endSession(with: peer, &node)
        }
    }

    private mutating func receiveMessage(_ envelope: Envelope, from peer: Peer, _ node: inout Context) throws(WireError)
    {
        guard let owed = sessions[peer.connection].map({ $0.unreadBytes + $0.readBytes }), owed < PeerSession.window
        else { throw .ruleBroken }
        sessions[peer.connection]?.unreadBytes += envelope.cost
        inbox.append(envelope, from: peer)
        deliver(from: envelope.name, &node)
        if inbox.awaitsReport(envelope.name) { unread?.arrived(in: envelope.name, &pending, &node) }
        // This message may have used up the sender's credit.
        sessions[peer.connection]?.consumed(0, &node)
    }

    mutating func deliver(from mailbox: Inbox.Mailbox, _ node: inout Context) {
        while let (reader, entry, dropped) = inbox.popDelivery(from: mailbox) {
            pending.succeed(reader, .init(peers: [entry.peer], value: entry.value, dropped: dropped), &node)
            sessions[entry.peer.connection]?.consumed(entry.cost, &node)
        }
    }

    private mutating func receiveResponse(_ id: UInt64, _ result: HandlerResult, from peer: Peer, _ node: inout Context)
    {
        guard sessions[peer.connection]?.answered(id) == true, case .request(let request, _, _) = pending[id] else {
            return
        }
        switch result.status {
        case .success:
            node.credit(.usefulResponse, to: peer, bytes: result.value.byteCount)
            pending.succeed(id, .init(value: result.value), &node)
        case .unsupported: pending.fail(id, .unsupported(request.name.text), &node)
        case .busy: pending.fail(id, .busy, &node)
        case .rejected:
            let reason = result.value.values.prefix(MessageFrame.maxReasonBytes)
            pending.fail(id, .rejected(String(decoding: reason, as: UTF8.self)), &node)
        }
    }
}
