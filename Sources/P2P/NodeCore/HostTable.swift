import DequeModule
import DevP2P
import SansIO
import StarlingAdmission
import Topics

/// The hosts of a node's capabilities.
struct HostTable: HostGroup {
    /// The hosts in the order of registration, which are all but `topics`, `st.piece` and `st.admit`.
    private(set) var registered: [any CapabilityHosting] = []
    /// Every node has `topics` and `st.piece`. They follow the registered ones.
    var topics: CapabilityHost<TopicsCapability>
    var pieces: CapabilityHost<PiecesCapability>
    /// The last capability; nil for a node that admits everyone.
    var gate: CapabilityHost<AdmissionGate>?
    private(set) var members: [HostMember<HostTable>] = [
        HostMember<HostTable>({ $0 }) { $1(&$0.topics) }, HostMember<HostTable>({ $0 }) { $1(&$0.pieces) },
    ]
    var roster = HostRoster<any Sendable>()
    /// The requests between capabilities and nodes over discv5.
    var talks = TalkTable()

    /// Consecutive messages for one host, which `deliverMessages` passes to it together.
    private var inbox: Deque<HostCall> = []
    private var inboxHost: Int = 0

    init(_ configuration: NodeConfiguration) {
        topics = CapabilityHost(TopicsCapability(limits: TopicLimits().scaled(by: configuration.timeoutScale)))
        pieces = CapabilityHost(PiecesCapability(timeoutScale: configuration.timeoutScale))
        if let options = configuration.admission {
            gate = CapabilityHost(AdmissionGate(options))
            members.append(HostMember<HostTable>({ $0 }) { $0.withGate($1) })
        }
        place(from: 0)
    }

    /// The place of the host that handles a capability's commands; nil if there is none.
    func recipient(ofCommandsFor name: CapabilityName) -> Int? {
        if name == AdmissionGate.name, gate != nil { return members.count - 1 }
        return registered.firstIndex { $0.takesCommands(of: name) }
    }

    var capabilityStatuses: [CapabilityStatus] {
        all.flatMap { host in
            zip(host.descriptors, zip(host.peerCounts, host.metrics)).map { descriptor, counted in
                CapabilityStatus(name: descriptor.name, peerCount: counted.0, metrics: counted.1)
            }
        }
    }

    var hasQueuedMessages: Bool { !inbox.isEmpty }

    /// Whether the queued messages are for the host of this capability.
    func isQueuing(for capability: Int) -> Bool { owner(of: capability) == inboxHost }

    /// Queues a message. Those for another host must have been delivered.
    mutating func enqueue(_ id: UInt8, _ payload: [UInt8], of capability: Int, from connection: ConnectionID) {
        inboxHost = owner(of: capability)
        inbox.append(.received(connection, index: capability, id: id, payload: payload))
    }

    /// Passes the queued messages to their host, which may handle several in one call.
    mutating func deliverMessages(_ node: inout HostContext<any Sendable>) {
        swap(&inbox, &node.pendingMessages)
        while let message = node.pendingMessages.popFirst() { call(inboxHost, message, &node) }
        swap(&inbox, &node.pendingMessages)
    }

    mutating func register(_ host: some CapabilityHosting) {
        let place = registered.count
        registered.append(host)
        let member = HostMember<HostTable>(
            show: { $1($0.registered[place]) }, place: { $0.registered[place].index = $1 },
            sent: { $0.registered[place].sent($1) }, take: { $0.registered[place].answer(to: $1, &$2) })
        members.insert(member, at: place)
        self.place(from: 0)
    }
}
