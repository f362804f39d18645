public import StarlingSansIO

/// Hosts one capability: decodes its messages, calls it, and collects its effects.
///
/// If a payload fails to decode, the host reports an offence, closes the connection and drops the peer's remaining
/// messages. The capability needs no code for this.
public struct CapabilityHost<C: Capability>: CapabilityHosting {
    /// The capability's own state. Call methods that need a context through `withContext`.
    public var capability: C

    /// The joined peers, sorted by `id`.
    @inlinable public var peers: [Peer] { joined }

    /// When to call `deadlineReached` next; nil for never.
    @inlinable public var deadline: Instant? { due }

    /// One descriptor for each version, ascending.
    public let descriptors: [CapabilityDescriptor]

    public var eventName: CapabilityName { descriptors.first?.name ?? C.eventName }

    /// The message counts of each version, in the order of `descriptors`.
    public var metrics: [CapabilityMetrics] { counts }

    // The per-message code is inlinable, so that the host's owner specializes it for the capability's type.
    @usableFromInline var joined: [Peer] = []
    @usableFromInline var due: Instant?
    @usableFromInline var counts: [CapabilityMetrics]
    @usableFromInline var slots: CapabilitySlots
    @usableFromInline var jobs = JobTable<C.JobResult>()

    /// Connections that are being closed because of a malformed message.
    @usableFromInline var refused: Set<ConnectionID> = []

    /// - Parameter index: the index of the first version in the node's list of capabilities; the others follow it.
    public init(_ capability: C, index: Int = 0) {
        self.capability = capability
        descriptors = capability.descriptors.map { descriptor in
            var descriptor: CapabilityDescriptor = descriptor
            descriptor.messageType = C.Message.self
            return descriptor
        }
        counts = descriptors.map { _ in CapabilityMetrics() }
        slots = CapabilitySlots(
            first: index, name: (descriptors.first?.name ?? C.name).name, versions: descriptors.map(\.name.version))
    }

    /// The index of the first version in the node's list of capabilities. The node sets it.
    public var index: Int {
        get { slots.first }
        set { slots.first = newValue }
    }

    public func takesCommands(of name: CapabilityName) -> Bool {
        name == C.name || descriptors.contains { $0.name == name }
    }

    public func answersTalk(of protocolName: String) -> Bool { C.talkProtocols.contains(protocolName) }

    /// The number of joined peers for each of `descriptors`.
    public var peerCounts: [Int] {
        descriptors.map { descriptor in peers.count { $0.version == descriptor.name.version } }
    }

    public var namedMetrics: [NamedMetric] { capability.namedMetrics }

    /// Returns the joined peer of a connection; nil if there is none.
    @inlinable
    public func peer(_ connection: ConnectionID) -> Peer? { slots.peers[connection] }

    public func hasHandshake(at index: Int) -> Bool { C.hasHandshake }

    public func use(of id: UInt8, at index: Int) -> MessageUse { C.Message.use(of: id) }

    @inlinable
    public mutating func sent(_ message: OutboundMessage) { counts[message.capability - slots.first].sent(message) }

    /// Calls `body` with the capability and a context. The host's owner uses it to call methods that aren't part of the
    /// `Capability` protocol.
    @inlinable
    public mutating func withContext<R>(
        _ node: inout HostContext<C.Event>, _ body: (inout C, inout CapabilityContext<C>) -> R
    ) -> R {
        // The job table is moved into the context, because a copy would be reallocated when the capability adds a job.
        var lent = JobTable<C.JobResult>()
        swap(&lent, &jobs)
        var context = CapabilityContext<C>(
            node: consume node, peers: peers, deadline: deadline, slots: slots, jobs: consume lent)
        let result = body(&capability, &context)
        due = context.deadline
        (node, jobs) = context.end()
        return result
    }

    public mutating func take(_ call: HostCall, _ node: inout HostContext<any Sendable>) {
        let effects = node.lend { take(call, &$0) }
        for effect in effects { node.effects.append(effect.erased) }
    }

