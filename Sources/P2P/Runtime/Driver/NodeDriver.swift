import Logging
import NIOCore
import NIOPosix
import StarlingDevP2P
import StarlingEthCrypto
import StarlingFiles
import StarlingNAT
import StarlingNodeCore
import StarlingNodeLists
import StarlingNodeRecord
import StarlingPrimitives
import StarlingSansIO

/// Runs a `NodeCore` with sockets, the system's clock, worker threads and DNS resolvers.
///
/// Each event becomes a `NodeInput` on the home loop. Effects are performed once per iteration of that loop, so that
/// the output of several inputs is sent together.
///
/// It is `@unchecked Sendable`: its mutable state is confined to `home`.
final class NodeDriver: NIOScheduledCallbackHandler, @unchecked Sendable {
    let home: any EventLoop
    /// Retained so that the loops outlive pending DNS lookups.
    let loops: EventLoops
    let setup: ConnectionSetup
    let events: EventFeed
    let jobs: NIOThreadPool
    private let backgroundJobs: NIOThreadPool = .init(numberOfThreads: System.coreCount < 4 ? 1 : 2)
    let inbox = ConnectionInbox()
    let recentGossip: RecentGossip
    let messages: MessageMonitor
    private let recorder: (any NodeRecorder)?

    var core: NodeCore
    var connections: [ConnectionID: ConnectionState] = [:]
    var socket: DatagramSocket?
    /// Nil unless local network discovery is enabled.
    private var multicast: MulticastSocket?
    /// Nil unless the node has `Reach`. Set before `start`.
    var natTraversal: NATTraversal?
    /// Nil if the node uses only TCP.
    var transports: TransportSet?
    /// Nil unless the node has a `SocketProtocol`.
    var socketDriver: SocketDriver?
    var proxiedNames = ProxiedNames()
    var traffic = Traffic()
    var diagnostics = ConnectionDiagnostics(bound: nil)
    private var sharedKeys: SharedKeyWatch = .init()
    private let resolver: HostResolver
    private let textResolver: TextResolver
    private var runningJobs = 0
    /// The receivers of the capabilities whose events bypass `events`.
    var relays: [CapabilityName: EventRelay] = [:]
    private(set) var isStopping = false
    /// Succeeds when all connections are closed and all jobs are done.
    private var idle: EventLoopPromise<Void>?

    private var timer = DeadlineTimer()
    private var clockTimer: RepeatedTask?
    private lazy var warnings: CapabilityWarnings = .init(logger: setup.logger)
    /// The wall clock offset last reported to the node.
    private var wallOffset = Duration.zero
    private var nextShortageNotice = Instant(nanoseconds: .min)
    private var outgoing = OutgoingBatches()
    private var isFlushScheduled = false

    private static let shortageInterval = Duration.seconds(60)

    /// The home loop's state of a connection.
    struct ConnectionState {
        let handler: ConnectionHandler
        /// Nil before the connection is open.
        var opened: OpenedSocket?
        /// The address that was dialed; nil for an accepted connection.
        var dialed: IPAddress?
        /// Whether the node was notified that the connection has ended.
        var hasEnded = false
    }

    init(
        core: consuming NodeCore, home: any EventLoop, loops: EventLoops, setup: ConnectionSetup,
        jobs: NIOThreadPool, resolver: HostResolver, textResolver: TextResolver, events: EventFeed,
        recorder: (any NodeRecorder)?
    ) {
        self.core = core
        self.home = home
        self.loops = loops
        self.setup = setup
        self.jobs = jobs
        self.resolver = resolver
        self.textResolver = textResolver
        self.events = events
        self.recorder = recorder
        recentGossip = RecentGossip(capabilities: setup.hello.capabilities)
        messages = MessageMonitor(setup.hello.capabilities)
    }

    var now: Instant { setup.clock.now(on: home) }

    // MARK: Inputs

    /// Passes an input to the node. Its effects follow at the end of this iteration of the loop.
    func handle(_ input: NodeInput) {
        deliver(input)
        scheduleFlush()
    }

    /// Passes an input to the node without scheduling a flush. An input that bypassed this wouldn't be recorded.
    func deliver(_ input: NodeInput) {
        if let recorder { recorder.handle(input, now: now, by: &core) } else { core.handle(input, now: now) }
    }

