import StarlingPrimitives

/// Limits the candidates with unverified addresses, per reporting peer and in total. At the total limit, the peer that
/// has reported the most loses its oldest entry.
struct UnverifiedQuota: Sendable {
    enum Capacity: Hashable, Sendable {
        case free
        /// There is capacity once this candidate is evicted.
        case replacing(NodeID)
        case none
    }

    private let limitPerPeer: Int
    private let totalLimit: Int
    /// The candidates by reporter, oldest first. No array is empty.
    private var reported: [NodeID: [NodeID]] = [:]
    private(set) var count = 0

    init(limitPerPeer: Int, totalLimit: Int) {
        self.limitPerPeer = limitPerPeer
        self.totalLimit = totalLimit
    }

    /// Returns whether there is capacity for one more address from the peer.
    ///
    /// - Complexity: O(1); O(peers) at the total limit.
    func capacity(for peer: NodeID) -> Capacity {
        let own = reported[peer]?.count ?? 0
        guard own < limitPerPeer, totalLimit > 0 else { return .none }
        guard count >= totalLimit else { return .free }
        // A new peer takes from the largest share until both are equal.
        guard let largest = reported.max(by: { ($0.value.count, $0.key) < ($1.value.count, $1.key) }),
            largest.value.count > own + 1, let oldest = largest.value.first
        else { return .none }
        return .replacing(oldest)
    }

    mutating func insert(_ id: NodeID, by peer: NodeID) {
        reported[peer, default: []].append(id)
        count += 1
    }

    /// - Complexity: O(n) in the number of nodes that the peer has reported.
    mutating func remove(_ id: NodeID, by peer: NodeID) {
        guard let index = reported[peer]?.firstIndex(of: id) else { return }
        reported[peer]?.remove(at: index)
        if reported[peer]?.isEmpty == true { reported[peer] = nil }
        count -= 1
    }
}
