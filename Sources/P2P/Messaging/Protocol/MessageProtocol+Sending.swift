import DequeModule
import StarlingDevP2P
import StarlingSansIO

// Session establishment, and the order in which queued frames are sent.
extension MessageProtocol {
    /// How long frames wait before they check again for upload capacity or the end of congestion.
    private static let retryInterval: Duration = .milliseconds(20)

    mutating func enqueue(
        _ ticket: UInt64, in queue: WritableKeyPath<PeerSession, Deque<UInt64>>, of peer: Peer, _ timeout: Duration,
        _ node: inout Context
    ) {
        guard sessions[peer.connection] != nil else { return pending.fail(ticket, .disconnected, &node) }
        sessions[peer.connection]?[keyPath: queue].append(ticket)
        pending.setDeadline(node.now + timeout, of: ticket, &node)
        sendQueued(to: peer, &node)
    }

    /// Sends what flow control allows.
    mutating func sendQueued(to peer: Peer, _ node: inout Context) {
        var budget = UploadAllowance(isWaitingForUpload ? 0 : node.availableUploadBytes)
        sendQueued(to: peer, &budget, &node)
    }

    /// Resumes all peers' queues, in random order so that they share a limited upload.
    mutating func retrySending(_ node: inout Context) {
        isWaitingForUpload = false
        var budget = UploadAllowance(node.availableUploadBytes)
        let peers = node.peers
        for peer in peers.shuffled(using: &node.random) { sendQueued(to: peer, &budget, &node) }
    }

    private mutating func sendQueued(to peer: Peer, _ budget: inout UploadAllowance, _ node: inout Context) {
        if let opensAt = sessions[peer.connection]?.opensAt {
            guard opensAt <= node.now else { return pending.retry(at: opensAt, &node) }
            sessions[peer.connection]?.opensAt = nil
            let limit = server.requestLimit > PeerSession.maxRequests ? UInt32(clamping: server.requestLimit) : nil
            node.send(
                MessageFrame(.credit(UInt64(PeerSession.window), version: MessageFrame.version, maxRequests: limit)),
                to: peer)
            completeConnects(to: peer, &node)
        }
        let hasResponsesLeft = server.sendResponses(to: peer, &budget, &node)
        if isEstablished(peer) {
            sessions[peer.connection]?.sendMessages(&budget, &pending, &node)
            sessions[peer.connection]?.sendRequests(&pending, &node)
            openQueuedStreams(to: peer, &node)
            streams.sendData(to: peer, &budget, &pending, &node)
        }
        if budget.isExhausted { isWaitingForUpload = true }
        if budget.isExhausted || hasResponsesLeft { pending.retry(at: node.now + Self.retryInterval, &node) }
    }

    private mutating func openQueuedStreams(to peer: Peer, _ node: inout Context) {
        while let ticket = sessions[peer.connection]?.queuedStreams.popFirst() {
            guard case .openStream(let message, _, _) = pending[ticket] else { continue }
            do throws(MessageError) {
                guard let header = try sessions[peer.connection]?.envelope(for: message) else { throw .disconnected }
                try streams.open(header, ticket: ticket, to: peer, &node)
            } catch {
                pending.fail(ticket, error, &node)
            }
        }
    }

    mutating func receiveCredit(_ bytes: UInt64, version: UInt64?, from peer: Peer, _ node: inout Context) {
        guard let credit = sessions[peer.connection]?.sendCredit else { return }
        // Capped, so that a peer can't make this node fill the connection's output buffer.
        sessions[peer.connection]?.sendCredit = min(PeerSession.window, credit + Int(min(bytes, 1 << 30)))
        guard sessions[peer.connection]?.hasPeerOpened == false else { return }
        guard let version, version >= MessageFrame.version else {
            node.disconnect(peer, .incompatibleVersion)
            return endSession(with: peer, &node)
        }
        sessions[peer.connection]?.hasPeerOpened = true
        completeConnects(to: peer, &node)
    }

    private mutating func completeConnects(to peer: Peer, _ node: inout Context) {
        guard isEstablished(peer) else { return }
        for ticket in pending.tickets(where: { if case .awaitPeer(peer.id, _) = $0 { true } else { false } }) {
            pending.succeed(ticket, .init(peers: [peer]), &node)
        }
    }
}