    public mutating func topicEvent(_ event: TopicEvent, _ node: inout HostContext<any Sendable>) {
        for effect in run(&node, { $0.topicEvent(event, &$1) }).effects { node.effects.append(effect.erased) }
    }

    /// Handles one call without erasing the type of the capability's events.
    @inlinable
    public mutating func take(_ call: HostCall, _ node: inout HostContext<C.Event>) {
        switch call {
        case .started: withContext(&node) { $0.started(&$1) }
        case .joined(let peer, let index): add(peer, index: index, &node)
        case .sessionOpened(let connection):
            if let peer = slots.peers[connection] { withContext(&node) { $0.sessionOpened(peer, &$1) } }
        case .received(let connection, _, let id, let payload): received(id, payload, from: connection, &node)
        case .left(let connection, _): remove(connection, &node)
        case .writable(let connection, _):
            if let peer = slots.peers[connection] { withContext(&node) { $0.peerWritable(peer, &$1) } }
        case .deadlineReached:
            guard let deadline, deadline <= node.now else { return }
            due = nil
            withContext(&node) { $0.deadlineReached(&$1) }
        case .jobCompleted(let ticket):
            guard let result = jobs.takeResult(of: ticket) else { return }
            withContext(&node) { $0.jobCompleted(result, &$1) }
        case .topicMessage(let message):
            withContext(&node) { capability, node in
                let verdict = capability.topicMessage(message, &node)
                if verdict != .later { node.judge(message.id, verdict) }
            }
        case .nodeFound(let contact): withContext(&node) { $0.nodeFound(contact, &$1) }
        case .talkRequested(let request):
            withContext(&node) { capability, node in
                node.answer(request, with: capability.talkRequested(request, &node))
            }
        case .talkEnded(let ticket, let response):
            withContext(&node) { $0.talkEnded(ticket: ticket, response, &$1) }
        case .commandReceived(let command):
            guard let command = command as? C.Command else {
                preconditionFailure("\(C.name) takes commands of type \(C.Command.self), not \(type(of: command))")
            }
            withContext(&node) { $0.commandReceived(command, &$1) }
        case .clockSet: withContext(&node) { $0.clockSet(&$1) }
        case .stopping: withContext(&node) { $0.stopping(&$1) }
        }
    }

    @usableFromInline mutating func add(_ peer: Peer, index: Int, _ node: inout HostContext<C.Event>) {
        var peer = peer
        peer.version = descriptors[index - slots.first].name.version
        guard slots.peers.updateValue(peer, forKey: peer.connection) == nil else { return }
        let position = peers.firstIndex { ($0.id, $0.connection) > (peer.id, peer.connection) } ?? peers.endIndex
        joined.insert(peer, at: position)
        withContext(&node) { $0.peerJoined(peer, &$1) }
    }

    @inlinable
    mutating func received(
        _ id: UInt8, _ payload: [UInt8], from connection: ConnectionID, _ node: inout HostContext<C.Event>
    ) {
        guard let peer = slots.peers[connection], let offset = slots.versions.firstIndex(of: peer.version),
            !refused.contains(connection)
        else { return }
        counts[offset].messagesReceived &+= 1
        counts[offset].bytesReceived &+= UInt64(payload.count)
        let message: C.Message
        do {
            message = try C.Message(id: id, payload: payload[...], version: peer.version)
        } catch {
            refused.insert(connection)
            counts[offset].malformed &+= 1
            node.report(error, in: id, by: peer, of: slots.name)
            node.effects.append(.disconnect(connection, error.disconnectReason))
            return
        }
        withContext(&node) { $0.received(message, from: peer, &$1) }
        if node.hasOffences { node.attributeOffences(to: message, from: connection) }
    }

    @usableFromInline mutating func remove(_ connection: ConnectionID, _ node: inout HostContext<C.Event>) {
        guard let peer = slots.peers.removeValue(forKey: connection) else { return }
        joined.removeAll { $0.connection == connection }
        refused.remove(connection)
        jobs.removeAll(of: connection)
        withContext(&node) { $0.peerLeft(peer, &$1) }
    }
}