    /// Passes the events of one tick as one input. A recording has one input per connection.
    func deliver(_ tick: [ConnectionBatch]) {
        guard recorder != nil else { return core.handle(tick, now: now) }
        for batch in tick { deliver(.connection(batch.connection, batch.events)) }
    }

    func start(socket: DatagramSocket?, multicast: MulticastSocket?) {
        self.socket = socket
        self.multicast = multicast
        core.observeMessages(with: messages)
        warnings.start(messages.watchdog)
        jobs.start()
        backgroundJobs.start()
        socket?.open { [weak self] datagrams in
            guard let self else { return }
            for datagram in datagrams { self.handle(.datagram(datagram.bytes, from: datagram.from)) }
        }
        multicast?.open { [weak self] in self?.handle(.multicast($0.bytes, from: $0.from)) }
        handle(.start)
        pollNetwork()
        clockTimer = home.scheduleRepeatedTask(initialDelay: .seconds(1), delay: .seconds(1)) { _ in
            self.checkClock()
            self.pollNetwork()
            self.emitDiagnostics()
            // This bounds the wait of deferred events on an idle node.
            self.drainInbox()
            self.flush()
        }
    }

    /// Notifies the node if the system clock has moved relative to the monotonic one. Differences below a millisecond
    /// come from reading two clocks one after the other.
    private func checkClock() {
        let offset = setup.clock.wallOffset
        let change = offset - wallOffset
        guard change >= .milliseconds(1) || change <= .milliseconds(-1) else { return }
        wallOffset = offset
        handle(.clockSet(offset: offset))
    }

    func handleScheduledCallback(eventLoop: some EventLoop) {
        timer.fired()
        // Deferred events may make announcements unnecessary that are due now.
        drainInbox()
        if let deadline = core.deadline, deadline <= now { deliver(.deadlineReached) }
        flush()
    }

    // MARK: Effects

    private func scheduleFlush() {
        guard !isFlushScheduled else { return }
        isFlushScheduled = true
        home.execute { self.flush() }
    }

    /// Performs the node's pending effects, flushes the output and sets the timer.
    func flush() {
        isFlushScheduled = false
        if case let control = setup.bytes.takeControlBytes(), control > 0 { deliver(.controlSent(control)) }
        setup.withhold(core.withheldCapability)
        for effect in recorder?.takeEffects(of: &core) ?? core.takeEffects() { perform(effect) }
        outgoing.flush()
        guard !isStopping else { return checkIdle() }
        timer.set(core.deadline, on: home, clock: setup.clock, calling: self)
    }

    private func perform(_ effect: KernelEffect) {
        switch effect {
        case .sendDatagram(let bytes, let endpoint): socket?.send(bytes, to: endpoint)
        case .dial(let id, let endpoint, let key): dial(id, endpoint, key)
        case .send(let id, let messages):
            recentGossip.record(messages, now: now)
            if let handler = connections[id]?.handler { outgoing.send(messages, to: handler) }
        case .disconnect(let id, let reason):
            if let state = connections[id] { outgoing.disconnect(state.handler, reason) }
        case .demandAnswer(let id):
            if let handler = connections[id]?.handler { handler.eventLoop.execute { handler.checkLiveness() } }
        case .pause(let id): pause(id, true)
        case .resume(let id): pause(id, false)
        case .resolve(let lookup): resolve(lookup)
        case .resolveTexts(let lookup): resolve(lookup)
        case .sendMulticast(let bytes): multicast?.send(bytes)
        case .run(let id, let job): run(id, job)
        case .reply(let reply): reply()
        case .reach(let order): natTraversal?.perform(order, on: loops.group.next(), core.configuration)
        case .socket(let effect): socketDriver?.perform(effect)
        case .topicEvent(let event, let owner):
            if event.kind == .lagged { relays[owner]?.lagged(UInt64(event.count)) }
            events.emit(NodeEvent(event))
        case .event(.capability(OversizedMessage.source, let refused as OversizedMessage)):
            warnings.log(refused, now: now)
        case .event(.capability(let name, let event)):
            if let relay = relays[name] { relay.receive(event) } else { events.emit(.capability(name, event)) }
        case .event(let event):
            if case .peerBook(let decision) = event {
                diagnostics.record(decision, in: core, now: now)
                if let text = sharedKeys.warning(after: decision, now: now) { setup.logger.warning("\(text)") }
            }
            events.emit(event)
        }
    }

