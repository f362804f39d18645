import StarlingDevP2P
import StarlingPeerBook
import StarlingPrimitives
import StarlingSansIO

/// Limits the nodes that an application dials by itself. Its static and trusted peers are exempt.
package struct ApplicationDialing: Sendable {
    /// Whether discovered nodes become dial candidates; nil until the first subscription to a topic turns it on.
    private var setting: Bool?
    /// The nodes whose last session was ended on request, by either side.
    private var disconnected: RecentSet<NodeID> = RecentSet(capacity: 65_536)

    /// Admission refusals use the same disconnect reason and may be temporary, so remote disconnects are then not remembered.
    private let isPermissioned: Bool

    package init(dialsDiscoveredNodes: Bool?, isPermissioned: Bool) {
        setting = dialsDiscoveredNodes
        self.isPermissioned = isPermissioned
    }

    var dialsDiscoveredNodes: Bool { setting == true }

    func avoids(_ id: NodeID) -> Bool { setting == false || disconnected.contains(id) }

    mutating func allow(_ ids: some Sequence<NodeID>) { for id in ids { disconnected.remove(id) } }

    /// Returns whether the request has turned `dialsDiscoveredNodes` on.
    mutating func handle(_ request: TopicRequest) -> Bool {
        guard setting == nil, case .subscribe = request else { return false }
        setting = true
        return true
    }

    mutating func handle(_ event: PeerEvent, now: Instant) {
        switch event {
        case .disconnected(let id, .remote(.requested)) where !isPermissioned,
            .disconnected(let id, .local(.requested)):
            disconnected.insert(id, now: now)
        case .connected(let id, _): disconnected.remove(id)
        default: break
        }
    }
}
