public import StarlingDevP2P
public import StarlingMessaging
public import StarlingNodeRecord
public import StarlingPrimitives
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

    let name: CapabilityName
    /// The running `connect` calls for each node, and whether the node stays a static peer when the last one has failed.
    let attempts: Mutex<[NodeID: (count: Int, staysStatic: Bool)]> = Mutex([:])
    /// The nodes that `connect` has reached.
    let formerPeers: Mutex<RecentSet<NodeID>> = Mutex(RecentSet(capacity: 4_096))
    let delivery: DeliveryWait
    private let stopping: Mutex<Task<Void, Never>?> = .init(nil)
    private let lastTicket: Atomic<UInt64> = Atomic(0)
    private let handlers: HandlerTasks

    var log: MessageLogger { handlers.log }

    private init(_ service: NodeService, name: CapabilityName, handlers: HandlerTasks, delivery: DeliveryWait) {
        self.service = service
        self.name = name
        self.handlers = handlers
        self.delivery = delivery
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
        messages.reportUnread(to: ReplyTo { [log = handlers.log] in log.unread($0) })
        do throws(NodeServiceError) {
            try await service.register(messages)
            for capability in capabilities { try await service.register(capability) }
            try await service.start()
        } catch {
            await service.stop()
            await handlers.drain(until: .now)
            throw .service(error)
        }
        return P2PNode(
            service, name: name, handlers: handlers,
            delivery: DeliveryWait(timeout: settings.drainTimeout.clampedTimeout))
    }

    /// Waits until the peers have received the messages that `send` and `publish` have accepted. Then disconnects from all peers, and
    /// closes the ports. Further messages are refused from the start, and further calls wait for the same stop.
    ///
    /// The wait ends early, with a warning in the log, after `P2PSettings.drainTimeout`, or when even the slowest link that keeps a
    /// connection open would have carried everything.
    ///
    /// Running request handlers are then cancelled, and get `NodeServiceConfiguration.stopTimeout` to return.
    public func stop() async {
        // In its own task, so that a cancelled caller doesn't cut it short.
        let task = stopping.withLock { task in
            let started = task ?? Task { await self.shutDown() }
            task = started
            return started
        }
        await task.value
    }

    private func shutDown() async {
        await delivery.run(on: nil, of: self)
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

    // MARK: Messages

    /// The one-way messages of one type that peers send with `RemotePeer.send`, including those that have already arrived.
    ///
    /// Read every type that peers send: a peer's `send` waits while 1 MiB of its messages is unread.
    public func messages<Value: P2PMessage>(of type: Value.Type) -> MessageStream<Value> {
        MessageStream(node: self, source: .mailbox(.of(Value.self)))
    }

    /// The byte streams that peers open with `RemotePeer.openStream` and a header of this type.
    ///
    /// Until the first call for a type, the node refuses such streams after a second.
    public func streams<Header: P2PMessage>(of type: Header.Type) -> IncomingStreams<Header> {
        let name: MessageName = .of(Header.self)
        Task { _ = try? await perform(.serveStreams(name)) }
        return IncomingStreams(node: self)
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
