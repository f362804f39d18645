public import DevP2P
public import NodeRecord
public import Primitives
public import StarlingMessaging
public import StarlingRuntime
import Synchronization

/// A devp2p node without a chain.
///
///     try await P2PNode.run("chat") { node in
///         let peer = try await node.connect(url)
///         try await peer.send(Line(text: "hello"))
///     }
///
/// Every method that waits throws `MessageError.cancelled` if its task is cancelled, and `MessageError.stopped` once the
/// node has stopped.
public final class P2PNode: Sendable {
    /// The lower-level interface: snapshots, events, and commands to your other capabilities.
    public let service: NodeService

    private let name: CapabilityName
    /// The running `connect` calls for each node, and whether the node stays a static peer when the last one has failed.
    private let attempts: Mutex<[NodeID: (count: Int, staysStatic: Bool)]> = Mutex([:])
    private let lastTicket: Atomic<UInt64> = Atomic(0)
    private let handlers: HandlerTasks

    private init(_ service: NodeService, name: CapabilityName, handlers: HandlerTasks) {
        self.service = service
        self.name = name
        self.handlers = handlers
    }

    // MARK: Lifetime

    /// Starts a node, runs `body`, and stops the node when `body` ends or the task is cancelled.
    ///
    /// - Throws: `StartError`, or the error of `body`.
    public static func run<Result>(
        _ messages: MessageProtocol, settings: P2PSettings = P2PSettings(), capabilities: [any Capability] = [],
        isolation: isolated (any Actor)? = #isolation, _ body: (P2PNode) async throws -> Result
    ) async throws -> Result {
        let node: P2PNode = try await start(messages, settings: settings, capabilities: capabilities)
        do {
            let result: Result = try await withTaskCancellationHandler {
                try await body(node)
            } onCancel: {
                Task { await node.stop() }
            }
            await node.stop()
            return result
        } catch {
            await node.stop()
            throw error
        }
    }

    /// Starts a node that runs until you call `stop`.
    ///
    /// - Parameters:
    ///   - messages: the application's protocol, or only its name.
    ///   - capabilities: further capabilities with their own wire formats.
    public static func start(
        _ messages: MessageProtocol, settings: P2PSettings = P2PSettings(), capabilities: [any Capability] = []
    ) async throws(StartError) -> P2PNode {
        if let problem = messages.configurationProblem { throw .invalidSettings(problem) }
        let name: CapabilityName = messages.capabilityName
        var store: any KeyValueStore = MemoryStore()
        var key: PrivateKey? = settings.key
        if let path = settings.dataDirectory {
            let directory: DataDirectory = try DataDirectory(path)
            if key == nil { key = try directory.nodeKey() }
            store = directory
        }
        var random: SystemRandomNumberGenerator = SystemRandomNumberGenerator()
        let configuration: NodeServiceConfiguration = try settings.configuration(
            key: key ?? .generate(using: &random), clientID: "\(name.name)/v\(name.version)")
        let service: NodeService = NodeService(configuration: configuration, store: store)
        if let onEvent = settings.onEvent {
            Task { [events = service.events(buffering: 4096)] in for await event in events { onEvent(event) } }
        }
        let handlers = HandlerTasks(name, of: service)
        var messages = messages
        messages.runHandlers(with: ReplyTo { handlers.perform($0) })
        do throws(NodeServiceError) {
            try await service.register(messages)
            for capability in capabilities { try await service.register(capability) }
            try await service.start()
        } catch {
            await service.stop()
            await handlers.drain(until: .now)
            throw .service(error)
        }
        return P2PNode(service, name: name, handlers: handlers)
    }

    /// Disconnects from all peers and closes the ports. Messages that `send` or `publish` has accepted get two seconds to leave.
    ///
    /// Running request handlers are cancelled, and get `NodeServiceConfiguration.stopTimeout` to return.
    public func stop() async {
        await flushBeforeLeaving(nil)
        let deadline = ContinuousClock.now + service.configuration.stopTimeout
        await service.stop()
        await handlers.drain(until: deadline)
    }

    // MARK: Peers

    /// This node's ID, with which other nodes can find it through discovery.
    public var id: NodeID { service.configuration.node.key.publicKey.nodeID }

    /// The URL at which other nodes can dial this one.
    public var enode: EnodeURL {
        get async throws(MessageError) {
            guard let snapshot = try? await service.snapshot else { throw .stopped }
            return snapshot.enode
        }
    }

    /// The connected peers that run this node's protocol, sorted by node ID.
    public var peers: [RemotePeer] {
        get async throws(MessageError) { try await perform(.listPeers).peers.map { RemotePeer($0, of: self) } }
    }

    /// Connects to the node with an `enode://` URL, an `enr:` record, or a node ID in hexadecimal.
    ///
    /// After a successful call the node redials whenever the connection ends, until `RemotePeer.disconnect`. Call `connect`
    /// again to get the peer of the new connection. Discovery also starts from that node, as from a bootnode.
    ///
    /// - Throws: `connectionFailed`, with the cause of the last attempt. For a closed port, it is `connectionRefused`.
    @discardableResult
    public func connect(_ url: String, timeout: Duration = .seconds(30)) async throws(MessageError) -> RemotePeer {
        if let id = NodeID(hex: url) { return try await connect(id, timeout: timeout) }
        let reference: NodeReference
        do {
            reference = try NodeReference(url)
        } catch {
            throw .connectionFailed(error.description)
        }
        return try await connect(to: reference, timeout: timeout.clampedTimeout)
    }

