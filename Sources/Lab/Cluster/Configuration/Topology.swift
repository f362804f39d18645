import StarlingFaults
package import StarlingVirtualNetwork

/// The connections between the nodes of a cluster.
package enum Topology: Hashable, Sendable, CustomStringConvertible {
    /// Each node knows some earlier ones, finds the others by discovery, and chooses its peers itself.
    case discovery
    /// Every pair of nodes is connected.
    case full
    /// Each node is connected to the previous and the next one.
    case ring
    /// Each node is connected to at least this many random nodes. The graph is connected.
    case random(Int)

    /// The accepted values, for error messages and help.
    package static let forms = "discovery, full, ring or random-K (such as random-8)"

    /// Parses `discovery`, `full`, `ring` or `random-K`; nil for anything else.
    package init?(_ text: String) {
        self.init(NetworkShape(text))
    }

    /// Nil for the shapes that only the command line and playbooks can name.
    init?(_ shape: NetworkShape?) {
        switch shape {
        case .discovery?: self = .discovery
        case .full?: self = .full
        case .ring?: self = .ring
        case .random(let degree)?: self = .random(degree)
        case .line?, .star?, .sentries?, nil: return nil
        }
    }

    package var shape: NetworkShape {
        switch self {
        case .discovery: .discovery
        case .full: .full
        case .ring: .ring
        case .random(let degree): .random(degree)
        }
    }

    package var description: String { shape.description }

    /// Returns the indices of a node's bootnodes.
    ///
    /// Among the first eight nodes, the first uses the second, and the others use the first. Each later node uses eight
    /// nodes at about half its own index, which are running by then. A single bootnode for all would get no more CPU
    /// time than any other process. It would miss discovery's timeout of 0.5 s, and leave late nodes without peers.
    static func bootnodes(of node: Int, among count: Int) -> Range<Int> {
        guard node >= 8 else { return node == 0 ? 1..<min(2, count) : 0..<1 }
        let first = max(0, node / 2 - 6)
        return first..<first + 8
    }
}

extension NetworkShape {
    /// Returns `neighbours`, and reports a failure as an error of `--topology`.
    func checkedNeighbours(nodes: Int, seed: UInt64) throws(ClusterError) -> [[Int]]? {
        do { return try neighbours(nodes: nodes, seed: seed) } catch { throw .topology("--topology \(error)") }
    }
}
