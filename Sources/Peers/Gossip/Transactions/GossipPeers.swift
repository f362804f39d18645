import DequeModule
import DevP2P
import Primitives

/// The peers of transaction gossip, ordered by connection id. They can be changed in place, without a copy.
struct GossipPeers: Sendable {
    /// The maximum number of offers in one peer's backlog, and in all together (about 23 MB).
    private static let maxBacklog: (perPeer: Int, total: Int) = (32_768, 524_288)

    private(set) var connections: [ConnectionID] = []
    private(set) var ids: [NodeID] = []
    var states: [GossipPeer] = []

    var isEmpty: Bool { states.isEmpty }

    /// The index of a peer in `states`; nil if it isn't there.
    func index(of peer: Peer) -> Int? { index(of: peer.connection) }

    func index(of connection: ConnectionID) -> Int? {
        let index = lowerBound(connection)
        return index < connections.count && connections[index] == connection ? index : nil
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

    /// Appends an offer to a peer's backlog. Beyond the peer's share, the oldest offers are dropped.
    mutating func appendToBacklog(_ offer: GossipPeer.Offer, of index: Int) {
        let limit: Int = min(Self.maxBacklog.perPeer, Self.maxBacklog.total / ids.count)
        states[index].backlog.append(offer)
        states[index].backlog.removeFirst(max(0, states[index].backlog.count - limit))
    }

    private func lowerBound(_ connection: ConnectionID) -> Int {
        connections.partitioningIndex { $0 >= connection }
    }
}
