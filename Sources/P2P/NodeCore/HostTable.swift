import StarlingAdmission
import StarlingDevP2P
import StarlingNAT
import StarlingTopics

/// Identifies one of a node's hosts. The cases are in the order of their capabilities.
enum HostID: Hashable, Sendable {
    case reach
    /// An index into `HostTable.registered`.
    case registered(Int)
    case topics2
    case pieces
    case gate
}

/// The hosts of a node's capabilities.
struct HostTable: Sendable {
    /// Nil for a node without `NodeConfiguration.reach`.
    private var reach: CapabilityHost<ReachCapability>?
    /// The application's hosts, in the order of registration.
    private(set) var registered: [any CapabilityHosting] = []
    /// The `eventName` of each of `registered`.
    private var registeredNames: [CapabilityName] = []
    var topics2: CapabilityHost<Topics2Capability>
    var pieces: CapabilityHost<PiecesCapability>
    /// Nil for a node that admits everyone.
    var gate: CapabilityHost<AdmissionGate>?
    var roster = HostRoster<HostID, HostEvent>()
    /// The requests between capabilities and nodes over discv5.
    var talks = TalkTable()
    /// The `HostProgress.withheld` of each host. Only a chain sets it.
    private var withheld: [HostID: CapabilityName] = [:]

    /// Consecutive messages for one host, which `deliverMessages` passes to it together.
    private var inbox: PendingMessages = PendingMessages()
    private var inboxHost: HostID = .topics2

    init(_ configuration: NodeConfiguration) {
        topics2 = CapabilityHost(Topics2Capability(timeoutScale: configuration.timeoutScale))
        pieces = CapabilityHost(PiecesCapability(timeoutScale: configuration.timeoutScale))
        if configuration.reach != nil { reach = CapabilityHost(ReachCapability()) }
        gate = configuration.admission.map { CapabilityHost(AdmissionGate($0)) }
        assignIndices()
    }

    /// Sets the capability that a host withholds, and returns the one that new connections leave out.
    mutating func withhold(_ name: CapabilityName?, for host: HostID) -> CapabilityName? {
        withheld[host] = name
        return withheld.values.min()
    }

    func hello(_ node: NodeConfiguration) -> LocalHello {
        LocalHello(clientID: node.clientID, capabilities: roster.descriptors, listenPort: node.tcpPort).withholding(
            withheld.values.min())
    }

    mutating func register(_ host: some CapabilityHosting) {
        registered.append(host)
        registeredNames.append(host.eventName)
        assignIndices()
    }

    private mutating func assignIndices() {
        roster = HostRoster()
        reach?.join(&roster, as: .reach)
        for index in registered.indices { registered[index].join(&roster, as: .registered(index)) }
        topics2.join(&roster, as: .topics2)
        pieces.join(&roster, as: .pieces)
        gate?.join(&roster, as: .gate)
    }

    /// A copy of a host, for infrequent queries.
    subscript(host: HostID) -> (any CapabilityHosting)? {
        switch host {
        case .reach: reach
        case .registered(let index): registered[index]
        case .topics2: topics2
        case .pieces: pieces
        case .gate: gate
        }
    }

    var all: [any CapabilityHosting] { roster.hosts.compactMap { self[$0] } }

    /// Calls a host, and queues its effects.
    mutating func call(_ host: HostID, _ call: HostCall, _ node: inout HostContext<any Sendable>) {
        switch host {
        case .reach: roster.enqueue(reach?.call(call, &node), from: host, as: HostEvent.reach)
        case .registered(let index):
            // The observer is in the context while messages are delivered.
            let observer = inbox.observer ?? node.pendingMessages.observer
            observer?.calling(registeredNames[index])
            roster.enqueue(registered[index].dispatch(call, &node), from: host, as: HostEvent.init)
            observer?.calling(nil)
        case .topics2: roster.enqueue(topics2.call(call, &node), from: host, as: HostEvent.topics2)
        case .pieces: roster.enqueue(pieces.call(call, &node), from: host, as: HostEvent.pieces)
        case .gate: roster.enqueue(gate?.call(call, &node), from: host, as: HostEvent.admission)
        }
    }

    /// Passes an event to the topic's owner, and queues its effects.
    mutating func notify(_ host: HostID, of event: TopicEvent, _ node: inout HostContext<any Sendable>) {
        guard case .registered(let index) = host else { return }
        observer?.calling(registeredNames[index])
        let effects = node.lend { registered[index].topicEvent(event, &$0) }
        observer?.calling(nil)
        roster.enqueue((effects, registered[index].deadline), from: host, as: HostEvent.init)
    }

    /// Counts a message that is sent to one peer.
    mutating func recordSent(_ message: OutboundMessage, to connection: ConnectionID) {
        inbox.observer?.sent(message, to: connection)
        switch roster.owner(of: message.capability) {
        case .reach: reach?.sent(message)
        case .registered(let index): registered[index].sent(message)
        case .topics2: topics2.sent(message)
        case .pieces: pieces.sent(message)
        case .gate: gate?.sent(message)
        }
    }

    var capabilityStatuses: [CapabilityStatus] {
        all.flatMap { host in
            zip(host.descriptors, zip(host.peerCounts, host.metrics)).map { descriptor, statistics in
                CapabilityStatus(name: descriptor.name, peerCount: statistics.0, metrics: statistics.1)
            }
        }
    }

    var observer: (any MessageObserver)? {
        get { inbox.observer }
        set { inbox.observer = newValue }
    }

    mutating func closed(_ connection: ConnectionID) {
        gate?.capability.closed(connection)
        observer?.closed(connection)
    }

    var hasQueuedMessages: Bool { !inbox.isEmpty }

    /// Whether the queued messages are for the host of this capability.
    func isQueuing(for capability: Int) -> Bool { roster.owner(of: capability) == inboxHost }

    /// Queues a message. Those for another host must have been delivered.
    mutating func enqueue(_ id: UInt8, _ payload: [UInt8], of capability: Int, from connection: ConnectionID) {
        inboxHost = roster.owner(of: capability)
        inbox.append(.received(connection, index: capability, id: id, payload: payload))
    }

    /// Passes the queued messages to their host, which may handle several in one call.
    mutating func deliverMessages(_ node: inout HostContext<any Sendable>) {
        swap(&inbox, &node.pendingMessages)
        while let message = node.pendingMessages.popFirst() { call(inboxHost, message, &node) }
        swap(&inbox, &node.pendingMessages)
        inbox.observer?.finishedHandling()
    }
}