    func connect(to reference: NodeReference, timeout: Duration) async throws(MessageError) -> RemotePeer {
        if let reason = reference.dialObstacle { throw .connectionFailed(reason) }
        let id: NodeID = reference.publicKey.nodeID
        guard reference.publicKey != service.configuration.node.key.publicKey else {
            throw .connectionFailed("\(reference) is this node; pass the other node's URL")
        }
        let wasStatic: Bool = (try? await service.read { $0.isStaticPeer(id) }) ?? false
        // Removing a static peer would also revoke its trust.
        let isTrusted: Bool = service.configuration.node.trustedPeers.contains(reference.publicKey)
        attempts.withLock { $0[id, default: (0, wasStatic || isTrusted)].count += 1 }
        do {
            let peer: RemotePeer = try await dial(reference, timeout: timeout)
            await endAttempt(id, isConnected: true)
            try? await service.send(.seedDiscovery(id))
            return peer
        } catch {
            await endAttempt(id, isConnected: false)
            throw error
        }
    }

    private func endAttempt(_ id: NodeID, isConnected: Bool) async {
        let isAbandoned: Bool = attempts.withLock { attempts in
            guard let (count, staysStatic) = attempts.removeValue(forKey: id) else { return false }
            if count > 1 { attempts[id] = (count - 1, staysStatic || isConnected) }
            return count == 1 && !staysStatic && !isConnected
        }
        if isAbandoned { try? await service.removeStaticPeer(id) }
    }

    /// Connects to the node with this URL; see `connect(_:timeout:)` for a string.
    @discardableResult
    public func connect(_ url: EnodeURL, timeout: Duration = .seconds(30)) async throws(MessageError) -> RemotePeer {
        try await connect(url.description, timeout: timeout)
    }

    /// Waits in steps, so that a failure that no retry can fix ends the wait early.
    private func dial(_ reference: NodeReference, timeout: Duration) async throws(MessageError) -> RemotePeer {
        let start = ContinuousClock.now
        guard let nodeTime = try? await service.snapshot.takenAt else { throw .stopped }
        do {
            try await service.addPeer(reference)
        } catch {
            if case .notRunning = error { throw .stopped }
            throw .connectionFailed(error.description)
        }
        let id: NodeID = reference.publicKey.nodeID
        while true {
            let step = min(.milliseconds(250), timeout - (.now - start))
            if let peer = try await waitForPeer(id, timeout: step) { return peer }
            let peers = (try? await service.snapshot.peers) ?? []
            let session = peers.first { $0.peer.id == id }
            if let session, !session.capabilities.contains(name) {
                throw .connectionFailed("\(id.short) doesn't run \(name); check its protocol name and version")
            }
            let obstacle = await service.obstacle(for: id, since: nodeTime)
            let hasTimedOut = .now - start >= timeout
            // A router may refuse the dial, although a common peer can still introduce the node behind it.
            let mayTraverseNAT =
                reference.contact?.ip.isLoopback != true
                && peers.contains { $0.capabilities.contains(ReachCapability.name) }
            if obstacle == .closedPort, session == nil, hasTimedOut || !mayTraverseNAT { throw .connectionRefused }
            if obstacle?.scope == .mismatch || hasTimedOut {
                let cause: String =
                    obstacle?.libraryText
                    ?? "no session within \(timeout); check that the node is running, and that this one has fewer than maxPeers peers"
                throw .connectionFailed("can't connect to \(id.short): \(cause)")
            }
        }
    }

    // MARK: Messages

    /// The one-way messages of one type that peers send with `RemotePeer.send`, including those that have already arrived.
    ///
    /// Read every type that peers send: a peer's `send` waits while 1 MiB of its messages is unread.
    public func messages<Value: P2PMessage>(of type: Value.Type) -> MessageStream<Value> {
        MessageStream(node: self, source: .mailbox(.of(Value.self)))
    }

    /// The byte streams that peers open with `RemotePeer.openStream` and a header of this type.
    public func streams<Header: P2PMessage>(of type: Header.Type) -> IncomingStreams<Header> {
        IncomingStreams(node: self)
    }

    /// Runs an operation on the node's event loop, and waits for its result.
    @discardableResult
    func perform(_ operation: MessageCommand.Operation) async throws(MessageError) -> MessageCommand.Outcome {
        let ticket: UInt64 = lastTicket.add(1, ordering: .relaxed).newValue
        let result: Result<MessageCommand.Outcome, MessageError>? = await withTaskCancellationHandler {
            // The check runs on the event loop, so a later cancellation reaches the protocol after the operation.
            try? await service.ask(name) { @Sendable reply in
                MessageCommand(Task.isCancelled ? .cancel : operation, ticket: ticket, reply: reply)
            }
        } onCancel: {
            let cancel: MessageCommand = MessageCommand(.cancel, ticket: ticket, reply: ReplyTo { _ in })
            Task { try? await service.send(cancel, to: name) }
        }
        switch result {
        case .success(let outcome): return outcome
        case .failure(.stopped), nil: throw Task.isCancelled ? .cancelled : .stopped
        case .failure(let error): throw error
        }
    }
}
