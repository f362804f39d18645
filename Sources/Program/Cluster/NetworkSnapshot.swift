import Foundation

/// A cluster as its page shows it: the nodes with their peers, and the ways of the newest blocks. Nodes are named by their
/// places in the list.
struct NetworkSnapshot: Encodable {
    struct Node: Encodable {
        let name: String
        /// As in `ControlReply.Node`.
        let state: String
        let note: String?
        /// Missing while the node doesn't answer, like all that follows.
        let height: UInt64?
        let hash: String?
        let pending: Int?
        let queued: Int?
        /// The peers that belong to the cluster.
        var peers: [Int] = []
        /// The number of the others, and of those that a busy node hasn't named yet.
        var others = 0
        /// The hash of a block that all nodes should have. Nodes with different ones have different chains.
        var branch: String?
    }

    struct Arrival: Encodable {
        let node: Int
        /// The time since the block was made.
        let delayMs: Double
        /// The node that sent it; missing for the maker, and if an outsider did.
        let from: Int?
    }

    struct Block: Encodable {
        let number: UInt64
        let hash: String
        /// The earliest first.
        let arrivals: [Arrival]
    }

    let nodes: [Node]
    /// The newest is last.
    let blocks: [Block]
    var faults: [ControlReply.Fault] = []

    private static let maxBlocks = 6

    /// - Parameter ids: the place of each node, by its node id.
    init(_ rows: [StatusTable.Row], _ latest: [Observations.Observation?], ids: [String: Int]) {
        let seen = zip(rows, latest).map { row, observation in row.height == nil ? nil : observation }
        let checkpoint = Self.checkpoint(seen.compactMap { $0?.neighbourhood })
        nodes = zip(rows, seen).map { row, observation in
            let isSeen = observation != nil
            var node = Node(
                name: row.name, state: row.state, note: row.note, height: row.height, hash: isSeen ? row.hash : nil,
                pending: isSeen ? row.pending : nil, queued: isSeen ? row.queued : nil)
            guard let observation else { return node }
            let neighbourhood = observation.neighbourhood
            node.peers = neighbourhood?.peers.compactMap { ids[$0] }.sorted() ?? []
            node.others = max(0, observation.snapshot.peers - node.peers.count)
            node.branch = checkpoint.flatMap { neighbourhood?.hashes[$0] }
            return node
        }
        blocks = Self.blocks(seen.map { $0?.snapshot.arrivals ?? [:] }, ids)
    }

    /// The newest block whose hash all nodes have told.
    private static func checkpoint(_ neighbourhoods: [Neighbourhood]) -> UInt64? {
        guard let first = neighbourhoods.first else { return nil }
        return first.hashes.keys.sorted(by: >).first { number in neighbourhoods.allSatisfy { $0.hashes[number] != nil }
        }
    }

    /// The newest blocks that a node of the cluster has made. All nodes are on one machine, so their clocks agree.
    private static func blocks(_ arrivals: [[String: PolledStatus.Arrival]], _ ids: [String: Int]) -> [Block] {
        var made: [(number: UInt64, hash: String, time: Double)] = []
        for (hash, arrival) in arrivals.joined() where arrival.isSealedHere {
            made.append((arrival.number, hash, arrival.milliseconds))
        }
        made.sort { ($0.number, $0.hash) < ($1.number, $1.hash) }
        return made.suffix(maxBlocks).map { block in
            let found = arrivals.enumerated().compactMap { node, arrivals -> Arrival? in
                guard let arrival = arrivals[block.hash] else { return nil }
                return Arrival(
                    node: node, delayMs: max(0, arrival.milliseconds - block.time),
                    from: arrival.source.flatMap { ids[$0] })
            }
            return Block(
                number: block.number, hash: block.hash,
                arrivals: found.sorted { ($0.delayMs, $0.node) < ($1.delayMs, $1.node) })
        }
    }
}
