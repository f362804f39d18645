import DequeModule
public import DevP2P
import SansIO

/// An application's devp2p capability, with typed requests, one-way messages and topics.
///
///     var calculator = MessageProtocol("calc")
///     calculator.handle(Add.self) { request, _ in request.left + request.right }
///
/// Pass it to `P2PNode.run` to use it on sockets, or to `Simulation.add` to test it in virtual time. A string literal
/// creates a protocol without request handlers. docs/specs/messaging.md specifies the wire format.
public struct MessageProtocol: Capability, ExpressibleByStringLiteral {
    public typealias Message = MessageFrame
    public typealias Command = MessageCommand

    /// A finished request handler's response. Its content is not public API.
    public struct JobResult: Sendable {
        let peer: Peer
        let response: MessageFrame
    }

    typealias Context = CapabilityContext<Self>
    typealias Handler = @Sendable (_ payload: [UInt8], Peer) throws -> [UInt8]

    /// The maximum size of an encoded message, request or response. It leaves room for framing within 1 MiB.
    public static let maxMessageBytes: Int = 1_000_000

    /// A placeholder: peers negotiate `capabilityName`.
    public static let name: CapabilityName = CapabilityName("messages", version: 0)

    /// The name and version that peers negotiate.
    public let capabilityName: CapabilityName

    var handlers: [String: Handler] = [:]
    var sessions: [ConnectionID: PeerSession] = [:]
    var pending: PendingOperations = PendingOperations()
    var inbox: Inbox = Inbox()
    var validators: [Topic: @Sendable ([UInt8]) -> Bool] = [:]
    /// The tickets of publications that wait for the rate limit.
    var queuedPublications: Deque<UInt64> = []
    /// The time at which everything published so far has been sent at the publishing rate.
    var publishedUntil: Instant = Instant(nanoseconds: .min)

    /// - Parameter name: the capability's name. devp2p specifies at most eight ASCII characters.
    public init(_ name: String, version: UInt64 = 1) { capabilityName = CapabilityName(name, version: version) }

    public init(stringLiteral name: String) { self.init(name) }

    /// Sets the handler for one type of request.
    ///
    /// The handler runs on a worker thread, so it may block briefly, for example on the disk. One peer's requests are
    /// handled one at a time, in order; different peers' requests may run in parallel. Throw `RequestRejection` to send
    /// a reason to the requester.
    public mutating func handle<Request: P2PRequest>(
        _ type: Request.Type, _ handler: @escaping @Sendable (Request, Peer) throws -> Request.Response
    ) {
        handlers[Request.messageName] = { payload, peer in
            guard let request = try? MessageCoding.decode(Request.self, from: payload) else {
                throw RequestRejection("it is not a valid \(Request.messageName)")
            }
            return try Envelope.payload(of: handler(request, peer))
        }
    }

    public var descriptors: [CapabilityDescriptor] {
        var limits: IngressLimits = .standard
        limits.maxMessageBytes = 1 << 20
        return [CapabilityDescriptor(name: capabilityName, messageCount: MessageFrame.reservedIDs, limits: limits)]
    }

    public var namedMetrics: [NamedMetric] {
        let help: String = "Received messages that were dropped because the application didn't read them."
        return [.counter("\(capabilityName.name)_dropped_messages_total", help, inbox.droppedCount)]
    }

    public mutating func peerJoined(_ peer: Peer, _ node: inout CapabilityContext<Self>) {
        sessions[peer.connection] = PeerSession(opensAt: node.now + peer.traits.contestedFor)
        sendQueued(to: peer, &node)
    }

    public mutating func received(_ message: MessageFrame, from peer: Peer, _ node: inout CapabilityContext<Self>) {
        switch message.body {
        case .credit(let bytes): receiveCredit(bytes, from: peer, &node)
        case .message(let envelope): receiveMessage(envelope, from: peer, &node)
        case .request(let id, let envelope): receiveRequest(id, envelope, from: peer, &node)
        case .response(let id, let status, let payload): receiveResponse(id, status, payload, from: peer, &node)
        }
    }

    public mutating func peerLeft(_ peer: Peer, _ node: inout CapabilityContext<Self>) {
        guard let session = sessions.removeValue(forKey: peer.connection) else { return }
        for ticket in (Array(session.queuedSends) + session.queuedRequests + session.sentRequests).sorted() {
            pending.fail(ticket, .disconnected, &node)
        }
        inbox.peerLeft(peer, unreadBytes: session.unreadBytes)
    }

    public mutating func commandReceived(_ command: MessageCommand, _ node: inout CapabilityContext<Self>) {
        let ticket: UInt64 = command.ticket
        if case .cancel = command.operation {
            abandon(ticket, .cancelled, &node)
            return node.reply(.failure(.cancelled), to: command.reply)
        }
        pending.add(command)
        switch command.operation {
        case .awaitPeer(let id, let timeout):
            if let peer = node.peers.first(where: { $0.id == id && isEstablished($0) }) {
                return pending.succeed(ticket, .init(peers: [peer]), &node)
            }
            pending.setDeadline(node.now + timeout, of: ticket, &node)
        case .listPeers: pending.succeed(ticket, .init(peers: node.peers), &node)
        case .disconnect(let peer):
            if sessions[peer.connection] != nil { node.disconnect(peer, .requested) }
            pending.succeed(ticket, .init(), &node)
        case .send(_, let peer, let timeout): enqueue(ticket, in: \.queuedSends, of: peer, timeout, &node)
        case .request(_, let peer, let timeout): enqueue(ticket, in: \.queuedRequests, of: peer, timeout, &node)
        case .receive(let mailbox): addReader(ticket, to: mailbox, &node)
        case .subscribe(let topic, let validate): subscribe(ticket, to: topic, validate, &node)
        case .unsubscribe(let topic): unsubscribe(ticket, from: topic, &node)
        case .publish:
            queuedPublications.append(ticket)
            publishQueued(&node)
        case .cancel: break
        }
    }

    public mutating func deadlineReached(_ node: inout CapabilityContext<Self>) {
        while let ticket = pending.popDue(&node) {
            switch pending[ticket] {
            case .send(_, _, let timeout): abandon(ticket, .backpressure(timeout), &node)
            case .request(_, _, let timeout), .awaitPeer(_, let timeout): abandon(ticket, .timedOut(timeout), &node)
            default:
                publishQueued(&node)
                for peer in node.peers { sendQueued(to: peer, &node) }
            }
        }
    }

    public mutating func stopping(_ node: inout CapabilityContext<Self>) {
        for ticket in pending.tickets(where: { _ in true }) { pending.fail(ticket, .stopped, &node) }
    }

    /// Whether both sides have sent their first Credit.
    func isEstablished(_ peer: Peer) -> Bool {
        sessions[peer.connection].map { $0.isOpen && $0.opensAt == nil } ?? false
    }

    /// Fails an operation, and frees its place in a queue.
    private mutating func abandon(_ ticket: UInt64, _ error: MessageError, _ node: inout Context) {
        let operation: MessageCommand.Operation? = pending[ticket]
        pending.fail(ticket, error, &node)
        switch operation {
        case .send(_, let peer, _), .request(_, let peer, _): sendQueued(to: peer, &node)
        case .receive(let mailbox): inbox.removeReader(ticket, from: mailbox)
        default: break
        }
    }
}
