import StarlingSansIO
package import StarlingVirtualNetwork

/// A policy for relaying blocks.
package enum RelayPolicy: String, CaseIterable, Sendable {
    /// Sends blocks to all peers.
    case flooding
    /// Sends blocks to the square root of the peers, hashes to the others.
    case eth
    /// gossipsub v1.1 with its defaults; messages are whole blocks.
    case gossipsub
    /// `blocks/1`: `TopicMesh` with compact blocks. Large blocks also use `st.piece/1`.
    case mesh

    /// The default form of blocks under this policy.
    package var usualForm: BlockForm { self == .mesh ? .compact : .whole }

    func relay(_ form: BlockForm) -> any Relay.Type {
        switch (self, form) {
        case (.flooding, .whole): FloodRelay.self
        case (.flooding, .compact): CompactRelay<FloodRelay>.self
        case (.eth, .whole): EthRelay.self
        case (.eth, .compact): CompactRelay<EthRelay>.self
        case (.gossipsub, .whole): GossipSubRelay.self
        case (.gossipsub, .compact): CompactRelay<GossipSubRelay>.self
        case (.mesh, .whole): MeshRelay.self
        case (.mesh, .compact): CompactRelay<MeshRelay>.self
        }
    }
}

/// The form in which blocks are sent, whatever the policy.
package enum BlockForm: String, CaseIterable, Sendable {
    case whole
    /// Short ids, prefilled transactions and repair symbols, as in `blocks/1`.
    case compact
}

/// The results of one policy under a workload.
package struct Propagation: Sendable {
    /// The policy.
    package let policy: RelayPolicy
    /// The form of the blocks.
    package let form: BlockForm
    /// The number of nodes.
    package let nodes: Int
    /// The number of blocks.
    package let blocks: Int
    /// The seconds from the production of a block to its arrival, for each block and each node that got it, except the
    /// producer.
    package let delays: Distribution
    /// The lower bound for `delays` on this graph: the shortest paths, where each hop costs the link's latency and the
    /// upload of one copy of the block in this form. Validation, jitter and queues don't count.
    package let limit: Distribution
    /// As `limit`, plus the validation time at each node that forwards the block.
    package let validatedLimit: Distribution
    /// The share of pairs of a block and a node that were delivered.
    package let reached: Double
    /// The average bytes sent per node and block. It is counted from the first block on, and so includes the upkeep of
    /// meshes.
    package let bytesPerNode: Double
    /// The average number of duplicates of a block, whole or compact, per node and block.
    package let duplicatesPerNode: Double
    /// The average number of messages sent per node and block.
    package let messagesPerNode: Double
    /// The number of events in the simulation.
    package let events: Int
    /// The duration in virtual time, in seconds.
    package let simulatedSeconds: Double

    /// Runs a workload under a policy.
    package static func run(_ policy: RelayPolicy, _ scenario: PropagationScenario) -> Propagation {
        let form = scenario.form ?? policy.usualForm
        guard policy == .mesh, scenario.usesPieces(form) else { return run(policy.relay(form), policy, form, scenario) }
        return form == .compact
            ? run(PieceRelay<CompactRelay<MeshRelay>>.self, policy, form, scenario)
            : run(PieceRelay<MeshRelay>.self, policy, form, scenario)
    }

    private static func run<Node: Relay>(
        _ node: Node.Type, _ policy: RelayPolicy, _ form: BlockForm, _ scenario: PropagationScenario
    ) -> Propagation {
        let graph = scenario.graph()
        var swarm = RelaySwarm<Node>(
            scenario, form: form, graph: graph, publishers: scenario.publishers(among: graph.count))
        swarm.run()
        return Propagation(policy, form, swarm)
    }

    init(_ policy: RelayPolicy, _ form: BlockForm, _ swarm: RelaySwarm<some Relay>) {
        let record = swarm.record
        var delays: [Double] = []
        delays.reserveCapacity(record.nodes * record.blocks)
        var duplicates = 0
        for block in 0..<record.blocks {
            for node in 0..<record.nodes {
                let isMaker = node == swarm.publishers[block]
                duplicates += max(0, record.copies(of: block, at: node) - (isMaker ? 0 : 1))
                guard !isMaker, let arrival = record.arrival(of: block, at: node) else { continue }
                delays.append((arrival - swarm.scenario.moment(of: block)).inSeconds)
            }
        }
        self.policy = policy
        self.form = form
        nodes = record.nodes
        blocks = record.blocks
        self.delays = Distribution(delays)
        limit = swarm.limit(form)
        validatedLimit = swarm.limit(form, relaying: swarm.scenario.validation)
        let pairs = Double(record.nodes * record.blocks)
        reached = Double(delays.count) / Double(max(1, (record.nodes - 1) * record.blocks))
        bytesPerNode = Double(record.bytesSent.reduce(0, +)) / pairs
        duplicatesPerNode = Double(duplicates) / pairs
        messagesPerNode = Double(record.messagesSent.reduce(0, +)) / pairs
        events = swarm.eventCount
        simulatedSeconds = (swarm.now - Instant(nanoseconds: 0)).inSeconds
    }
}
