import SansIO

/// The connections between the nodes of a cluster.
public enum Topology: Hashable, Sendable, CustomStringConvertible {
    /// Each node knows some earlier ones, finds the others by discovery, and chooses its peers itself.
    case discovery
    /// Every pair of nodes is connected.
    case full
    /// Each node is connected to the previous and the next one.
    case ring
    /// Each node is connected to at least this many random nodes. The graph is connected.
    case random(Int)

    /// The accepted texts, for error messages and help.
    public static let forms = "discovery, full, ring or random-K (such as random-8)"

    /// Parses `discovery`, `full`, `ring` or `random-K`; nil for anything else.
    public init?(_ text: String) {
        switch text {
        case "discovery": self = .discovery
        case "full": self = .full
        case "ring": self = .ring
        default:
            guard text.hasPrefix("random-"), let degree = Int(text.dropFirst(7)), degree > 0 else { return nil }
            self = .random(degree)
        }
    }

    public var description: String {
        switch self {
        case .discovery: "discovery"
        case .full: "full"
        case .ring: "ring"
        case .random(let degree): "random-\(degree)"
        }
    }

    /// The nodes from which a node begins its discovery.
    ///
    /// Of the first eight, the first knows the second and the others know the first. Later nodes know eight around half their own
    /// index, which run by then. One bootnode for all has no more of the processors than any other process, so it answers after
    /// discovery's half second, and late nodes stay alone.
    static func bootnodes(of node: Int, among count: Int) -> Range<Int> {
        guard node >= 8 else { return node == 0 ? 1..<min(2, count) : 0..<1 }
        let first = max(0, node / 2 - 6)
        return first..<first + 8
    }

    /// The neighbours of each node in ascending order; nil for `discovery`.
    ///
    /// The same arguments give the same graph. It is always connected.
    func neighbours(nodes: Int, seed: UInt64) throws(ClusterError) -> [[Int]]? {
        var graph = Graph(nodes: nodes)
        switch self {
        case .discovery: return nil
        case .full:
            for node in 0..<nodes {
                for other in 0..<node { graph.connect(node, other) }
            }
        case .ring: graph.connectRing(Array(0..<nodes))
        case .random(let degree):
            guard degree >= 2 else {
                throw .topology("--topology \(self) would leave the nodes in separate pairs; use random-2 or more")
            }
            guard degree < nodes else {
                throw .topology(
                    "--topology \(self): with \(nodes) nodes, none can have \(degree) neighbours; use \(degree + 1) nodes or more, "
                        + "or --topology full")
            }
            var random = NodeRandom(seed: seed)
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
