import ArgumentParser
import Foundation
import Logging
import StarlingAdmission
import StarlingBitTorrent
import StarlingBlocks
import StarlingCommandSupport
import StarlingEngineAPI
import StarlingEthCrypto
import StarlingEthNode
import StarlingEthRPC
import StarlingEthRuntime
import StarlingFiles
import StarlingGenesis
import StarlingHTTP
import StarlingJSONRPC
import StarlingKeyValue
import StarlingMonitoring
import StarlingNodeCore
import StarlingNodeRPC
import StarlingPlugins
import StarlingPrimitives
import StarlingRecording
import StarlingRocksStore
import StarlingRuntime
import StarlingSansIO
import StarlingStorage

/// A node with its database and its RPC server, from start to stop.
struct NodeRun {
    private let setup: NodeSetup
    private let sealing: SealingOptions
    private let http: HTTPOptions
    private let accessSecret: EngineSecret?
    private let webSocket: WebSocketOptions
    private let engine: EngineOptions
    private let transports: TransportFlags
    /// Nil unless the node uses BitTorrent.
    private let torrents: TorrentSettings?
    /// Nil outside a cluster.
    private let faults: FaultReceiver?
    private let metrics: MetricsOptions
    private let recording: RecordingOptions
    private let database: RocksOptions
    private let states: StateHistoryOptions
    private let sharing: HistorySharingFlags
    private let network: NetworkOptions
    private let log: NodeLog
    private let disk: DiskWatch
    /// The ports that the node must bind to start.
    private let ports: [ChosenPort]

    init(_ command: NodeCommand) throws {
        setup = try NodeSetup(command)
        disk = DiskWatch(directory: setup.chainFolder)
        sealing = command.sealing
        http = command.http
        let secretPath = http.secretFile.map(UserPath.expandingTilde)
        let isNewSecret = secretPath.map { !FileManager.default.fileExists(atPath: $0) } ?? false
        accessSecret = try secretPath.map { try EngineSecret.read($0) }
        webSocket = command.webSocket
        (engine, transports) = (command.engine, command.transports)
        faults = command.clusterMember.flatMap {
            FaultReceiver(place: $0, datadir: command.network.folder, address: command.peers.addr)
        }
        metrics = command.metrics
        recording = command.recording
        database = command.database.options(
            isPublic: command.network.isPublic, isClusterMember: command.clusterMember != nil)
        (states, sharing, network) = (command.history.states, command.sharing, command.network)
        log = command.log.makeLog()
        if let warning = command.database.warning { log.logger.warning("\(warning)") }
        if let secretPath, isNewSecret, RocksStore.isPresent(at: setup.chainFolder) {
            log.logger.warning(
                "generated a new JSON-RPC secret in \(secretPath), so any earlier tokens are invalid; issue new ones, or restore the former file"
            )
        }
        ports = command.ports
        torrents = command.usesTorrents ? try command.torrent.settings(isServer: true) : nil
    }

