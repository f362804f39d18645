import DequeModule
public import DevP2P

// Peers' one-way messages and requests.
extension MessageProtocol {
    static let maxReasonBytes: Int = 1024

    mutating func receiveMessage(_ envelope: Envelope, from peer: Peer, _ node: inout Context) {
        guard let owed = sessions[peer.connection].map({ $0.unreadBytes + $0.readBytes }) else { return }
        guard owed < PeerSession.window else {
            node.report(.protocolBreach, by: peer)
            return node.disconnect(peer, .protocolBreach)
        }
        sessions[peer.connection]?.unreadBytes += envelope.cost
        inbox.append(Inbox.Entry(payload: envelope.payload, peer: peer), to: .messages(envelope.name))
        deliver(from: .messages(envelope.name), &node)
        returnCredit(to: peer, &node)
    }

    mutating func addReader(_ ticket: UInt64, to mailbox: Mailbox, _ node: inout Context) {
        if case .topic(let topic) = mailbox, validators[topic] == nil {
            return pending.fail(ticket, .unsubscribed, &node)
        }
        inbox.addReader(ticket, to: mailbox)
        deliver(from: mailbox, &node)
    }

    mutating func deliver(from mailbox: Mailbox, _ node: inout Context) {
        guard let (reader, entry, dropped) = inbox.popDelivery(from: mailbox) else { return }
        pending.succeed(reader, .init(peers: [entry.peer], payload: entry.payload, dropped: dropped), &node)
        guard case .messages = mailbox else { return }
        sessions[entry.peer.connection]?.unreadBytes -= entry.cost
        sessions[entry.peer.connection]?.readBytes += entry.cost
        returnCredit(to: entry.peer, &node)
    }

    /// Returns credit in batches, or at once if the sender has run out.
    private mutating func returnCredit(to peer: Peer, _ node: inout Context) {
        guard let (unread, read) = sessions[peer.connection].map({ ($0.unreadBytes, $0.readBytes) }), read > 0,
            read >= PeerSession.window / 4 || unread + read >= PeerSession.window
        else { return }
        sessions[peer.connection]?.readBytes = 0
        node.send(MessageFrame(.credit(UInt64(read))), to: peer)
    }

    mutating func receiveRequest(_ id: UInt64, _ envelope: Envelope, from peer: Peer, _ node: inout Context) {
        guard let count = sessions[peer.connection]?.incomingRequests.count else { return }
        guard handlers[envelope.name] != nil, count < PeerSession.maxRequests else {
            let status: MessageFrame.Status = handlers[envelope.name] == nil ? .unsupported : .busy
            return node.send(MessageFrame(.response(id: id, status, payload: [])), to: peer)
        }
        sessions[peer.connection]?.incomingRequests.append(.init(id: id, envelope: envelope, arrival: node.now))
        if count == 0 { serveNextRequest(of: peer, &node) }
    }

    public mutating func jobCompleted(_ result: JobResult, _ node: inout CapabilityContext<Self>) {
        guard sessions[result.peer.connection]?.incomingRequests.popFirst() != nil else { return }
        node.send(result.response, to: result.peer)
        serveNextRequest(of: result.peer, &node)
    }

    private func serveNextRequest(of peer: Peer, _ node: inout Context) {
        guard let request = sessions[peer.connection]?.incomingRequests.first,
            let handler = handlers[request.envelope.name]
        else { return }
        node.serve("handle request", to: peer, bytes: Self.maxMessageBytes, since: request.arrival) { budget in
            func respond(_ status: MessageFrame.Status, _ payload: some Sequence<UInt8>) -> JobResult {
                JobResult(
                    peer: peer, response: MessageFrame(.response(id: request.id, status, payload: Array(payload))))
            }
            guard budget > 0 else { return respond(.busy, []) }
            do {
                return respond(.success, try handler(request.envelope.payload, peer))
            } catch let rejection as RequestRejection {
                return respond(.rejected, rejection.reason.utf8.prefix(Self.maxReasonBytes))
            } catch MessageError.tooLarge(let bytes) {
                return respond(.rejected, "its response has \(bytes) bytes, above the limit".utf8)
            } catch {
                return respond(.rejected, "its handler failed".utf8)
            }
        }
    }
}
