import DequeModule
public import StarlingDevP2P
import StarlingSansIO

/// An application's devp2p capability, with typed requests, one-way messages, byte streams and topics.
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
        let number: UInt64
        let result: HandlerResult
    }

    typealias Context = CapabilityContext<Self>

    /// The maximum size of an encoded message, request or response. It leaves room for framing within 1 MiB.
    public static let maxMessageBytes: Int = 1_000_000

    /// A placeholder: peers negotiate `capabilityName`.
    public static let name: CapabilityName = CapabilityName("messages", version: 0)

    /// The name and version that peers negotiate.
    public let capabilityName: CapabilityName

    var server: RequestServer = .init()
    var streams: StreamTable = .init()
    /// Whether frames wait for the upload limit. Then only the retry timer sends any, so that no peer jumps the queue.
    var isWaitingForUpload: Bool = false
    var sessions: [ConnectionID: PeerSession] = [:]
    var pending: PendingOperations = PendingOperations()
    var inbox: Inbox = Inbox()
    var unread: UnreadWatch?
    var topics = TypedTopics()
    /// Set once the node has begun to stop.
    var drain: Drain?

    /// - Parameter name: the capability's name. devp2p specifies at most eight ASCII characters.
    public init(_ name: String, version: UInt64 = 1) { capabilityName = CapabilityName(name, version: version) }

    public init(stringLiteral name: String) { self.init(name) }

    /// The maximum number of request handlers that run at once, 256 by default. Further requests wait, and a free slot
    /// goes to the peer with the fewest running handlers.
    public var maxConcurrentHandlers: Int {
        get { server.maxRunning }
        set { server.maxRunning = newValue }
    }

    /// One peer's share of `maxConcurrentHandlers`. The default is 16. A higher value also lets it have that many requests in flight.
    public var maxConcurrentHandlersPerPeer: Int {
        get { server.maxRunningPerPeer }
        set { server.maxRunningPerPeer = newValue }
    }

    /// How long a stream's `read`, `write` or `finish` without a timeout waits while no data moves in either direction,
    /// before it throws `MessageError.timedOut`.
    ///
    /// With nil, the default, a stream may be idle or paused indefinitely. Only a writer whose peer acknowledges nothing for 45 s fails.
    public var streamIdleTimeout: Duration? {
        get { streams.idleTimeout }
        set { streams.idleTimeout = newValue }
    }

    /// Why a node must not start with this protocol; nil if it may.
    package var configurationProblem: String? {
        guard min(maxConcurrentHandlers, maxConcurrentHandlersPerPeer) < 1 else { return server.handlers.problem }
        return "maxConcurrentHandlers is \(maxConcurrentHandlers), and maxConcurrentHandlersPerPeer is "
            + "\(maxConcurrentHandlersPerPeer); both must be at least 1"
    }

    /// Sets a synchronous handler for one type of request.
    ///
    /// In a `P2PNode`, the handler runs on its own thread, so it may block, and `Task.isCancelled` shows whether the
    /// request was cancelled. One peer's synchronous handlers run one at a time, in order; different peers' run in
    /// parallel. Throw `RequestRejection` to send a reason to the requester.
    @_disfavoredOverload
    public mutating func handle<Request: P2PRequest>(
        _ type: Request.Type, _ handler: @escaping @Sendable (Request, Peer) throws -> Request.Response
    ) {
        add(RequestHandler(synchronous: handler))
    }

    /// Sets a synchronous handler for a request without a response value.
    public mutating func handle<Request: P2PRequest>(
        _ type: Request.Type, _ handler: @escaping @Sendable (Request, Peer) throws -> Void
    ) where Request.Response == NoResponse {
        handle(type) { (request, peer) throws -> NoResponse in
            try handler(request, peer)
            return NoResponse()
        }
    }

    package mutating func add(_ handler: RequestHandler) { server.handlers.add(handler) }

    /// Passes handlers to a driver that can cancel them, instead of running them as the node's jobs.
    package mutating func runHandlers(with runner: ReplyTo<HandlerEffect>) { server.runner = runner }

    package mutating func reportUnread(to receiver: ReplyTo<String>) { unread = UnreadWatch(receiver: receiver) }

    public var descriptors: [CapabilityDescriptor] {
        var limits: IngressLimits = .standard
        limits.maxMessageBytes = 1 << 20
        return [CapabilityDescriptor(name: capabilityName, messageCount: MessageFrame.reservedIDs, limits: limits)]
    }

    public var namedMetrics: [NamedMetric] {
        let help: String = "Received messages that were dropped because the application didn't read them."
        return [
            .counter("\(capabilityName.name)_dropped_messages_total", help, inbox.droppedCount + topics.droppedCount)
        ]
    }

    public mutating func peerJoined(_ peer: Peer, _ node: inout CapabilityContext<Self>) {
        sessions[peer.connection] = PeerSession(peer: peer, opensAt: node.now + peer.traits.contestedFor)
        sendQueued(to: peer, &node)
    }

    public mutating func peerLeft(_ peer: Peer, _ node: inout CapabilityContext<Self>) { endSession(with: peer, &node) }

    mutating func endSession(with peer: Peer, _ node: inout Context) {
        guard let session = sessions.removeValue(forKey: peer.connection) else { return }
        let queued = [session.queuedSends, session.queuedRequests, session.queuedStreams].flatMap { $0 }
        for ticket in (queued + session.sentRequests.keys).sorted() { pending.fail(ticket, .disconnected, &node) }
        inbox.peerLeft(peer, unreadBytes: session.unreadBytes)
        server.peerLeft(peer, &node)
        streams.peerLeft(peer, &pending, &node)
        endDrain(of: peer, mayLackMessages: session.sendCredit < PeerSession.window, &node)
    }

    public mutating func jobCompleted(_ result: JobResult, _ node: inout CapabilityContext<Self>) {
        if let peer = server.finish(result.number, result.result, &node) { sendQueued(to: peer, &node) }
    }

    public mutating func commandReceived(_ command: MessageCommand, _ node: inout CapabilityContext<Self>) {
        let ticket: UInt64 = command.ticket
        if case .cancel = command.operation {
            abandon(ticket, .cancelled, &node)
            return node.reply(.failure(.cancelled), to: command.reply)
        }
        if case .handlerFinished(let result) = command.operation {
            return jobCompleted(JobResult(number: ticket, result: result), &node)
        }
        pending.add(command)
        if drain != nil, command.operation.sendsMessage { return pending.fail(ticket, .stopped, &node) }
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
        case .receive(let name):
            inbox.addReader(ticket, of: name.text)
            deliver(from: name.text, &node)
        case .openStream(_, let peer, let timeout): enqueue(ticket, in: \.queuedStreams, of: peer, timeout, &node)
        case .acceptStream(let name): streams.accept(name.text, ticket: ticket, &pending, &node)
        case .serveStreams(let name):
            streams.served.insert(name.text)
            pending.succeed(ticket, .init(), &node)
        case .stream(let handle, let operation, let timeout):
            if let timeout { pending.setDeadline(node.now + timeout, of: ticket, &node) }
            streams.perform(operation, on: handle, ticket: ticket, &pending, &node)
            sendQueued(to: handle.peer, &node)
            if timeout == nil { streams.watch(ticket, on: handle, &pending, &node) }
        case .topic(let operation):
            topics.perform(operation, ticket: ticket, application: capabilityName, &pending, &node)
        case .drain: beginDrain(ticket, &node)
        case .cancel, .handlerFinished: break
        }
    }

    public mutating func deadlineReached(_ node: inout CapabilityContext<Self>) {
        while let ticket = pending.popDue(&node) {
            switch pending[ticket] {
            case .send(_, _, let timeout), .topic(.publish(_, _, let timeout)), .topic(.flush(_, let timeout)):
                abandon(ticket, .backpressure(timeout), &node)
            case .request(_, _, let timeout), .awaitPeer(_, let timeout), .openStream(_, _, let timeout),
                .stream(_, _, let timeout?):
                abandon(ticket, .timedOut(timeout), &node)
            case .stream(let handle, _, nil):
                if let limit = streams.exceededLimit(ticket: ticket, on: handle, &pending, &node) {
                    abandon(ticket, .timedOut(limit), &node)
                }
            default:
                retrySending(&node)
                streams.refuseUnserved(&pending, &node)
                unread?.deadlineReached(&inbox, &pending, &node)
            }
        }
    }

    public mutating func topicMessage(_ message: TopicMessage, _ node: inout CapabilityContext<Self>) -> TopicVerdict {
        topics.receive(message, &pending, &node)
    }

    public mutating func topicEvent(_ event: TopicEvent, _ node: inout CapabilityContext<Self>) {
        topics.handle(event, &pending, &node)
    }

    public mutating func stopping(_ node: inout CapabilityContext<Self>) {
        for ticket in pending.tickets(where: { _ in true }) { pending.fail(ticket, .stopped, &node) }
        server.stop(&node)
    }

    /// Whether both sides have sent their first Credit frame.
    func isEstablished(_ peer: Peer) -> Bool { sessions[peer.connection]?.isEstablished ?? false }

    /// Fails an operation, and frees its place in a queue.
    private mutating func abandon(_ ticket: UInt64, _ error: MessageError, _ node: inout Context) {
        let operation: MessageCommand.Operation? = pending[ticket]
        pending.fail(ticket, error, &node)
        switch operation {
        case .send(_, let peer, _): sendQueued(to: peer, &node)
        case .request(_, let peer, _):
            sessions[peer.connection]?.cancel(ticket, &node)
            sendQueued(to: peer, &node)
        case .receive(let name): inbox.removeReader(ticket, of: name.text)
        case .openStream(_, let peer, _): streams.abandonOpen(ticket, to: peer, &pending, &node)
        case .acceptStream: streams.abandonAccept(ticket)
        case .stream(let handle, .write, _), .stream(let handle, .finish, _):
            streams.close(handle, reason: "a write was cancelled or timed out", &pending, &node)
        case .topic(let operation): topics.abandon(operation, ticket: ticket)
        default: break
        }
    }
}
