package import StarlingFaults
import StarlingSansIO

/// The topology of a test network, in the simulator or on processes.
package enum NetworkShape: Hashable, Sendable, CustomStringConvertible {
    /// Nodes find each other by discovery, and choose their peers themselves.
    case discovery
    /// Every pair of nodes is connected.
    case full
    /// Each node is connected to the previous and the next one, and the last to the first.
    case ring
    /// A ring without the link from the last node to the first.
    case line
    /// The last node is connected to all others.
    case star
    /// Validators are hidden behind sentries, and all other nodes use discovery (`SentryPlan`).
    case sentries
    /// Each node is connected to at least this many random nodes. The graph is connected.
    case random(Int)

    /// The accepted spellings, for error messages and help.
    package static let forms: String = "discovery, full, ring, line, star, sentries or random-K (such as random-8)"

    /// Parses one of `forms`; nil for anything else.
    package init?(_ text: String) {
        let degree: Int? = text.hasPrefix("random-") ? Int(text.dropFirst(7)) : nil
        if let degree, degree > 0 {
            self = .random(degree)
        } else if let shape = [Self.discovery, .full, .ring, .line, .star, .sentries].first(where: {
            $0.description == text
        }) {
            self = shape
        } else {
            return nil
        }
    }

    package var description: String {
        switch self {
        case .discovery: "discovery"
        case .full: "full"
        case .ring: "ring"
        case .line: "line"
        case .star: "star"
        case .sentries: "sentries"
        case .random(let degree): "random-\(degree)"
        }
    }

    /// The assignment of sentries; nil for other topologies.
    package func sentryPlan(nodes: Int, validators: Int) throws(Misstatement) -> SentryPlan? {
        self == .sentries ? try SentryPlan(nodes: nodes, validators: validators) : nil
    }

    /// The neighbours of each node in ascending order; nil if nodes use discovery.
    ///
    /// The same arguments give the same graph. It is always connected.
    package func neighbours(nodes: Int, seed: UInt64) throws(Misstatement) -> [[Int]]? {
        var graph: Graph = Graph(nodes: nodes)
        switch self {
        case .discovery, .sentries: return nil
        case .full:
            for node in 0..<nodes {
                for other in 0..<node { graph.connect(node, other) }
            }
        case .ring: graph.connectRing(Array(0..<nodes))
        case .line: for node in (0..<nodes).dropFirst() { graph.connect(node - 1, node) }
        case .star: for node in 0..<nodes { graph.connect(node, nodes - 1) }
        case .random(let degree):
            guard degree >= 2 else {
                throw Misstatement("\(self) would leave the nodes in separate pairs; use random-2 or more")
            }
            guard degree < nodes else {
                throw Misstatement(
                    "\(self): with \(nodes) nodes, none can have \(degree) neighbours; use \(degree + 1) nodes or more, or the topology full"
                )
            }
            var random: NodeRandom = NodeRandom(seed: seed)
            // A ring through all nodes makes the graph connected.
            graph.connectRing(Array(0..<nodes).shuffled(using: &random))
            graph.fill(to: degree, &random)
        }
        return graph.neighbours.map { $0.sorted() }
    }
}

/// An undirected graph.
private struct Graph {
    private(set) var neighbours: [Set<Int>]

    init(nodes: Int) { neighbours = Array(repeating: [], count: nodes) }

    mutating func connect(_ one: Int, _ other: Int) {
        guard one != other else { return }
        neighbours[one].insert(other)
        neighbours[other].insert(one)
    }

    mutating func connectRing(_ order: [Int]) {
        for (index, node) in order.enumerated() { connect(node, order[(index + 1) % order.count]) }
    }

    /// Connects each node with fewer neighbours than `degree` to random nodes, preferably ones that also have too
    /// few.
    mutating func fill(to degree: Int, _ random: inout NodeRandom) {
        for node in neighbours.indices {
            while neighbours[node].count < degree {
                let others = neighbours.indices.filter { $0 != node && !neighbours[node].contains($0) }
                guard let fewest = others.map({ neighbours[$0].count }).min() else { break }
                // All nodes below the degree are equally likely, so that the graph doesn't depend on the order of the
                // nodes.
                let open = others.filter { neighbours[$0].count <= max(fewest, degree - 1) }
                guard let other = open.randomElement(using: &random) else { break }
                connect(node, other)
            }
        }
    }
}