    /// Resolves a host name in the background.
    private func resolve(_ lookup: NameLookup) {
        guard setup.proxy == nil else { return handle(.resolved(lookup, [proxiedNames.address(of: lookup.host)])) }
        Task {
            let addresses = await self.resolver.addresses(lookup.host)
            self.home.execute {
                guard !self.isStopping else { return }
                self.setup.logger.debug(
                    "name looked up", metadata: ["host": "\(lookup.host)", "addresses": "\(addresses)"])
                self.handle(.resolved(lookup, addresses))
            }
        }
    }

    /// Passes the addresses in a trusted node's URL to the node. With a proxy, host names are not resolved locally.
    func reserveCapacity(for node: NodeReference) {
        let id = node.publicKey.nodeID
        if let ip = node.contact?.ip { return handle(.expect(id, at: [ip])) }
        guard case .name(let host)? = node.name?.host, setup.proxy == nil else { return }
        Task {
            let addresses = await self.resolver.addresses(host)
            self.home.execute { if !self.isStopping { self.handle(.expect(id, at: addresses)) } }
        }
    }

    private func resolve(_ lookup: TextLookup) {
        Task {
            let found = await self.textResolver.texts(lookup.name)
            self.home.execute { if !self.isStopping { self.handle(.textsResolved(lookup, found)) } }
        }
    }

    /// Reports a dial that failed for lack of file descriptors or memory, which isn't a failure of the dialed node.
    func postponeDial(_ id: ConnectionID) {
        reportDescriptorShortage()
        handle(.dialPostponed(id))
    }

    /// Emits the event `descriptorsLacking`, at most once a minute. Called on any thread.
    func reportDescriptorShortage() {
        home.execute {
            guard self.now >= self.nextShortageNotice else { return }
            self.nextShortageNotice = self.now + Self.shortageInterval
            self.events.emit(.descriptorsLacking(limit: FileDescriptors.limit))
        }
    }

    /// Emits the warnings about connection failures that are due.
    func emitDiagnostics() {
        for text in diagnostics.warnings(for: core, now: now, hasRoute: { Route.to($0) != nil }) { warn(text) }
    }

    func warn(_ text: String) { events.emit(NodeEvent(.cannotConnect(text))) }

    private func run(_ id: JobID, _ job: Job) {
        runningJobs += 1
        (job.isBackground ? backgroundJobs : jobs).submit { state in
            // Jobs that were still waiting when the node stopped are cancelled.
            let shouldRun = state == .active || job.outlivesStop
            if shouldRun { ParallelLoop.onAllCores { self.recorder?.run(job, id) ?? job.work() } }
            self.home.execute {
                self.runningJobs -= 1
                guard shouldRun else { return self.checkIdle() }
                self.traffic.jobsCompleted += 1
                self.handle(.jobCompleted(id))
            }
        }
    }

    // MARK: Shutdown

    /// Disconnects all peers. The future succeeds when all connections are closed and all jobs are done, at the latest
    /// after `timeout`.
    func stop(within timeout: TimeAmount) -> EventLoopFuture<Void> {
        let idle = home.makePromise(of: Void.self)
        self.idle = idle
        isStopping = true
        multicast?.close()
        timer.cancel()
        clockTimer?.cancel()
        warnings.stop()
        deliver(.stop)
        flush()
        for state in connections.values { outgoing.disconnect(state.handler, .quitting) }
        outgoing.flush()
        // Running jobs complete, waiting ones are cancelled.
        for pool in [jobs, backgroundJobs] { pool.shutdownGracefully { _ in } }
        let timeoutTask = home.scheduleTask(in: timeout) {
            for state in self.connections.values { state.handler.eventLoop.execute { state.handler.abort() } }
            self.becomeIdle()
        }
        idle.futureResult.whenComplete { _ in timeoutTask.cancel() }
        checkIdle()
        let unmapped = natTraversal?.mappers.map { $0.stop() } ?? []
        return EventLoopFuture<Void>.andAllSucceed(unmapped + [idle.futureResult], on: home)
    }

    private func checkIdle() {
        if isStopping, connections.isEmpty, runningJobs == 0 { becomeIdle() }
    }

    private func becomeIdle() {
        idle?.succeed()
        idle = nil
    }
}
