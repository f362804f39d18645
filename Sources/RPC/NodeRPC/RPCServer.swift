public import Logging
import StarlingDevChain
import StarlingEngineAPI
public import StarlingEthRPC
public import StarlingHTTP
public import StarlingJSONRPC
import StarlingMonitoring
import StarlingPrimitives

/// Answers JSON-RPC over HTTP and WebSocket for a node, and on the same port metrics and a status page.
///
///     let server = RPCServer(access: try await RunningNode(service), host: "127.0.0.1", port: 8545)
///     let port = try await server.start()
///     …
///     await server.stop()
///
/// A server that was started must be stopped; it can't be started again.
public actor RPCServer {
    /// The address or host name that the server listens on.
    public nonisolated let host: String
    private let access: any NodeAccess
    private let port: Int
    private let options: RPCOptions
    /// All methods, enabled or not.
    private let methods: [RPCMethod]
    /// Nil unless this is the server of the Engine API.
    private let engine: Engine?
    private let logger: Logger
    private let onPause: @Sendable () -> Void
    private let onFull: @Sendable () -> Void
    private var state = State.idle
    /// Takes the samples that the page plots.
    private var recording: Task<Void, Never>?

    private indirect enum State {
        case idle
        case starting
        case running(Running)
        case stopped
    }

    private struct Running {
        /// Nil for a server with only a Unix socket.
        let listener: HTTPListener?
        let connections: OpenConnections

        let context: RPCContext
        var socket: SocketListener?
    }

    /// - Parameters:
    ///   - access: the node.
    ///   - host: the address to listen on. Other machines can reach any address but a loopback one.
    ///   - port: the TCP port to listen on; 0 for any free one.
    ///   - options: what is enabled, and the limits for clients.
    ///   - methods: methods of the program's own, beside the built-in ones. Their names have a namespace and are
    ///     unique.
    ///   - logger: gets errors of the HTTP server.
    ///   - onPause: called when the process has no file descriptors left, so that no connection is accepted for a
    ///     while.
    ///   - onFull: called when `maxConnections` are open and one is closed for a new one, every five minutes at most.
    public init(
        access: RunningNode, host: String = "127.0.0.1", port: Int = 8545, options: RPCOptions = RPCOptions(),
        methods: [RPCMethod] = [], logger: Logger = Logger(label: "starling.rpc"),
        onPause: @escaping @Sendable () -> Void = {}, onFull: @escaping @Sendable () -> Void = {}
    ) {
        self.init(
            node: access, host: host, port: port, options: options, methods: methods, logger: logger, onPause: onPause,
            onFull: onFull)
    }

    /// The same for any kind of node.
    package init(
        node: any NodeAccess, host: String = "127.0.0.1", port: Int = 8545, options: RPCOptions = RPCOptions(),
        methods: [RPCMethod] = [], logger: Logger = Logger(label: "starling.rpc"),
        onPause: @escaping @Sendable () -> Void = {}, onFull: @escaping @Sendable () -> Void = {}
    ) {
        let all =
            RPCMethod.all + (node.development == nil ? [] : RPCMethod.development.map(\.asControl)) + methods
            + RPCMethod.blobs.filter { blob in node.profile.servesBlobs && !methods.contains { $0.name == blob.name } }
        precondition(
            Set(all.map(\.name)).count == all.count && methods.allSatisfy { $0.name.contains("_") },
            "a method has a namespace, and a name that no other method has")
        self.init(
            node: node, host: host, port: port, options: options, table: all, engine: nil, logger: logger,
            onPause: onPause, onFull: onFull)
    }

    private init(
        node: any NodeAccess, host: String, port: Int, options: RPCOptions, table: [RPCMethod], engine: Engine?,
        logger: Logger, onPause: @escaping @Sendable () -> Void, onFull: @escaping @Sendable () -> Void
    ) {
        methods = table
        self.engine = engine
        access = node
        self.host = host
        self.port = port
        self.options = options
        self.logger = logger
        self.onPause = onPause
        self.onFull = onFull
    }

    /// The server of the Engine API, by which a consensus client decides on a node's chain. Each request must prove that the
    /// client has the secret.
    ///
    /// - Parameters:
    ///   - node: follows a chain whose blocks are decided elsewhere (`Follow`).
    ///   - port: the TCP port to listen on; 0 for any free one.
    ///   - onPause: as in the other initializer.
    public init(
        engineOf node: RunningNode, secret: EngineSecret, host: String = "127.0.0.1", port: Int = 8551,
        logger: Logger = Logger(label: "starling.engine"), onPause: @escaping @Sendable () -> Void = {}
    ) {
        // The token shows that no web page sends the request.
        self.init(
            engineOf: node, secret: secret, host: host, port: port, allowedHosts: ["*"], logger: logger,
            onPause: onPause)
    }

    /// Creates a server of the Engine API that accepts only some names in the Host header.
    package init(
        engineOf node: RunningNode, secret: EngineSecret, host: String, port: Int, allowedHosts: [String],
        logger: Logger,
        onPause: @escaping @Sendable () -> Void
    ) {
        var options = RPCOptions()
        options.namespaces = ["engine", "eth"]
        options.allowedHosts = allowedHosts
        // A payload in hexadecimal digits is twice as large as its block.
        options.maxBodyBytes = 64 << 20
        // 32 bodies with their access lists take up to 410 MB at a gas limit of 200 million.
        options.maxHeldBytes = 512 << 20
        // Consensus clients size their batches for go-ethereum, which allows this many calls.
        options.maxBatchCount = 2_000
        options.maxResponseBytes = 128 << 20
        options.maxConnections = min(options.maxConnections, 64)
        // The chain depends on the consensus client, so its reads don't yield to the machine's other work.
        options.work.scans.isPolite = false
        self.init(
            node: node, host: host, port: port, options: options, table: RPCMethod.enginePort,
            engine: Engine(node, secret: secret), logger: logger, onPause: onPause, onFull: {})
    }

    /// The URL for clients, with the port that `start` has returned.
    public nonisolated func url(port: Int) -> String { HTTPListener.url(host: host, port: port) }

    /// Opens the port.
    ///
    /// - Returns: the TCP port that the server listens on.
    /// - Throws: why the port can't be opened; `alreadyStarted`.
    public func start() async throws(RPCServerError) -> Int { try await start(requiring: nil) }

    /// - Parameter secret: signs the `AccessToken`s that clients need; nil admits everyone.
    package func start(requiring secret: EngineSecret?) async throws(RPCServerError) -> Int {
        guard case .idle = state else { throw .alreadyStarted }
        state = .starting
        let context = makeContext()
        if let engine { context.shared.object { engine } }
        let routes = RPCRoutes(
            dispatcher(context), options, secret: engine?.secret, accessSecret: secret, logger: logger)
        let service = HTTPService(maxBodyBytes: options.maxBodyBytes, now: HTTPService.systemTime, plan: routes.plan)
        do {
            let listener = try await HTTPListener.open(
                host: host, port: port, service, options.httpLimits, logger, onPause: onPause, onFull: onFull)
            guard case .starting = state else {
                await listener.close()
                throw CancellationError()
            }
            state = .running(Running(listener: listener, connections: listener.connections, context: context))
            if secret == nil { warnAboutOpenControl(context.methods, port: listener.port) }
            if engine == nil { recording = Task { await context.history.record(context) } }
            return listener.port
        } catch {
            state = .stopped
            await context.workers.stop()
            throw RPCServerError(error, host: host, port: port)
        }
    }

    /// Serves the same over a Unix socket too, for programs of the node's own user: all methods, whatever is enabled on the port.
    /// Without an earlier `start`, the server has no port. The file is removed by `stop`.
    package func openSocket(at path: String) async throws(SocketPathError) {
        if case .idle = state {
            let connections = OpenConnections(
                maxConnections: options.maxConnections, maxHeldBytes: options.maxHeldBytes, onFull: onFull)
            state = .running(Running(listener: nil, connections: connections, context: makeContext()))
        }
        guard case .running(var running) = state, running.socket == nil else { return }
        var context = running.context
        context.methods = methods
        let socket = try await SocketListener.open(
            at: path, dispatcher(context).streams(), in: running.connections)
        guard case .running = state else { return await socket.close() }
        running.socket = socket
        state = .running(running)
    }

    /// Closes the port, answers the requests that have arrived, and closes all connections. Calls that take longer than a second
    /// end with an error.
    public func stop() async {
        guard case .running(let running) = state else {
            state = .stopped
            return
        }
        state = .stopped
        recording?.cancel()
        running.context.subscriptions.stop()
        await running.socket?.close()
        if let listener = running.listener { await listener.close() } else { await running.connections.end() }
        await running.context.workers.stop()
    }

    private func dispatcher(_ context: RPCContext) -> Dispatcher {
        var unavailable: [String: RPCError] = [:]
        for method in RPCMethod.development + RPCMethod.blobs {
            unavailable[method.name] = .developmentMethod(method.name)
        }
        for method in methods { unavailable[method.name] = .disabledMethod(method.name) }
        return Dispatcher(context: context, unavailable: unavailable)
    }

    private func makeContext() -> RPCContext {
        RPCContext(
            node: access, workers: Workers(options.workLimits), now: HTTPService.systemTime,
            methods: RPCMethod.enabled(options.namespaces, on: host, of: methods), options: options,
            isEnginePort: engine != nil)
    }

    static func isLoopback(_ host: String) -> Bool {
        host.lowercased() == "localhost" || IPAddress(host)?.isLoopback == true
    }

    private func warnAboutOpenControl(_ enabled: [RPCMethod], port: Int) {
        let names = enabled.filter(\.changesNode).map(\.name).joined(separator: ", ")
        guard !names.isEmpty, !options.isReadOnly, !Self.isLoopback(host), access.development == nil else { return }
        logger.warning(
            "any host that reaches \(url(port: port)) can control this node with \(names); add --rpc.readonly or --rpc.jwtsecret"
        )
    }
}
