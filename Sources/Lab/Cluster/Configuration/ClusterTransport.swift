/// The transport between the nodes of a cluster.
package enum ClusterTransport: String, Sendable, CaseIterable {
    case tcp, quic
    /// Nodes 1, 3, 5 and so on use QUIC between each other, and TCP with the others.
    case mixed

    var title: String { self == .mixed ? "QUIC and TCP" : rawValue.uppercased() }

    func hasQUIC(_ index: Int) -> Bool { self == .quic || self == .mixed && index.isMultiple(of: 2) }
}
