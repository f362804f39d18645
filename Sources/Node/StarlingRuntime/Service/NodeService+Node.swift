public import DevP2P
import EthCrypto
public import NodeCore
public import NodeRecord
public import Primitives

// What a program reads of a running node: one value, taken in one call of the home loop.
extension NodeService {
    /// The node at this moment.
    ///
    /// After `stop` it is the node as it was at its end.
    ///
    /// - Throws: `notRunning` before `start`.
    /// - Complexity: as `NodeCore.snapshot(now:)`, on the home loop.
    public var snapshot: NodeSnapshot {
        get throws(NodeServiceError) {
            guard let driver else { throw .notRunning }
            var sockets = SocketSnapshot()
            sockets.listening = listening
            sockets.localEndpoints = driver.links.compactMapValues(\.localEndpoint)
            sockets.traffic = driver.measuredTraffic
            sockets.localCauses = driver.diagnostics.localCauses
            var snapshot = driver.core.snapshot(now: driver.now)
            snapshot.sockets = sockets
            return snapshot
        }
    }

    /// Reads of the node what is too large for a snapshot. Nothing else runs on the home loop meanwhile, so `body` may
    /// take some milliseconds at most.
    ///
    /// - Throws: `notRunning` before `start`. After `stop` the node is as it was at its end.
    package func read<R: Sendable>(_ body: @Sendable (NodeCore) -> R) throws(NodeServiceError) -> R {
        guard let driver else { throw .notRunning }
        return body(driver.core)
    }

    /// The latest reason why a static or trusted node isn't connected; nil if no attempt has failed.
    package func obstacle(for id: NodeID) -> Obstacle? { driver?.diagnostics.obstacle(for: id) }
}

// What a program tells a running node.
extension NodeService {
    /// Keeps a connection to a node, beyond the maximum number of peers if necessary.
    ///
    /// - Throws: `notRunning`.
    public func addPeer(_ contact: NodeContact) throws(NodeServiceError) { try addPeer(.contact(contact)) }

    /// Keeps a connection to a node that may be given by host name.
    ///
    /// A name is looked up again while the node isn't connected. As long as it has no address, `NodeEvent.nameNotFound`
    /// says so.
    ///
    /// - Throws: `notRunning`; `tooManyNames`.
    public func addPeer(_ node: NodeReference) throws(NodeServiceError) {
        let driver = try running()
        guard driver.core.hasRoom(for: node) else { throw .tooManyNames(limit: NodeConfiguration.maxNames) }
        if let text = ConnectionDiagnostics.ownIDWarning(for: node, in: driver.core) { driver.warn(text) }
        driver.handle(.addPeer(node))
    }

    /// Ends the connection to a node that was added, and no longer dials it for that.
    ///
    /// - Throws: `notRunning`.
    public func removePeer(_ id: NodeID) throws(NodeServiceError) {
        try running().handle(.removePeer(id))
    }

    /// Begins or ceases to trust a node, which may connect then even if all slots are taken.
    ///
    /// - Throws: `notRunning`.
    package func trust(_ node: NodeReference, _ isTrusted: Bool) throws(NodeServiceError) {
        let driver: NodeDriver = try running()
        driver.handle(.trust(node.publicKey.nodeID, isTrusted))
        if isTrusted { driver.expect(node) }
        acceptor.setTrustedCount(driver.core.trustedCount)
    }

    /// Reports that this process has no file descriptors left, as `NodeEvent.descriptorsLacking`, at most once a
    /// minute.
    ///
    /// For other listeners of the process, such as an RPC server.
    public nonisolated func lackedDescriptors() {
        Task { await driver?.lackedDescriptors() }
    }

    /// Sends a command to a capability, which gets it in `commandReceived`. Nothing happens if the node doesn't have
    /// it.
    ///
    /// - Throws: `notRunning`.
    public func send<C: Capability>(_ command: C.Command, to capability: C.Type) throws(NodeServiceError) {
        try running().handle(.command(C.name, command))
    }

    /// As `send(_:to:)`, for a capability whose name is known only at run time.
    package func send(_ command: any Sendable, to name: CapabilityName) throws(NodeServiceError) {
        try running().handle(.command(name, command))
    }

    /// Sends a command that carries the way for its answer (`ReplyTo`), and waits for the answer.
    ///
    /// The capability must answer every such command, even if it can't do what is asked.
    ///
    /// - Throws: `notRunning`; `noSuchCapability`.
    public func ask<C: Capability, Answer: Sendable>(
        _ capability: C.Type, _ command: (ReplyTo<Answer>) -> C.Command
    ) async throws(NodeServiceError) -> Answer {
        try await ask(C.name, command)
    }

    /// As for one capability, for a host of several, by the name of any of them.
    package func ask<Command: Sendable, Answer: Sendable>(
        _ name: CapabilityName, _ command: (ReplyTo<Answer>) -> Command
    ) async throws(NodeServiceError) -> Answer {
        let driver = try running()
        guard names.contains(name) else { throw .noSuchCapability(name) }
        return await withCheckedContinuation { waiting in
            driver.handle(.command(name, command(ReplyTo { waiting.resume(returning: $0) })))
        }
    }
}
