import Foundation
import StarlingFaults
import StarlingLab

/// The cluster as the dashboard shows it: the nodes with their links, the propagation of the newest blocks, forks and
/// faults. Nodes are identified by their indices.
struct NetworkSnapshot: Encodable {
    struct Node: Encodable {
        let name: String
        let state: NodeState
        let condition: String?
        /// The exit status and the last log line of a dead node.
        var note: String?
        /// The head's number. It and the next three properties are missing while the node doesn't respond.
        let height: UInt64?
        let hash: String?
        let pending: Int?
        let queued: Int?
        /// The peers that belong to the cluster.
        var peers: [Int] = []
        /// The number of other peers, including those that a busy node hasn't listed yet.
        var others = 0
        /// Whether its arrival times are known and meaningful, so that it counts in propagation percentiles.
        var isTimed: Bool = false
        /// Whether it is another client, which the cluster can't pause or restart.
        var isGuest: Bool = false
        /// Its address, if it has a validator key.
        var validator: String?
        var region: String?
        /// Its node ID.
        var id: String?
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
        /// The node that sent it; missing if the node completed the block itself, or received it from outside the
        /// cluster.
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
    /// The heights with competing blocks among the nodes' last 64. The newest is last.
    let forks: [Fork]
    /// Missing while all responding nodes are on one chain.
    var forkTree: ForkTree?
    /// Missing unless a proof-of-stake chain has stopped finalizing.
    var finalityStall: String?
    var faultHistory: [FaultHistory.Span] = []
    var faults: [ControlReply.Fault] = []
    private(set) var stall: ChainStall?
    private(set) var consensus: String?
    private(set) var blockTime: UInt64?

    /// Bounds the size of a snapshot: a large cluster describes fewer blocks.
    private static let maxArrivals: Int = 6_400

    /// - Parameters:
    ///   - rows: one for each element of `latest`, followed by those of other clients.
    ///   - ids: the index of each node, by its node id.
    ///   - wrongClocks: the nodes whose arrival times are meaningless.
    ///   - tracked: the hashes of recent blocks by number, including those that arrived without gossip.
    init(
        _ rows: [StatusTable.Row], _ latest: [Observations.Observation?], ids: [String: Int],
        wrongClocks: Set<Int> = [],
        tracked: [UInt64: Set<String>] = [:]
    ) {
        let seen = rows.indices.map { rows[$0].height == nil || $0 >= latest.count ? nil : latest[$0] }
        nodes = rows.enumerated().map { index, row in
            let isSeen = row.height != nil
            var node = Node(
                name: row.name, state: row.state, condition: row.condition?.rawValue, note: row.note,
                height: row.height, hash: isSeen ? row.hash : nil, pending: isSeen ? row.pending : nil,
                queued: isSeen ? row.queued : nil)
            node.peers = seen[index]?.neighbourhood?.peers.compactMap { ids[$0] }.sorted() ?? []
            node.others = max(0, (seen[index]?.snapshot.peers ?? row.peers) - node.peers.count)
            node.isTimed = seen[index] != nil && !wrongClocks.contains(index)
            node.isGuest = index >= latest.count
            node.id = ids.first { $0.value == index }?.key
            return node
        }
        let arrivals: [[String: PolledStatus.Arrival]] = seen.map { $0?.snapshot.arrivals ?? [:] }
        blocks = Self.blocks(arrivals.enumerated().map { wrongClocks.contains($0) ? [:] : $1 }, ids)
        forks = Self.forks(arrivals, tracked)
    }

    /// The snapshot for visitors without the access key, to whom no node serves its log.
    var withoutLogLines: NetworkSnapshot {
        var snapshot: NetworkSnapshot = self
        for index in nodes.indices { snapshot.nodes[index].note = nil }
        return snapshot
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
    mutating func markFaults(_ links: Connectivity, components: [Set<Int>]) {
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

    /// The newest blocks that originate in the cluster, each once.
    private static func blocks(_ arrivals: [[String: PolledStatus.Arrival]], _ ids: [String: Int]) -> [Block] {
        let propagation: Propagation = Propagation(arrivals)
        let newest: [(key: String, value: Propagation.Origin)] =
            propagation.origins.sorted { ($0.value.number, $0.key) < ($1.value.number, $1.key) }.suffix(
                maxArrivals / max(100, arrivals.count))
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

    private static func forks(_ arrivals: [[String: PolledStatus.Arrival]], _ tracked: [UInt64: Set<String>]) -> [Fork]
    {
        var hashes = tracked
        for (hash, arrival) in arrivals.joined() { hashes[arrival.number, default: []].insert(hash) }
        return hashes.filter { $1.count > 1 }.map { Fork(number: $0, hashes: $1.sorted()) }
            .sorted { $0.number < $1.number }
    }
}
