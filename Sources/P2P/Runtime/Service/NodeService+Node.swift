public import StarlingDevP2P
import StarlingEthCrypto
public import StarlingNodeCore
public import StarlingNodeRecord
public import StarlingPrimitives
package import StarlingSansIO

// Reading the node's state.
extension NodeService {
    /// A snapshot of the node's current state.
    ///
    /// After `stop`, this is the node's final state.
    ///
    /// - Throws: `notRunning` before `start`.
    /// - Complexity: the same as `NodeCore.snapshot(now:)`. It runs on the node's event loop.
    public var snapshot: NodeSnapshot {
        get throws(NodeServiceError) {
            guard let driver else { throw .notRunning }
            var snapshot = driver.core.snapshot(now: driver.now)
            snapshot.sockets = SocketSnapshot(of: driver, listening: listening)
            snapshot.metrics += configuration.transports.flatMap(\.namedMetrics) + configuration.taskMetrics()
            return snapshot
        }
    }

    /// Reads state that is too large for a snapshot. `body` blocks the home loop, so it must return within
    /// milliseconds.
    ///
    /// - Throws: `notRunning` before `start`. After `stop` it reads the node's final state.
    package func read<R: Sendable>(_ body: @Sendable (NodeCore) -> R) throws(NodeServiceError) -> R {
        guard let driver else { throw .notRunning }
        return body(driver.core)
    }

    /// The latest reason why a static or trusted node isn't connected; nil if no attempt has failed since `start`.
    package func obstacle(for id: NodeID, since start: Instant) -> Obstacle? {
        driver?.diagnostics.obstacle(for: id, since: start)
    }

    package var traces: MessageTraces? { driver?.messages.traces }

    /// Whether a connection is still open, and has received nothing since `start`. It then gets a liveness check.
    package func awaitsAnswer(on id: ConnectionID, since start: Instant) -> Bool {
        driver?.connections[id].map { !$0.hasEnded && $0.handler.awaitsAnswer(since: start) } ?? false
    }

    package func send(_ input: NodeInput) throws(NodeServiceError) { try running().handle(input) }
}

// Controlling a running node.
extension NodeService {
    /// Adds a static peer, which the node stays connected to even if that exceeds the peer limit.
    ///
    /// - Throws: `notRunning`.
    public func addPeer(_ contact: NodeContact) throws(NodeServiceError) { try addPeer(.contact(contact)) }

    /// Adds a static peer by IP address or host name.
    ///
    /// A host name is resolved again while the peer is disconnected. `NodeEvent.nameNotFound` reports failed lookups.
    ///
    /// - Throws: `notRunning`; `tooManyNames`.
    public func addPeer(_ node: NodeReference) throws(NodeServiceError) {
        let driver = try running()
        guard driver.core.hasCapacity(for: node) else { throw .tooManyNames(limit: NodeConfiguration.maxNames) }
        if let text = ConnectionDiagnostics.ownIDWarning(for: node, in: driver.core) { driver.warn(text) }
        driver.handle(.addPeer(node))
    }

    /// Removes a static peer, revokes any trust in it, and disconnects it.
    ///
    /// - Throws: `notRunning`.
    public func removePeer(_ id: NodeID) throws(NodeServiceError) {
        try running().handle(.removePeer(id))
    }

    /// Removes a static peer and disconnects it. A trusted node stays trusted, as in go-ethereum.
    ///
    /// - Throws: `notRunning`.
    package func removeStaticPeer(_ id: NodeID) throws(NodeServiceError) {
        let driver = try running()
        let isTrusted = driver.core.isTrusted(id)
        driver.handle(.removePeer(id))
        if isTrusted { driver.handle(.trust(id, true)) }
    }

    /// Grants or revokes trust. A trusted node may connect even if all slots are occupied.
    ///
    /// - Throws: `notRunning`.
    package func trust(_ node: NodeReference, _ isTrusted: Bool) throws(NodeServiceError) {
        let driver = try running()
        driver.handle(.trust(node.publicKey.nodeID, isTrusted))
        if isTrusted { driver.reserveCapacity(for: node) }
        acceptor.setTrustedCount(driver.core.trustedCount)
    }

    /// Reports that the process ran out of file descriptors. Emits `NodeEvent.descriptorsLacking` at most once a
    /// minute.
    ///
    /// Call this from other listeners in the process, such as an RPC server.
    public nonisolated func lackedDescriptors() {
        Task { await driver?.reportDescriptorShortage() }
    }

    /// Sends a command to a capability's `commandReceived`. Does nothing if the capability isn't registered.
    ///
    /// - Throws: `notRunning`.
    public func send<C: Capability>(_ command: C.Command, to capability: C.Type) throws(NodeServiceError) {
        try running().handle(.command(C.name, command))
    }

    /// As `send(_:to:)`, for a capability whose name is known only at run time.
    package func send(_ command: any Sendable, to name: CapabilityName) throws(NodeServiceError) {
        try running().handle(.command(name, command))
    }

    /// Sends a command that carries a reply handle (`ReplyTo`), and waits for the reply.
    ///
    /// The capability must reply to every such command, even one that it can't perform.
    ///
    /// - Throws: `notRunning`; `noSuchCapability`.
    public func ask<C: Capability, Answer: Sendable>(
        _ capability: C.Type, _ command: (ReplyTo<Answer>) -> C.Command
    ) async throws(NodeServiceError) -> Answer {
        try await ask(C.name, command)
    }

    /// Sends a command to the host of the named capability, and waits for the reply.
    package func ask<Command: Sendable, Answer: Sendable>(
        _ name: CapabilityName, _ command: (ReplyTo<Answer>) -> Command
    ) async throws(NodeServiceError) -> Answer {
        let driver = try running(name)
        return await withCheckedContinuation { continuation in
            driver.handle(.command(name, command(ReplyTo { continuation.resume(returning: $0) })))
        }
    }

    /// The driver of the running node, which must have the named capability.
    ///
    /// - Throws: `notRunning`; `noSuchCapability`.
    func running(_ name: CapabilityName) throws(NodeServiceError) -> NodeDriver {
        let driver = try running()
        guard names.contains(name) else { throw .noSuchCapability(name) }
        return driver
    }
}
