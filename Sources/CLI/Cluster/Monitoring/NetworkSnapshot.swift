import Faults
import Foundation

/// The cluster as the dashboard shows it: the nodes with their links, the propagation of the newest blocks, forks and faults.
/// Nodes are identified by their indices.
struct NetworkSnapshot: Encodable {
    struct Node: Encodable {
        let name: String
        /// As in `ControlReply.Node`.
        let state: String
        let condition: String?
        let note: String?
        /// Missing while the node doesn't respond, like the following three.
        let height: UInt64?
        let hash: String?
        let pending: Int?
        let queued: Int?
        /// The peers that belong to the cluster.
        var peers: [Int] = []
        /// The number of other peers, including those that a busy node hasn't listed yet.
        var others = 0
        /// The hash of a block that all nodes should have. Nodes with different hashes are on different forks.
        var branch: String?
        /// Its address, if it has a validator key.
        var validator: String?
        var region: String?
        /// Its side of a partition, 0 for the main one. Missing unless a fault splits the network.
        var side: Int?
        /// The peers whose link is blocked. They remain peers until the connection times out.
        var cutPeers: [Int] = []
        /// The peers whose link has injected delay, jitter, loss or a bandwidth limit.
        var impairedPeers: [Int] = []
        /// Labels of the faults of its clock and disk.
        var faults: [String] = []
    }

    struct Arrival: Encodable {
        let node: Int
        /// The time since the first node had the block.
        let delayMs: Double
        /// The node that sent it; missing if the node completed the block itself, or received it from outside the cluster.
        let from: Int?
    }

    struct Block: Encodable {
        let number: UInt64
        let hash: String
        /// The earliest first.
        let arrivals: [Arrival]
    }

    /// Competing blocks at one height.
    struct Fork: Encodable, Equatable {
        let number: UInt64
        let hashes: [String]
    }

    private(set) var nodes: [Node]
    /// The newest is last.
    let blocks: [Block]
    /// The forks among the nodes' last 64 blocks. The newest is last.
    let forks: [Fork]
    var faults: [ControlReply.Fault] = []
    private(set) var stall: ChainStall?
    private(set) var consensus: String?
    private(set) var blockTime: UInt64?

    private static let maxBlocks = 6

    /// - Parameters:
    ///   - ids: the index of each node, by its node id.
    ///   - wrongClocks: the nodes whose arrival times are meaningless.
    init(
        _ rows: [StatusTable.Row], _ latest: [Observations.Observation?], ids: [String: Int], wrongClocks: Set<Int> = []
    ) {
        let seen = zip(rows, latest).map { row, observation in row.height == nil ? nil : observation }
        let checkpoint = Self.checkpoint(seen.compactMap { $0?.neighbourhood })
        nodes = zip(rows, seen).map { row, observation in
            let isSeen = observation != nil
            var node = Node(
                name: row.name, state: row.state, condition: row.condition?.rawValue, note: row.note,
                height: row.height, hash: isSeen ? row.hash : nil, pending: isSeen ? row.pending : nil,
                queued: isSeen ? row.queued : nil)
            guard let observation else { return node }
            let neighbourhood = observation.neighbourhood
            node.peers = neighbourhood?.peers.compactMap { ids[$0] }.sorted() ?? []
            node.others = max(0, observation.snapshot.peers - node.peers.count)
            node.branch = checkpoint.flatMap { neighbourhood?.hashes[$0] }
            return node
        }
        let arrivals: [[String: PolledStatus.Arrival]] = seen.map { $0?.snapshot.arrivals ?? [:] }
        blocks = Self.blocks(arrivals.enumerated().map { wrongClocks.contains($0) ? [:] : $1 }, ids)
        forks = Self.forks(arrivals)
    }

    /// Adds the consensus, the stall, and each node's validator address and region.
    mutating func describe(_ health: ClusterHealth, stall: ChainStall?, regions: [String]) {
        (self.stall, consensus, blockTime) = (stall, "\(health.consensus)", health.blockTime)
        for (index, address) in zip(nodes.indices, health.addresses) { nodes[index].validator = address }
        for (index, region) in zip(nodes.indices, regions) { nodes[index].region = region }
    }

    /// Marks the nodes and links that the active faults affect.
    ///
    /// - Parameter components: the groups of nodes that can reach each other, the main one first.
    mutating func markFaults(_ links: Reachability, components: [Set<Int>]) {
        guard !links.faults.isEmpty else { return }
        for index in nodes.indices {
            let impaired: [Int] = nodes[index].peers.filter { links.isImpaired(index, $0) }
            nodes[index].cutPeers = impaired.filter { links.isCut(index, $0) }
            nodes[index].impairedPeers = impaired.filter { !links.isCut(index, $0) }
            let fault: NodeFault = links.faults.fault(of: index)
            if fault.skew != 0 { nodes[index].faults.append(String(format: "clock %+g s", fault.skew)) }
            if fault.drift != 0 { nodes[index].faults.append("clock drift") }
            if fault.room != nil { nodes[index].faults.append("disk full") }
        }
        let main: Set<Int> = components.first ?? []
        guard components.dropFirst().joined().contains(where: { node in main.contains { links.isCut(node, $0) } })
        else { return }
        for (side, component) in components.enumerated() {
            for index in component where nodes.indices.contains(index) { nodes[index].side = side }
        }
    }

    /// The newest block whose hash all nodes have reported.
    private static func checkpoint(_ neighbourhoods: [Neighbourhood]) -> UInt64? {
        guard let first = neighbourhoods.first else { return nil }
        return first.hashes.keys.sorted(by: >).first { number in neighbourhoods.allSatisfy { $0.hashes[number] != nil }
        }
    }

    /// The newest blocks that originate in the cluster, each once.
    private static func blocks(_ arrivals: [[String: PolledStatus.Arrival]], _ ids: [String: Int]) -> [Block] {
        let propagation: Propagation = Propagation(arrivals)
        let newest: [(key: String, value: Propagation.Origin)] =
            propagation.origins.sorted { ($0.value.number, $0.key) < ($1.value.number, $1.key) }.suffix(maxBlocks)
        return newest.map { hash, origin in
            let found: [Arrival] = arrivals.indices.compactMap { node in
                propagation.delay(of: hash, at: node).map { delay in
                    Arrival(node: node, delayMs: delay, from: arrivals[node][hash]?.source.flatMap { ids[$0] })
                }
            }
            return Block(
                number: origin.number, hash: hash,
                arrivals: found.sorted { ($0.delayMs, $0.node) < ($1.delayMs, $1.node) })
        }
    }

    private static func forks(_ arrivals: [[String: PolledStatus.Arrival]]) -> [Fork] {
        var hashes: [UInt64: Set<String>] = [:]
        for (hash, arrival) in arrivals.joined() { hashes[arrival.number, default: []].insert(hash) }
        return hashes.filter { $1.count > 1 }.map { Fork(number: $0, hashes: $1.sorted()) }
            .sorted { $0.number < $1.number }
    }
}