    /// Runs the node until a signal or a permanent database failure stops it. While the disk is full, the node waits.
    func run(until signals: SignalTrap) async throws {
        let recorder = recording.recorder(for: setup, logger: log.logger)
        defer { recorder?.finish() }
        var configuration = setup.node
        configuration.faults = faults?.board
        configuration.recorder = recorder
        configuration.logger = log.logger(of: .sockets)
        guard let store = try openStore(until: signals) else { return }
        _ = try states.apply(to: ChainStore(store))
        let history: NodeHistory? = try NodeHistory(sharing, network, setup, ChainStore(store))
        let transports: NodeTransports = NodeTransports(transports, setup, chain: ChainStore(store), logger: log.logger)
        configuration.transports = transports.all
        history?.addMetrics(to: &configuration)
        if let key = setup.signer { configuration.addMetric(ofValidatorKey: key) }
        let service = NodeService(configuration: configuration, store: store)
        let events = service.events(buffering: 4096)
        let validators: Task<Void, Never> = watchValidators(of: service, store)
        defer { validators.cancel() }
        let allowlists = Allowlists(setup, of: service, logger: log.logger)
        var reporting: Task<Void, Never>?
        var started: RunningNode?
        do {
            let content: TorrentNode? = try await start(service, store)
            faults?.attach(disk: store.limitRoom)
            let node: RunningNode = try await runningNode(service)
            started = node
            let engine = try await startEngine(service, node)
            let metrics = try await startMetrics(service, node)
            let second = try await startWebSocket(service, node, allowlists)
            // Last, because health checks and scripts take a response on this port to mean that the node is ready.
            let server = try await startRPC(service, node, allowlists)
            log.started(
                setup, try await service.snapshot, rpc: server.url, engine: engine?.text, metrics: metrics?.url)
            logDetails(webSocket: second?.url, transports, content, store)
            // Events since the start are logged after the lines that describe the node.
            reporting = Task { await report(events, store) }
            let tasks: [Task<Void, Never>?] = try await startWatches(service, node, allowlists)
            defer { for task in tasks { task?.cancel() } }
            let sharing: Task<Void, Never>? = try content.flatMap {
                try history?.start($0, beside: service, disk, logger: log.logger)
            }
            await signals.wait()
            log.stopping()
            sharing?.cancel()
            await sharing?.value
            await node.awaitPool()
            for case let server? in [engine?.server, second?.server, server.server] { await server.stop() }
            await metrics?.close()
        } catch {
            await started?.awaitPool()
            await service.stop()
            if reporting == nil { await report(events, store) }
            // The failure of the database is in the log already.
            throw hasFailed(store) ? ExitCode.failure : TakenPorts.named(error, among: ports)
        }
        await service.stop()
        await reporting?.value
        log.stopped()
        if hasFailed(store) { throw ExitCode.failure }
    }

    /// Logs what follows the summary of a started node.
    private func logDetails(
        webSocket: String?, _ transports: NodeTransports, _ content: TorrentNode?, _ store: RocksStore
    ) {
        if let webSocket { log.logger.info("WebSocket on \(webSocket)") }
        transports.log(to: log.logger)
        if let content { log.logger.info("BitTorrent on \(content.portsText)") }
        if network.isPublic, let warning = DebugBuild.warning { log.logger.warning("\(warning)") }
        if let warning = setup.baseFeeWarning(ChainStore(store)) { log.logger.warning("\(warning)") }
    }

    /// Registers the node's protocols, and starts it. Returns its BitTorrent client, if it has one.
    private func start(_ service: NodeService, _ store: RocksStore) async throws -> TorrentNode? {
        var chain = setup.chain
        chain.signedHeight = try SignedHeightFiles(setup, sealing, store) { log.logger.warning("\($0)") }
        try await service.register(chain)
        for capability in Program.capabilities { try await service.register(capability) }
        for reservation in setup.reservations { try await service.register(reservation) }
        let content: TorrentNode? = try await registerTorrents(in: service)
        try await service.start()
        try await content?.waitUntilListening()
        return content
    }

    /// Starts the tasks that run until the node stops.
    private func startWatches(
        _ service: NodeService, _ node: RunningNode, _ allowlists: Allowlists
    ) async throws -> [Task<Void, Never>?] {
        let stalls: Task<Void, Never> = Task { [log] in
            for await warning in StandstillWatch.warnings(of: service) { log.logger.warning("\(warning)") }
        }
        let clients: Task<Void, Never> = Task { [log] in
            await ConsensusClientWatch.run(node.clients) { log.logger.warning("\($0)") }
        }
        // The shared executor is serial, and an import of history files would delay the measurements.
        let space = Task(executorPreference: BlockingExecutor()) { [disk, log] in
            await disk.run(beside: service) { log.logger.warning("\($0)") }
        }
        return [stalls, clients, space, try await decide(service), Task { await allowlists.run() }]
    }

    private func registerTorrents(in service: NodeService) async throws -> TorrentNode? {
        guard var settings = torrents else { return nil }
        settings.bindHost = setup.node.bindHost
        if let rules = setup.admission?.rules { settings.allowsAddress = { rules.allows($0) } }
        settings.onWarning = { [log] in log.logger.warning("\($0)") }
        return try await TorrentNode(in: service, settings)
    }

