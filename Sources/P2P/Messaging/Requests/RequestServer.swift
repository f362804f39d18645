import DequeModule
import StarlingDevP2P
import StarlingPrimitives
import StarlingSansIO

/// Schedules the handlers of peers' requests.
///
///     waiting --startHandlers--> started --finish--> answered --sendResponses--> (removed)
///
/// `cancel` answers a waiting or started request at once. Its handler counts against the limits until it returns.
struct RequestServer: Sendable {
    typealias Context = MessageProtocol.Context

    private struct Request: Sendable {
        /// The peer's ID for the request.
        let id: UInt64
        /// This node's ID for it, in order of arrival.
        let number: UInt64
        let handler: RequestHandler
        let value: EncodedValue
    }

    private struct Client: Sendable {
        let peer: Peer
        var waiting: [Request] = []
        var started: [(id: UInt64, number: UInt64, bytes: Int)] = []
        var answered: Deque<(id: UInt64, result: HandlerResult)> = []
        /// The number of the running synchronous handler. They run one at a time, in order.
        var synchronous: UInt64?

        /// The bytes of the responses that were sent in a short period, and its end.
        var burst: (bytes: Int, end: Instant) = (0, Instant(nanoseconds: 0))

        var requestBytes: Int { waiting.reduce(0) { $0 + $1.value.byteCount } + started.reduce(0) { $0 + $1.bytes } }
        var count: Int { waiting.count + started.count + answered.count }
        var next: Request? { waiting.first { synchronous == nil || !$0.handler.isSynchronous } }
    }

    /// The response bytes that a peer gets per `burstTime` if `requestLimit` is raised. A connection's output buffer
    /// holds only 16 full responses, and reports congestion late.
    private static let burstBytes: Int = 4 << 20
    private static let burstTime: Duration = .milliseconds(20)

    var handlers: HandlerTable = .init()
    var maxRunning: Int = 256
    var maxRunningPerPeer: Int = PeerSession.maxRequests
    /// Runs handlers as cancellable tasks. Without it, they run as the node's jobs.
    var runner: ReplyTo<HandlerEffect>?

    private var clients: [ConnectionID: Client] = [:]
    /// The clients with waiting requests.
    private var backlog: Set<ConnectionID> = []
    private var running: [UInt64: Peer] = [:]
    /// The number of running handlers by node ID, so that a peer can't get a new share by reconnecting.
    private var runningCounts: [NodeID: Int] = [:]
    private var lastNumber: UInt64 = 0

    /// The number of requests that a peer may have in flight.
    var requestLimit: Int { max(PeerSession.maxRequests, min(maxRunningPerPeer, maxRunning)) }

    mutating func receiveRequest(_ id: UInt64, _ envelope: Envelope, from peer: Peer, _ node: inout Context) {
        func refuse(_ result: HandlerResult) { node.send(MessageFrame(.response(id: id, result)), to: peer) }
        guard let handler = handlers[envelope.name] else { return refuse(HandlerResult(status: .unsupported)) }
        let count = clients[peer.connection]?.count ?? 0
        guard
            count < PeerSession.maxRequests
                || count < requestLimit && clients[peer.connection]?.requestBytes ?? 0 < PeerSession.maxRequestBytes
        else {
            return refuse(HandlerResult(status: .busy))
        }
        lastNumber += 1
        let request = Request(id: id, number: lastNumber, handler: handler, value: envelope.value)
        clients[peer.connection, default: Client(peer: peer)].waiting.append(request)
        backlog.insert(peer.connection)
        startHandlers(&node)
    }

    /// Does nothing if the response has already been sent.
    mutating func cancel(_ id: UInt64, of peer: Peer, _ node: inout Context) {
        guard var client = clients[peer.connection] else { return }
        if let index = client.waiting.firstIndex(where: { $0.id == id }) {
            client.waiting.remove(at: index)
            if client.waiting.isEmpty { backlog.remove(peer.connection) }
        } else if let index = client.started.firstIndex(where: { $0.id == id }) {
            let number = client.started.remove(at: index).number
            if let runner { node.reply(.cancel(number: number), to: runner) }
        } else if let index = client.answered.firstIndex(where: { $0.id == id }) {
            client.answered.remove(at: index)
        } else {
            return
        }
        clients[peer.connection] = client
        node.send(MessageFrame(.response(id: id, .rejected("cancelled"))), to: peer)
    }

