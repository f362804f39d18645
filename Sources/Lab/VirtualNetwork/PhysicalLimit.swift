import StarlingSansIO

/// The lower bound on propagation time in a peer graph: no protocol on the same links can be faster.
package enum PhysicalLimit {
    /// The delays of the shortest paths from one node to all others (Dijkstra's algorithm).
    ///
    /// - Parameters:
    ///   - source: the node that has the message at first.
    ///   - peers: for each node, the nodes that it can send to.
    ///   - relaying: the time that each node but the source needs before it passes the message on.
    ///   - cost: the least time from one node to a peer, such as `VirtualNetwork.leastDelay`.
    /// - Returns: a delay for each node; nil for one without a path.
    package static func delays(
        from source: Int, peers: [[Int]], relaying: Duration = .zero, cost: (_ from: Int, _ to: Int) -> Duration
    ) -> [Duration?] {
        let start = Instant(nanoseconds: 0)
        var earliest = [Instant?](repeating: nil, count: peers.count)
        var queue = EventQueue<Int>()
        earliest[source] = start
        queue.insert(source, at: start)
        while let (at, node) = queue.next() {
            guard earliest[node] == at else { continue }
            let ready = node == source ? at : at + relaying
            for peer in peers[node] {
                let arrival = ready + cost(node, peer)
                guard arrival < earliest[peer] ?? .distantFuture else { continue }
                earliest[peer] = arrival
                queue.insert(peer, at: arrival)
            }
        }
        return earliest.map { $0.map { $0 - start } }
    }
}