    /// - Returns: nil if a signal interrupted the migration of an earlier release's database.
    private func openStore(until signals: SignalTrap) throws -> RocksStore? {
        var folder = ChainFolder(
            path: setup.chainFolder, columns: NodeCore.columns + setup.chain.columns, options: database
        ) { [log] in log.logger.info("\($0)") }
        folder.warn = { [log] in log.logger.warning("\($0)") }
        let wasPresent = try folder.isPresent()
        let store = try folder.open(isStopped: { signals.wasCaught }) { [log] error in
            log.storeChanged(error)
            if let error, !error.isTemporary { signals.requestShutdown() }
        }
        if let warning = NodeFiles(directory: setup.folder).checkDatabase(wasPresent: wasPresent) {
            folder.warn(warning)
        }
        store?.readFailures?.observe { [log] in log.logger.error("\(counted($1, "read")) failed: \($0.withRepairHint)")
        }
        store?.writeStalls.observe { [log] lost in
            log.logger.warning(
                "database writes have stalled for \(lost.components.seconds) s, because compactions are behind; if this persists, check the load on the disk and the CPU, or raise --cache"
            )
        }
        return store
    }

    /// Starts the task that serves the external plugin of `--consensus-program`; nil without that option.
    private func decide(_ service: NodeService) async throws -> Task<Void, Never>? {
        guard let path = setup.consensusProgram else { return nil }
        guard let program = try await ConsensusProgram(path: path, deciding: service) else {
            throw SetupError(
                "--consensus-program needs the consensus \(ProgramOptions.consensusNames), but "
                    + "\(setup.network.name) uses another one; remove the option")
        }
        return Task { [log] in await program.run { log.logger.info("consensus: \($0)") } }
    }

    /// Starts logging changes of the validator set.
    private func watchValidators(of service: NodeService, _ store: RocksStore) -> Task<Void, Never> {
        let watch: ValidatorSetWatch = ValidatorSetWatch(
            ChainStore(store), rules: setup.chain.rules, own: setup.signer?.publicKey.address)
        let events: AsyncStream<EthNodeEvent> = service.events(of: EthNode.self)
        return Task { [log] in
            var watch: ValidatorSetWatch = watch
            await watch.run(on: events, logger: log.logger(of: .chain))
        }
    }

    private func hasFailed(_ store: RocksStore) -> Bool { store.failure.map { !$0.isTemporary } ?? false }

    /// Logs the events until the service has stopped.
    private func report(_ events: AsyncStream<NodeEvent>, _ store: RocksStore) async {
        let start = ContinuousClock.now
        var limit = log.limit
        for await event in events {
            if case .peerBook(let decision) = event { faults?.witness(decision, setup.node.node.reputation) }
            // The failure of the database gets one line, not one for each write.
            if store.failure != nil, event.isOfStore { continue }
            log.report(event, &limit, now: Instant(nanoseconds: (ContinuousClock.now - start).nanoseconds))
        }
    }

    private func startEngine(
        _ service: NodeService, _ node: RunningNode
    ) async throws -> (server: RPCServer, text: String)? {
        if engine.secretFile != nil, setup.chain.trust == nil {
            log.logger.warning(
                "--jwt-secret is for the Engine API, which this chain lacks; --rpc.jwtsecret protects JSON-RPC")
        }
        guard setup.hasEngine else { return nil }
        return try await engine.start(node, secretIn: setup.folder, beside: ports, logger: log.logger) {
            service.lackedDescriptors()
        }
    }

    /// Starts the separate metrics server; nil without `--metrics.addr` and `--metrics.port`.
    private func startMetrics(_ service: NodeService, _ node: RunningNode) async throws -> MetricsServer? {
        guard let (host, port) = metrics.ownPort else { return nil }
        return try await MetricsServer.open(node, host: host, port: Int(port), logger: log.logger) {
            service.lackedDescriptors()
        }
    }

