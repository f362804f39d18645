import DevP2P
import SansIO
import Topics

/// The hosts of a node's capabilities.
struct HostTable: HostGroup {
    /// The hosts in the order of registration, which are all but `topics` and `st.piece`.
    private(set) var registered: [any CapabilityHosting] = []
    /// Every node has `topics` and `st.piece`. They are the last capabilities.
    var topics = CapabilityHost(TopicsCapability())
    var pieces: CapabilityHost<PiecesCapability> = CapabilityHost(PiecesCapability())
    private(set) var members: [HostMember<HostTable>] = [
        HostMember<HostTable>({ $0 }) { $1(&$0.topics) }, HostMember<HostTable>({ $0 }) { $1(&$0.pieces) },
    ]
    var roster = HostRoster<any Sendable>()
    /// The requests between capabilities and nodes over discv5.
    var talks = TalkTable()

    init() { place(from: 0) }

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
