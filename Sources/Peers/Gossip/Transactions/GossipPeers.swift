import DevP2P
import Primitives

/// The peers of transaction gossip, ordered by connection id. They can be changed in place, without a copy.
struct GossipPeers: Sendable {
    private(set) var connections: [ConnectionID] = []
    private(set) var ids: [NodeID] = []
    var states: [GossipPeer] = []

    var isEmpty: Bool { states.isEmpty }

    /// The index of a peer in `states`; nil if it isn't there.
    func index(of peer: Peer) -> Int? {
        let index = lowerBound(peer.connection)
        return index < connections.count && connections[index] == peer.connection ? index : nil
    }

    mutating func insert(_ state: GossipPeer) {
        let index = lowerBound(state.peer.connection)
        connections.insert(state.peer.connection, at: index)
        ids.insert(state.peer.id, at: index)
        states.insert(state, at: index)
    }

    mutating func remove(_ peer: Peer) {
        guard let index = index(of: peer) else { return }
        connections.remove(at: index)
        ids.remove(at: index)
        states.remove(at: index)
    }

    private func lowerBound(_ connection: ConnectionID) -> Int {
        var low = 0
        var high = connections.count
        while low < high {
            let middle = (low + high) / 2
            if connections[middle] < connection { low = middle + 1 } else { high = middle }
        }
        return low
    }
}
