import StarlingPrimitives

/// The nodes that have refused a dial as a duplicate while this node had no other connection to them. Until they accept it,
/// another node probably has this node's key.
struct Witnesses: Sendable {
    private static let capacity: Int = 16
    /// A refusal makes a node check its old session, so this many show that the session is alive.
    private static let confirmations: Int = 3

    private var refusals: [NodeID: (endpoint: Endpoint, count: Int)] = [:] { didSet { nodes = Set(refusals.keys) } }
    /// Stored, because the kernel reads it for every call of a host.
    private(set) var nodes: Set<NodeID> = []

    mutating func refused(by node: NodeID, at endpoint: Endpoint) {
        guard refusals[node] != nil || refusals.count < Self.capacity else { return }
        refusals[node] = (endpoint, (refusals[node]?.count ?? 0) + 1)
    }

    /// The witness may have been deployed twice too, so its ID alone doesn't identify it. An inbound connection lacks its port.
    mutating func accepted(by node: NodeID, at endpoint: Endpoint) {
        guard let (known, count) = refusals[node], known.ip == endpoint.ip else { return }
        if known.port == endpoint.port || count < Self.confirmations { refusals[node] = nil }
    }
}
