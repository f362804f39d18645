import StarlingBencode
package import StarlingDevP2P
import StarlingNodeRecord
import StarlingPrimitives
package import StarlingSansIO

typealias DHTContext = SocketContext<DHTEvent>

extension DHTContext {
    /// A time between 1 and 1.5 intervals from now. The jitter keeps nodes from acting together.
    mutating func time(after interval: Duration) -> Instant { now + interval + random.duration(below: interval / 2) }
}

/// A node of the Mainline DHT (BEP 5 and 44), over IPv4.
///
/// It binds its socket on `SocketInput.started`, and ignores all inputs about streams.
package struct DHTNode: SocketProtocol {
    /// Commands wait in `binding`, `contacting` and `joining`.
    enum Phase {
        case binding
        /// The routing table is empty, and bootstrap nodes have been pinged.
        case contacting
        /// A node has responded, and the lookup of our own ID is running.
        case joining
        case running
        case stopped
    }

    static let maxBootstrapNodes: Int = 64

    var options: DHTOptions
    var phase: Phase = .binding
    var table: RoutingTable = RoutingTable(localID: Hash20())
    var server: DHTServer = DHTServer()
    var publications: Publications = Publications()
    var transactions: Transactions
    var queue: TaskQueue = TaskQueue()
    var operations: [UInt64: DHTOperation] = [:]
    var operationCount: UInt64 = 0
    var maintenance: MaintenanceSchedule = MaintenanceSchedule()
    var pendingBootstrapPings: Int = 0

    package init(_ options: DHTOptions) {
        self.options = options
        self.options.bootstrap = Array(Self.usable(options.bootstrap, besides: []).prefix(Self.maxBootstrapNodes))
        transactions = Transactions(isReadOnly: options.isReadOnly)
    }

    package var deadline: Instant? {
        guard phase != .binding, phase != .stopped else { return nil }
        let periodic: Instant? = .earliest(
            maintenance.deadline, publications.deadline, options.replicates ? server.items.deadline : nil)
        return .earliest(periodic, transactions.deadline, phase == .running ? queue.deadline : nil)
    }

    package var namedMetrics: [NamedMetric] {
        [
            .gauge("dht_nodes", "Nodes in the routing table.", Double(table.entries.count)),
            .gauge("dht_items", "Stored values.", Double(server.items.count)),
            .gauge("dht_provider_records", "Stored provider records.", Double(server.providers.count)),
            .gauge("dht_published_keys", "Keys that this node provides or republishes.", Double(publications.count)),
            .gauge("dht_operations", "Running and waiting lookups.", Double(operations.count + queue.count)),
            .counter("dht_queries_sent_total", "Queries sent, with retransmissions.", transactions.sentCount),
            .counter("dht_query_timeouts_total", "Queries without a response.", transactions.timeoutCount),
            .counter("dht_queries_answered_total", "Queries answered.", server.answeredCount),
            .counter("dht_queries_dropped_total", "Queries dropped by the rate limit.", server.droppedCount),
        ]
    }

    package mutating func handle(_ input: SocketInput, _ context: inout SocketContext<DHTEvent>) {
        switch (input, phase) {
        case (_, .stopped): return
        case (.started, .binding): context.effects.append(.bind(port: options.port))
        case (.bound(let port), .binding):
            table = RoutingTable(localID: Hash20(sha1Of: context.random.bytes(20)[...]))
            (server.port, server.tokenSecret, phase) = (port, context.random.bytes(20), .running)
            context.events.append(.bound(port: port))
            refresh(&context)
        case (.bindFailed(let reason), .binding):
            context.events.append(.bindFailed(reason))
            stop(&context)
        case (.stopping, _): stop(&context)
        case (_, .binding): return
        case (.datagram(let bytes, let sender), _): receive(bytes, from: sender, &context)
        case (.deadlineReached, _):
            while let query = transactions.popFailed(&context) { ended(query, with: nil, &context) }
            maintain(&context)
        default: return
        }
        startTasks(&context)
    }

    package mutating func handle(command: DHTCommand, _ context: inout SocketContext<DHTEvent>) {
        do throws(DHTError) {
            guard phase != .stopped else { throw .notRunning }
            try accept(command, &context)
        } catch {
            return context.events.append(.completed(request: command.request, .failure(error)))
        }
        startTasks(&context)
    }

    private mutating func accept(_ command: DHTCommand, _ context: inout DHTContext) throws(DHTError) {
        let (key, goal): (Hash20, DHTTask.Goal)
        var (isRepeated, needsBootstrap): (Bool, Bool) = (false, table.entries.isEmpty)
        switch command.action {
        case .withdraw(let key):
            publications.remove(key)
            return context.events.append(.completed(request: command.request, .success(.done)))
        case .put(let item, let cas, let republishes):
            if let defect = item.defect { throw defect }
            (key, goal, isRepeated) = (item.key, .put(item, cas: item.signed == nil ? nil : cas), republishes)
        case .get(let hash): (key, goal) = (hash, .get)
        case .getSigned(let publicKey, let salt):
            guard salt.count <= DHTItem.maxSaltBytes else { throw .saltTooLarge(bytes: salt.count) }
            (key, goal) = (SignedValue.key(publicKey: publicKey, salt: salt), .getSigned(salt: salt))
        case .provide(let hash, let port):
            (key, goal, isRepeated) = (hash, .provide(port: port == 0 ? nil : port), true)
        case .findProviders(let hash): (key, goal) = (hash, .findProviders)
        case .addBootstrap(let endpoints):
            let new: [Endpoint] = Self.usable(endpoints, besides: options.bootstrap)
            guard options.bootstrap.count + new.count <= Self.maxBootstrapNodes else {
                throw .limitReached(Self.maxBootstrapNodes)
            }
            options.bootstrap += new
            if phase != .binding { ping(bootstrapNodes: new, &context) }
            (key, goal, needsBootstrap) = (table.localID, .findNodes, needsBootstrap && new.isEmpty)
        }
        let task: DHTTask = DHTTask(key: key, goal: goal, origin: .command(request: command.request))
        guard !isRepeated || publications.hasCapacity(for: key) else { throw .limitReached(Publications.maxKeys) }
        guard queue.append(task) else { throw .limitReached(TaskQueue.maxWaiting) }
        if isRepeated { publications.add(task, &context) }
        if needsBootstrap, phase == .running { ping(bootstrapNodes: options.bootstrap, &context) }
    }

    private mutating func receive(_ bytes: [UInt8], from sender: Endpoint, _ context: inout DHTContext) {
        guard sender.ip.isV4, RelayRules.isUsable(sender.ip, port: sender.port), let message = KRPCMessage(bytes)
        else { return }
        guard case .query(let method) = message.kind else {
            if let query = transactions.match(message, from: sender) { ended(query, with: message, &context) }
            return
        }
        guard !options.isReadOnly,
            server.answer(
                method, message, bytes: bytes.count, from: sender, table: table, publications: publications, &context),
            !message.isReadOnly, let id = message.sender
        else { return }
        verify(DHTContact(id: id, endpoint: sender), &context)
    }

    private mutating func stop(_ context: inout DHTContext) {
        let running: [UInt64] = operations.values.compactMap(\.task.request).sorted()
        for request in running + queue.requests {
            context.events.append(.completed(request: request, .failure(.notRunning)))
        }
        (phase, operations, queue) = (.stopped, [:], TaskQueue())
    }

    /// The distinct IPv4 endpoints that aren't in `known`.
    private static func usable(_ endpoints: [Endpoint], besides known: [Endpoint]) -> [Endpoint] {
        var seen: Set<Endpoint> = Set(known)
        return endpoints.filter { $0.ip.isV4 && RelayRules.isUsable($0.ip, port: $0.port) && seen.insert($0).inserted }
    }
}
