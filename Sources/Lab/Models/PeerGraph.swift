import StarlingSansIO
import StarlingTopics

/// The connections between nodes. A node refers to its peers by their positions in its own list, 0 ..< its degree.
struct PeerGraph: Sendable {
    struct Edge: Sendable {
        let target: Int32
        /// The position of this node in the target's list.
        let back: Int32
        /// Whether this node has dialed the target.
        let isOutbound: Bool
    }

    /// Bounded by `PeerMask`, which has a bit for each peer.
    static let maxPeers = PeerMask.capacity

    private(set) var peers: [[Edge]]

    init(nodes: Int) { peers = [[Edge]](repeating: [], count: nodes) }

    var count: Int { peers.count }

    func areConnected(_ left: Int, _ right: Int) -> Bool {
        let (few, other) = peers[left].count < peers[right].count ? (left, right) : (right, left)
        return peers[few].contains { $0.target == other }
    }

    /// Connects two nodes; `from` has dialed `to`.
    mutating func connect(_ from: Int, _ to: Int) {
        precondition(from != to && peers[from].count < Self.maxPeers && peers[to].count < Self.maxPeers)
        let (place, back) = (Int32(peers[from].count), Int32(peers[to].count))
        peers[from].append(Edge(target: Int32(to), back: back, isOutbound: true))
        peers[to].append(Edge(target: Int32(from), back: place, isOutbound: false))
    }

    /// A graph in which each node dials `dials` random nodes. A node with `maxPeers` peers accepts no more.
    static func random(nodes: Int, dials: Int, maxPeers: Int, random: inout NodeRandom) -> PeerGraph {
        var graph = PeerGraph(nodes: nodes)
        let most = min(maxPeers, Self.maxPeers)
        // In rounds, so that late nodes find free slots as early ones do.
        for _ in 0..<dials { graph.dial(from: 0..<nodes, to: 0..<nodes, maxPeers: most, random: &random) }
        return graph
    }

    /// Each node of `from` with a free slot dials a random node of `to` that has one and isn't connected to it.
    mutating func dial(from: Range<Int>, to: Range<Int>, maxPeers: Int, random: inout NodeRandom) {
        guard !to.isEmpty else { return }
        for node in from where peers[node].count < maxPeers {
            for _ in 0..<32 {
                let target = Int.random(in: to, using: &random)
                guard target != node, peers[target].count < maxPeers, !areConnected(node, target) else { continue }
                connect(node, target)
                break
            }
        }
    }
}

/// A set of a node's peers, by their positions.
typealias PeerMask = BitSet64

extension PeerMask {
    /// `count` random members, or all if there are fewer.
    func draw(_ count: Int, _ random: inout NodeRandom) -> PeerMask {
        guard count < self.count else { return self }
        guard count > 0 else { return PeerMask() }
        return PeerMask(shuffled(using: &random).prefix(count))
    }

    /// A random member; nil if there is none.
    func randomElement(using random: inout NodeRandom) -> Int? {
        isEmpty ? nil : Array(self)[Int.random(in: 0..<count, using: &random)]
    }
}