    private func runningNode(_ service: NodeService) async throws -> RunningNode {
        let journal: TransactionJournal =
            faults?.isTemporary == true
            ? TransactionJournal(temporary: setup.transactionFile, logger: log.logger)
            : TransactionJournal(path: setup.transactionFile, logger: log.logger)
        var node: RunningNode = try await RunningNode(service, databaseFolder: setup.chainFolder, restoring: journal)
        node.profile.isAlone = faults?.isAlone ?? false
        if let faults {
            node.profile.slotSeconds = faults.board.slotSeconds
            let keys = DevAccounts.funded + (try GenesisRecipe().mnemonicKeys())
            node.profile.accounts = KnownAccounts(in: setup.network.genesis, listing: keys)
        }
        node.profile.networkName = setup.network.name
        node.profile.allowsUnprotectedTransactions = http.allowsUnprotectedTransactions
        return node
    }

    private func startRPC(
        _ service: NodeService, _ node: RunningNode, _ allowlists: Allowlists
    ) async throws -> (server: RPCServer, url: String?) {
        var options = RPCOptions()
        options.allowedOrigins = http.cors.origins
        options.namespaces = http.namespaces
        options.servesMetrics = metrics.metrics
        let server = try makeServer(service, node, allowlists, at: (http.address, http.port), options)
        let port = http.isEnabled ? try await server.start(requiring: accessSecret) : nil
        do throws(SocketPathError) {
            try await server.openSocket(at: http.socketPath(in: setup.folder))
        } catch {
            log.logger.warning("no IPC: \(error)")
        }
        if accessSecret != nil { log.logger.info("JSON-RPC needs a token, except over IPC") }
        if http.isReadOnly { log.logger.info("JSON-RPC is read-only, except over IPC") }
        return (server, port.map(server.url))
    }

    private func startWebSocket(
        _ service: NodeService, _ node: RunningNode, _ allowlists: Allowlists
    ) async throws -> (server: RPCServer, url: String)? {
        guard let port = webSocket.ownPort(beside: http) else { return nil }
        var options = RPCOptions()
        options.allowedOrigins = webSocket.origins.map(HTTPOptions.list) ?? []
        options.namespaces = webSocket.api.map(HTTPOptions.list)
        let server = try makeServer(service, node, allowlists, at: (webSocket.address ?? "127.0.0.1", port), options)
        return (server, "ws" + server.url(port: try await server.start(requiring: accessSecret)).trimmingPrefix("http"))
    }

    private func makeServer(
        _ service: NodeService, _ node: RunningNode, _ allowlists: Allowlists, at address: (host: String, port: UInt16),
        _ options: RPCOptions
    ) throws -> RPCServer {
        let methods =
            RPCMethod.methods(of: type(of: setup.chain.consensus), at: service) + log.methods
            + AdmissionMethods(service: service, allowlists: allowlists).all
        let names = Set((RPCMethod.all + methods).map(\.name))
        if let unknown = options.namespaces?.first(where: { $0.contains("_") && !names.contains($0) }) {
            throw SetupError("this node has no method \(unknown); remove it from --http.api or --ws.api")
        }
        var options = options
        options.isReadOnly = http.isReadOnly
        options.allowedHosts = HTTPOptions.list(http.virtualHosts)
        options.gasCap = http.gasCap
        options.maxBodyBytes = http.requestSize.bytes
        options.callTime = http.evmTimeout.duration
        let (logger, most) = (log.logger, options.maxConnections)
        return RPCServer(
            access: node, host: address.host, port: Int(address.port), options: options,
            methods: methods, logger: logger,
            onPause: { service.lackedDescriptors() },
            onFull: {
                logger.warning(
                    """
                    JSON-RPC has reached its limit of \(most) connections; each new connection closes the one that \
                    has been idle longest
                    """)
            })
    }
}

extension NodeEvent {
    /// Whether a database failure can cause this event.
    fileprivate var isOfStore: Bool {
        switch (self, event(of: EthNode.self)) {
        case (.peersForgotten, _), (_, .failed?), (_, .sealingFailed?): true
        default: false
        }
    }
}
