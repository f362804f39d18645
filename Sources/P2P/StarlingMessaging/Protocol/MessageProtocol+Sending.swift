import DequeModule
import DevP2P
import SansIO

// This node's one-way messages and requests.
extension MessageProtocol {
    mutating func enqueue(
        _ ticket: UInt64, in queue: WritableKeyPath<PeerSession, Deque<UInt64>>, of peer: Peer, _ timeout: Duration,
        _ node: inout Context
    ) {
        guard sessions[peer.connection] != nil else { return pending.fail(ticket, .disconnected, &node) }
        sessions[peer.connection]?[keyPath: queue].append(ticket)
        pending.setDeadline(node.now + timeout, of: ticket, &node)
        sendQueued(to: peer, &node)
    }

    /// Sends what flow control allows, and discards abandoned operations at the front of the queues.
    mutating func sendQueued(to peer: Peer, _ node: inout Context) {
        if let opensAt = sessions[peer.connection]?.opensAt {
            guard opensAt <= node.now else { return pending.retry(at: opensAt, &node) }
            sessions[peer.connection]?.opensAt = nil
            node.send(MessageFrame(.credit(UInt64(PeerSession.window))), to: peer)
            completeConnects(to: peer, &node)
        }
        guard var session = sessions.removeValue(forKey: peer.connection) else { return }
        var uploadBytes: Int = node.availableUploadBytes
        while let ticket = session.queuedSends.first {
            if case .send(let envelope, _, _) = pending[ticket] {
                guard session.sendCredit > 0 else { break }
                guard uploadBytes > 0 else {
                    pending.retry(at: node.now + .milliseconds(100), &node)
                    break
                }
                session.sendCredit -= envelope.cost
                uploadBytes -= envelope.cost
                node.send(MessageFrame(.message(envelope)), to: peer)
                pending.succeed(ticket, .init(), &node)
            }
            session.queuedSends.removeFirst()
        }
        while let ticket = session.queuedRequests.first {
            if case .request(let envelope, _, _) = pending[ticket] {
                guard session.sentRequests.count < PeerSession.maxRequests else { break }
                session.sentRequests.insert(ticket)
                node.send(MessageFrame(.request(id: ticket, envelope)), to: peer)
            }
            session.queuedRequests.removeFirst()
        }
        sessions[peer.connection] = session
    }

    mutating func receiveCredit(_ bytes: UInt64, from peer: Peer, _ node: inout Context) {
        guard let credit = sessions[peer.connection]?.sendCredit else { return }
        // Capped, so that a peer can't make this node fill the connection's output buffer.
        sessions[peer.connection]?.sendCredit = min(PeerSession.window, credit + Int(min(bytes, 1 << 30)))
        sendQueued(to: peer, &node)
        guard sessions[peer.connection]?.isOpen == false else { return }
        sessions[peer.connection]?.isOpen = true
        completeConnects(to: peer, &node)
    }

    private mutating func completeConnects(to peer: Peer, _ node: inout Context) {
        guard isEstablished(peer) else { return }
        for ticket in pending.tickets(where: { if case .awaitPeer(peer.id, _) = $0 { true } else { false } }) {
            pending.succeed(ticket, .init(peers: [peer]), &node)
        }
    }

    mutating func receiveResponse(
        _ id: UInt64, _ status: MessageFrame.Status, _ payload: [UInt8], from peer: Peer, _ node: inout Context
    ) {
        guard sessions[peer.connection]?.sentRequests.remove(id) != nil else { return }
        defer { sendQueued(to: peer, &node) }
        guard case .request(let request, _, _) = pending[id] else { return }
        switch status {
        case .success:
            node.credit(.usefulResponse, to: peer, bytes: payload.count)
            pending.succeed(id, .init(payload: payload), &node)
        case .unsupported: pending.fail(id, .unsupported(request.name), &node)
        case .busy: pending.fail(id, .busy, &node)
        case .rejected:
            pending.fail(id, .rejected(String(decoding: payload.prefix(Self.maxReasonBytes), as: UTF8.self)), &node)
        }
    }
}
