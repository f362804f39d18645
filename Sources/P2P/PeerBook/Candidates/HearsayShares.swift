import Primitives

/// The candidates that are only hearsay, by the peer that named them. Their number is limited for each peer and in
/// total. At the total limit, the peer with the most gives way.
struct HearsayShares: Sendable {
    enum Room: Hashable, Sendable {
        case free
        /// There is room once this candidate is removed.
        case replacing(NodeID)
        case none
    }

    private let limitPerPeer: Int
    private let capacity: Int
    /// Oldest first; no empty entries.
    private var named: [NodeID: [NodeID]] = [:]
    private(set) var count = 0

    init(limitPerPeer: Int, capacity: Int) {
        self.limitPerPeer = limitPerPeer
        self.capacity = capacity
    }

    /// Whether a peer may name one more node.
    ///
    /// - Complexity: O(1); O(peers) at the total limit.
    func room(for peer: NodeID) -> Room {
        let own = named[peer]?.count ?? 0
        guard own < limitPerPeer, capacity > 0 else { return .none }
        guard count >= capacity else { return .free }
        // A new peer takes from the largest share until both are equal.
        guard let largest = named.max(by: { ($0.value.count, $0.key) < ($1.value.count, $1.key) }),
            largest.value.count > own + 1, let oldest = largest.value.first
        else { return .none }
        return .replacing(oldest)
    }

    mutating func insert(_ id: NodeID, by peer: NodeID) {
        named[peer, default: []].append(id)
        count += 1
    }

    /// - Complexity: O(n) in the number of nodes that the peer has named.
    mutating func remove(_ id: NodeID, by peer: NodeID) {
        guard let index = named[peer]?.firstIndex(of: id) else { return }
        named[peer]?.remove(at: index)
        if named[peer]?.isEmpty == true { named[peer] = nil }
        count -= 1
    }
}
