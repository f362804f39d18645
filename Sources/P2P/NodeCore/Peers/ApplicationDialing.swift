import DevP2P
import PeerBook
import Primitives
import SansIO
import StarlingAdmission

/// Limits the nodes that an application dials by itself. Its static and trusted peers are exempt.
package struct ApplicationDialing: Sendable {
    /// Whether discovered nodes become dial candidates; nil until the first subscription to a topic turns it on.
    private var setting: Bool?
    /// The nodes whose last session was ended on request, by either side.
    private var disconnected: RecentSet<NodeID> = RecentSet(capacity: 65_536)

    package init(dialsDiscoveredNodes: Bool?) { setting = dialsDiscoveredNodes }

    var dialsDiscoveredNodes: Bool { setting == true }

    func avoids(_ id: NodeID) -> Bool { setting == false || disconnected.contains(id) }

    mutating func closed(_ peer: Peer?, _ cause: CloseCause, gate: AdmissionGate?, now: Instant) {
        // Before the peer has admitted this node, the same reason means a refusal, which may be temporary.
        guard let peer, cause == .remote(.requested), gate?.hasAdmittedUs(peer.connection) != false else { return }
        disconnected.insert(peer.id, now: now)
    }

    mutating func allow(_ ids: some Sequence<NodeID>) { for id in ids { disconnected.remove(id) } }

    /// Returns whether the request has turned `dialsDiscoveredNodes` on.
    mutating func handle(_ request: TopicRequest) -> Bool {
        guard setting == nil, case .subscribe = request else { return false }
        setting = true
        return true
    }

    mutating func handle(_ event: PeerEvent, now: Instant) {
        switch event {
        case .disconnected(let id, .local(.requested)): disconnected.insert(id, now: now)
        case .connected(let id, _): disconnected.remove(id)
        default: break
        }
    }
}
