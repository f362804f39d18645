public import StarlingP2P
public import StarlingSimulator

// The operations of `P2PNode`, for a `MessageProtocol` in virtual time. Each runs the simulation until it completes.
extension Simulation {
    /// Adds and starts a node without a chain or discovery. Its key and address depend only on its index.
    @discardableResult
    public func add(_ capability: some Capability, side: Int = 0) throws(NodeError) -> SimulatedNode {
        if let problem = (capability as? MessageProtocol)?.configurationProblem { throw .record(problem) }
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
        let timeout = timeout.clampedTimeout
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
        try perform(.receive(.of(type)), at: node, within: timeout).value.decode(as: type)
    }

    @discardableResult
    func perform(
        _ operation: MessageCommand.Operation, at node: SimulatedNode, within timeout: Duration
    ) throws(MessageError) -> MessageCommand.Outcome {
        try SimulatedOperation(operation, at: node, in: self).wait(timeout)
    }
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
        try response(to: request, timeout: timeout).decode(as: Request.Response.self)
    }

    /// Sends a request without a response value, and runs the simulation until the peer confirms it.
    public func request<Request: P2PRequest>(
        _ request: Request, timeout: Duration = .seconds(10)
    ) throws(MessageError) where Request.Response == NoResponse {
        _ = try response(to: request, timeout: timeout)
    }

    private func response(to request: some P2PRequest, timeout: Duration) throws(MessageError) -> EncodedValue {
        let operation = MessageCommand.Operation.request(
            try PreparedMessage(request), to: info, timeout: timeout.clampedTimeout)
        return try simulation.perform(operation, at: node, within: timeout).value
    }

    /// Sends a one-way message, and runs the simulation while flow control holds it back.
    public func send(_ message: some P2PMessage, timeout: Duration = .seconds(30)) throws(MessageError) {
        try simulation.perform(
            .send(PreparedMessage(message), to: info, timeout: timeout.clampedTimeout), at: node, within: timeout)
    }
}