    /// Queues a handler's response, and returns the peer that requested it.
    mutating func finish(_ number: UInt64, _ result: HandlerResult, _ node: inout Context) -> Peer? {
        guard let peer = release(number) else { return nil }
        if var client = clients.removeValue(forKey: peer.connection) {
            if client.synchronous == number { client.synchronous = nil }
            if let index = client.started.firstIndex(where: { $0.number == number }) {
                client.answered.append((client.started.remove(at: index).id, result))
            }
            clients[peer.connection] = client
        }
        startHandlers(&node)
        return peer
    }

    /// Sends queued responses. Returns whether some must wait, for upload capacity or for the peer to read.
    mutating func sendResponses(to peer: Peer, _ budget: inout UploadAllowance, _ node: inout Context) -> Bool {
        while let (id, result) = clients[peer.connection]?.answered.first {
            let isCongested = node.availableUploadBytes == .max && !node.mayRespondAtOnce(to: peer)
            var burst =
                clients[peer.connection].flatMap { $0.burst.end > node.now ? $0.burst : nil } ?? (
                    bytes: 0, end: node.now + Self.burstTime
                )
            let isPaced = requestLimit > PeerSession.maxRequests && burst.bytes >= Self.burstBytes
            guard !isCongested, !isPaced, budget.take(result.value.byteCount) else { return true }
            burst.bytes += result.value.byteCount
            clients[peer.connection]?.burst = burst
            clients[peer.connection]?.answered.removeFirst()
            node.send(MessageFrame(.response(id: id, result)), to: peer)
        }
        return false
    }

    mutating func peerLeft(_ peer: Peer, _ node: inout Context) {
        guard let client = clients.removeValue(forKey: peer.connection) else { return }
        backlog.remove(peer.connection)
        if let runner {
            for request in client.started { node.reply(.cancel(number: request.number), to: runner) }
        } else {
            // The node discards the jobs of a closed connection.
            for (number, owner) in running where owner == peer { release(number) }
            startHandlers(&node)
        }
    }

    mutating func stop(_ node: inout Context) {
        clients = [:]
        backlog = []
        maxRunning = 0
        guard let runner else { return }
        for number in running.keys.sorted() { node.reply(.cancel(number: number), to: runner) }
    }

    @discardableResult
    private mutating func release(_ number: UInt64) -> Peer? {
        guard let peer = running.removeValue(forKey: number), let count = runningCounts[peer.id] else { return nil }
        runningCounts[peer.id] = count > 1 ? count - 1 : nil
        return peer
    }

    /// The oldest startable request of the peers with the fewest running handlers.
    ///
    /// - Complexity: O(peers with waiting requests).
    private var next: (request: Request, peer: Peer)? {
        var best: (request: Request, peer: Peer)?
        var bestRank = (Int.max, UInt64.max)
        for connection in backlog {
            guard let client = clients[connection], let request = client.next else { continue }
            let rank = (runningCounts[client.peer.id] ?? 0, request.number)
            guard rank.0 < maxRunningPerPeer, rank < bestRank else { continue }
            best = (request, client.peer)
            bestRank = rank
        }
        return best
    }

    private mutating func startHandlers(_ node: inout Context) {
        while running.count < maxRunning, let (request, peer) = next,
            var client = clients.removeValue(forKey: peer.connection)
        {
            client.waiting.removeAll { $0.number == request.number }
            client.started.append((request.id, request.number, request.value.byteCount))
            if request.handler.isSynchronous { client.synchronous = request.number }
            if client.waiting.isEmpty { backlog.remove(peer.connection) }
            clients[peer.connection] = client
            running[request.number] = peer
            runningCounts[peer.id, default: 0] += 1
            if let runner {
                node.reply(.start(number: request.number, request.handler, request.value, peer), to: runner)
                continue
            }
            // `sendResponses` applies the upload limits, so the job reserves only one byte.
            node.serve("handle request", to: peer, bytes: 1, since: node.now) { budget in
                let result = budget > 0 ? request.handler.runBlocking(request.value, peer) : .init(status: .busy)
                return MessageProtocol.JobResult(number: request.number, result: result)
            }
        }
    }
}
