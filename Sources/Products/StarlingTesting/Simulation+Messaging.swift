public import Simulator
public import StarlingP2P
import Synchronization

// The operations of `P2PNode`, for a `MessageProtocol` in virtual time. Each runs the simulation until it completes.
extension Simulation {
    /// Adds and starts a node without a chain or discovery. Its key and address depend only on its index.
    @discardableResult
    public func add(_ capability: some Capability, side: Int = 0) throws(NodeError) -> SimulatedNode {
        var random: NodeRandom = NodeRandom(seed: 0, stream: UInt64(nodes.count))
        var configuration: NodeConfiguration = NodeConfiguration(
            key: .generate(using: &random), clientID: "node\(nodes.count)",
            advertisedIP: .v4(0x0a00_0001 + UInt32(nodes.count)), udpPort: 30303, tcpPort: 30303)
        configuration.discoveryEnabled = false
        return try add(configuration, hosts: [CapabilityConfiguration(capability)], side: side)
    }

    /// Connects one node to another, and returns the other node as its peer.
    @discardableResult
    public func connect(
        _ node: SimulatedNode, to other: SimulatedNode, timeout: Duration = .seconds(30)
    ) throws(MessageError) -> SimulatedPeer {
        let contact: NodeContact = other.core.snapshot(now: now).contact
        if node.isRunning { handle(.addPeer(.contact(contact)), at: node) }
        guard let peer = try perform(.awaitPeer(contact.id, timeout: timeout), at: node, within: timeout).peers.first
        else { throw .disconnected }
        return SimulatedPeer(info: peer, simulation: self, node: node)
    }

    /// Returns a node's next one-way message of a type.
    ///
    /// - Throws: `timedOut` if none arrives in time.
    public func receive<Value: P2PMessage>(
        _ type: Value.Type, at node: SimulatedNode, timeout: Duration = .seconds(10)
    ) throws(MessageError) -> Value {
        try MessageCoding.decode(
            from: perform(.receive(.messages(Value.messageName)), at: node, within: timeout).payload)
    }

    @discardableResult
    func perform(
        _ operation: MessageCommand.Operation, at node: SimulatedNode, within timeout: Duration
    ) throws(MessageError) -> MessageCommand.Outcome {
        guard node.isRunning else { throw .stopped }
        guard let name = node.core.host(CapabilityHost<MessageProtocol>.self)?.capability.capabilityName else {
            throw .connectionFailed("node \(node.index) has no MessageProtocol; pass one to Simulation.add")
        }
        let slot: ResultSlot = ResultSlot()
        let ticket: UInt64 = node.nextTicket()
        let reply: MessageCommand.Reply = ReplyTo { result in slot.value.withLock { $0 = result } }
        handle(.command(name, MessageCommand(operation, ticket: ticket, reply: reply)), at: node)
        // Slightly longer than the operation's own timeout, so that the protocol reports it.
        _ = run(until: { _ in slot.value.withLock { $0 != nil } }, limit: timeout + .milliseconds(1))
        if let result = slot.value.withLock({ $0 }) { return try result.get() }
        guard node.isRunning else { throw .stopped }
        handle(.command(name, MessageCommand(.cancel, ticket: ticket, reply: ReplyTo { _ in })), at: node)
        throw .timedOut(timeout)
    }
}

private final class ResultSlot: Sendable {
    let value: Mutex<Result<MessageCommand.Outcome, MessageError>?> = Mutex(nil)
}

/// A simulated node's connection to a peer, with the operations of `RemotePeer`.
public struct SimulatedPeer {
    /// The peer's node ID, address and client name.
    public let info: Peer

    let simulation: Simulation
    let node: SimulatedNode

    /// Sends a request, and runs the simulation until the response arrives.
    public func request<Request: P2PRequest>(
        _ request: Request, timeout: Duration = .seconds(10)
    ) throws(MessageError) -> Request.Response {
        let operation: MessageCommand.Operation = .request(try Envelope(request), to: info, timeout: timeout)
        return try MessageCoding.decode(from: simulation.perform(operation, at: node, within: timeout).payload)
    }

    /// Sends a one-way message, and runs the simulation while flow control holds it back.
    public func send(_ message: some P2PMessage, timeout: Duration = .seconds(30)) throws(MessageError) {
        try simulation.perform(.send(Envelope(message), to: info, timeout: timeout), at: node, within: timeout)
    }
}
