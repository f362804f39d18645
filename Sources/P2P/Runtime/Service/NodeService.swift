import Logging
import NIOCore
import NIOPosix
public import StarlingCapabilityPlugins
public import StarlingDevP2P
public import StarlingKeyValue
public import StarlingNodeCore
package import StarlingPrimitives
import StarlingSansIO

/// Runs a node on real network sockets.
///
///     let service = NodeService(configuration: NodeServiceConfiguration(node: node), store: store)
///     try await service.register(MyConsensus())
///     try await service.start()
///     for await decision in service.events(of: MyConsensus.self) { … }
///     await service.stop()
///
/// Observe the node with `snapshot` and `events`. Control it with commands (`send`, `ask`), and by adding and removing
/// peers.
///
/// The actor's executor is the node's event loop, so its methods access the node without a thread hop. A started
/// service must be stopped, and can't be restarted.
public actor NodeService {
    /// The configuration passed to the initializer. See `snapshot` for the ports that were actually bound.
    public nonisolated let configuration: NodeServiceConfiguration

    nonisolated let home: any EventLoop
    private nonisolated let executor: any SerialExecutor
    private nonisolated let loops: EventLoops
    private nonisolated let feed = EventFeed()
    package nonisolated let store: any KeyValueStore
    private var hosts: [any HostConfiguration]
    /// The names of all capabilities, built-in ones included.
    private(set) var names: Set<CapabilityName>
    private var attachments: [any ServiceAttachment] = []
    private var state = State.idle
    let acceptor: Acceptor
    /// The transports besides TCP, once they have started.
    private var transports: TransportSet?

    private enum State {
        case idle
        /// The future succeeds when `start` returns or throws.
        case starting(EventLoopFuture<Void>)
        case running(Running)
        case stopping(EventLoopFuture<Void>)
        case stopped
    }

    private struct Running {
        let driver: NodeDriver
        let listener: Listener
        let socket: DatagramSocket?
        let multicast: MulticastSocket?
    }

    /// Set by `start`, and kept after `stop`, so that the node can still be read.
    var driver: NodeDriver?

    /// Creates a service. It binds no ports until `start` is called.
    ///
    /// - Parameters:
    ///   - configuration: the node's settings, ports and threads.
    ///   - store: the peer database and the hosts' tables. `start` reads it, and it is closed when the service stops.
    ///   - hosts: the capability hosts to run, such as a chain (`EthConfiguration`). No two may share a capability. Use
    ///     `register` to add more.
    public init(
        configuration: NodeServiceConfiguration, store: any KeyValueStore, hosts: [any HostConfiguration] = []
    ) {
        self.configuration = configuration
        self.hosts = hosts
        names = Set(hosts.flatMap(\.capabilities)).union(configuration.builtInCapabilities)
        self.store = store
        acceptor = Acceptor(configuration.node)
        loops = EventLoops(count: configuration.threads)
        home = loops.group.next()
        executor = home.executor
    }

    /// The executor of the node's event loop.
    public nonisolated var unownedExecutor: UnownedSerialExecutor { executor.asUnownedSerialExecutor() }

    /// Registers a capability. Call this before `start`.
    ///
    /// - Throws: `alreadyStarted`; `capabilityExists`.
    public func register(_ capability: some Capability) throws(NodeServiceError) {
        try register(CapabilityConfiguration(capability))
    }

    /// Registers a host with tables in the node's store, such as a chain. Call this before `start`, which opens it.
    ///
    /// - Throws: `alreadyStarted`; `capabilityExists`.
    public func register(_ host: some HostConfiguration) throws(NodeServiceError) {
        guard case .idle = state else { throw .alreadyStarted }
        if let duplicate = host.capabilities.first(where: names.contains) { throw .capabilityExists(duplicate) }
        names.formUnion(host.capabilities)
        hosts.append(host)
    }

    /// Registers a capability whose events are consumed with `for await`. Call this before `start`.
    ///
    /// - Throws: `alreadyStarted`; `capabilityExists`.
    public func register<Message>(_ capability: AsyncCapability<Message>) throws(NodeServiceError) {
        try register(capability.relay)
        attachments.append(capability)
    }

    /// Registers a capability that an external plugin (sidecar) serves. Call this before `start`. `NodeEvent.sidecar`
    /// reports when the plugin attaches and detaches.
    ///
    /// - Throws: `alreadyStarted`; `capabilityExists`.
    public func register(_ reservation: SidecarReservation) throws(NodeServiceError) {
        try register(Relay<RawMessage>(reservation.descriptor))
        attachments.append(SidecarSocket(reservation, logger: configuration.logger))
    }

    /// Registers a protocol other than devp2p. Call this before `start`.
    ///
    /// - Parameters:
    ///   - host: the address on which its ports are bound.
    ///   - allows: whether its TCP and UDP sockets may exchange data with an address.
    ///   - onEvent: called on the home loop, so it must not block.
    ///   - onStop: called when the node has stopped, or has failed to start.
    package func register<Hosted: SocketProtocol>(
        _ hosted: Hosted, on host: String, allows: @escaping @Sendable (IPAddress) -> Bool,
        onEvent: @escaping @Sendable (Hosted.Event) -> Void,
        onStop: @escaping @Sendable () -> Void
    ) throws(NodeServiceError) {
        try register(SocketHostConfiguration(hosted, files: DiskFiles()))
        attachments.append(SocketDriver(home: home, host: host, allows: allows, onStop: onStop, onEvent: onEvent))
    }

    /// Binds the ports, opens the hosts, and starts looking for peers.
    ///
    /// - Throws: `bind` if a socket can't be bound; `node` if a host can't be opened, for example because the store
    ///   belongs to another chain; `alreadyStarted`; `notRunning` if `stop` was called during startup.
    public func start() async throws(NodeServiceError) {
        guard case .idle = state else { throw .alreadyStarted }
        let returned = home.makePromise(of: Void.self)
        defer { returned.succeed() }
        state = .starting(returned.futureResult)
        do throws(NodeServiceError) {
            let (listener, socket) = try await bind()
            var multicast: MulticastSocket?
            do throws(NodeServiceError) {
                // `stop` may have been called in the meantime.
                guard case .starting = state else { throw .notRunning }
                let driver = try makeDriver(listener, udpPort: socket?.port)
                try await attachments.open(on: driver)
                transports = try await TransportSet.start(configuration, beside: listener, for: driver, acceptor)
                multicast = try await configuration.bindMulticast(on: home, acceptor)
                guard case .starting = state else { throw .notRunning }
                run(Running(driver: driver, listener: listener, socket: socket, multicast: multicast))
            } catch {
                multicast?.close()
                await transports?.stop()
                try? await listener.close().get()
                try? await socket?.close().get()
                throw error
            }
        } catch {
            state = .stopping(returned.futureResult)
            await closeAttachmentsAndStore()
            state = .stopped
            feed.finish()
            throw error
        }
    }

    private func closeAttachmentsAndStore() async {
        for attachment in attachments { await attachment.close() }
        // Off the event loop, because `close` blocks until concurrent calls have returned.
        let store = store
        try? await NIOThreadPool.singleton.runIfActive { store.close() }
    }

    private func bind() async throws(NodeServiceError) -> (Listener, DatagramSocket?) {
        do throws(BindError) {
            return try await BindError.withIPv4Fallback(configuration.bindHost) { host throws(BindError) in
                try await configuration.bindPorts(on: host, home: home, children: loops.group, acceptor)
            }
        } catch {
            throw .bind(error)
        }
    }

    private func makeDriver(_ listener: Listener, udpPort: UInt16?) throws(NodeServiceError) -> NodeDriver {
        let node = configuration.node(boundTo: listener, udpPort: udpPort)
        // Serving has one more thread for peers within their time budget.
        let jobThreads = min(max(1, configuration.jobThreads), 256) + node.maxServing + 1
        let clock = configuration.faults.map { board in NodeClock { board.wallTime } } ?? NodeClock()
        let core: NodeCore
        do {
            if let recorder = configuration.recorder {
                core = try recorder.open(node, hosts: hosts, store: store, now: clock.now)
            } else {
                core = try NodeCore(node, hosts: hosts, store: store, random: .system(), now: clock.now)
            }
        } catch {
            throw .node(error)
        }
        var setup = ConnectionSetup(
            identity: node.key, hello: core.localHello, clock: clock, logger: configuration.logger)
        setup.limits = configuration.connectionLimits.scaled(by: node.timeoutScale)
        setup.faults = configuration.faults
        setup.proxy = configuration.proxy
        return NodeDriver(
            core: core, home: home, loops: loops, setup: setup,
            jobs: NIOThreadPool(numberOfThreads: jobThreads),
            resolver: configuration.resolver, textResolver: configuration.textResolver, events: feed,
            recorder: configuration.recorder)
    }

    private func run(_ running: Running) {
        driver = running.driver
        running.driver.diagnostics = ConnectionDiagnostics(bound: running.listener.endpoint?.ip)
        running.socket?.faults = configuration.faults
        running.driver.natTraversal = NATTraversal(
            running.driver, configuration, running.listener, udpPort: running.socket?.port, acceptor)
        running.listener.sharesPort = running.driver.natTraversal != nil
        acceptor.setDriver(running.driver)
        running.listener.open()
        running.driver.start(socket: running.socket, multicast: running.multicast)
        transports?.attach(to: running.driver)
        for node in configuration.trustedNodes { running.driver.reserveCapacity(for: node) }
        if let text = ConnectionDiagnostics.ownIDWarning(in: running.driver.core) { running.driver.warn(text) }
        acceptor.setTrustedCount(running.driver.core.trustedCount)
        state = .running(running)
        configuration.logger.debug(
            "listening",
            metadata: [
                "host": "\(configuration.bindHost)", "tcp": "\(running.listener.port)",
                "udp": "\(running.socket?.port ?? 0)",
            ])
    }

    /// Disconnects all peers, persists the node's state, closes the sockets and waits for running jobs, for at most
    /// `NodeServiceConfiguration.stopTimeout`. Then closes the store. Later calls wait for the same shutdown.
    public func stop() async {
        switch state {
        case .starting(let returned):
            // `start` may still be opening attachments, so it is the one to close them.
            state = .stopping(returned)
            try? await returned.get()
        case .idle:
            state = .stopped
            await closeAttachmentsAndStore()
            feed.finish()
        case .running(let running):
            let stopped = home.makePromise(of: Void.self)
            state = .stopping(stopped.futureResult)
            acceptor.setDriver(nil)
            try? await running.listener.close().get()
            try? await running.driver.stop(within: TimeAmount(configuration.stopTimeout)).get()
            try? await running.socket?.close().get()
            await transports?.stop()
            await closeAttachmentsAndStore()
            state = .stopped
            feed.finish()
            stopped.succeed()
        case .stopping(let stopped): try? await stopped.get()
        case .stopped: break
        }
    }

    /// Returns a stream of all subsequent events, which finishes when the node stops.
    ///
    /// - Parameter count: the maximum number of buffered events. When the buffer is full, the oldest are dropped.
    public nonisolated func events(buffering count: Int = 1024) -> AsyncStream<NodeEvent> {
        feed.stream(buffering: count) { $0 }
    }

    /// Returns a typed stream of one capability's or host's subsequent events, which finishes when the node stops.
    ///
    ///     for await decision in service.events(of: RoundRobin.self) { print(decision.height) }
    ///
    /// - Parameters:
    ///   - source: the type of a registered capability, or `EthNode` for the chain.
    ///   - count: the maximum number of buffered events from `source`. When the buffer is full, the oldest are dropped.
    public nonisolated func events<Source: EventSource>(
        of source: Source.Type, buffering count: Int = 1024
    ) -> AsyncStream<Source.Event> {
        feed.stream(buffering: count) { $0.event(of: source) }
    }

    /// The TCP listener's endpoint; nil unless the node is running.
    var listening: Endpoint? {
        guard case .running(let running) = state else { return nil }
        return running.listener.endpoint
    }

    /// The driver of the running node.
    ///
    /// - Throws: `notRunning` before `start` and after `stop`.
    func running() throws(NodeServiceError) -> NodeDriver {
        guard case .running(let running) = state else { throw .notRunning }
        return running.driver
    }
}
