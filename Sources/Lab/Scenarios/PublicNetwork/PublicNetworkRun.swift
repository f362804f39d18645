import StarlingBlocks
import StarlingDevP2P
import StarlingDiscovery
import StarlingEngines
import StarlingEthCrypto
import StarlingEthNode
import StarlingExecution
import StarlingLab
import StarlingNAT
import StarlingNodeCore
import StarlingNodeRecord
import StarlingPeerBook
import StarlingPrimitives
import StarlingSansIO
import StarlingSimulator
import StarlingStorage
import StarlingSync
import StarlingVirtualNetwork

/// One seed of `PublicNetworkCampaign`: a new node with default options finds peers, syncs, and then follows the head with
/// a pool of cheap transactions.
final class PublicNetworkRun {
    private static let timeLimit: Duration = .seconds(8 * 3_600)
    /// The number of slots for which the node follows the head. It is enough for several complete rebroadcasts.
    private static let slotsAtHead: Int = 8
    /// go-ethereum and reth refuse a second connection from an address within this time.
    private static let inboundThrottle: Duration = .seconds(30)

    private let simulation: Simulation
    private let chain: PublicChain
    private let start: Instant
    private var random: NodeRandom
    private var clients: [NodeID: ClientServer] = [:]
    private var lastDials: [NodeID: Instant] = [:]
    private var result: PublicNetworkCampaign.Result

    init(seed: UInt64, crypto: Simulation.Crypto) throws {
        simulation = Simulation(seed: seed, crypto: crypto, discovery: .both, links: LinkModel(regions: .world))
        simulation.tracesBytes = false
        start = simulation.now
        chain = try PublicChain(now: start)
        random = NodeRandom(seed: seed, stream: 0x7075_626e)
        result = PublicNetworkCampaign.Result(seed: seed)
    }

    private var elapsed: Duration { simulation.now - start }

    /// - Parameter liveCount: the number of identities that respond.
    func run(among identities: CrowdIdentities, liveCount: Int) throws -> PublicNetworkCampaign.Result {
        let node = try addNode(bootnodes: try addNetwork(identities, liveCount: liveCount))
        simulation.eventObserver = { [unowned self] source, event in
            if case .capability(_, let violation as FloodViolation) = event { result.floods.append(violation.rule) }
            if source === node { observe(event) }
        }
        while result.head == nil, elapsed < Self.timeLimit {
            if try playSlot(node) { result.head = elapsed }
        }
        var isAtHead = result.head != nil
        if isAtHead {
            for transaction in PublicChain.cheapTransactions { simulation.handle(.submit(transaction), at: node) }
            for _ in 0..<Self.slotsAtHead { isAtHead = try playSlot(node) }
            guard node.chain.status.pendingCount == PublicChain.cheapTransactions.count else {
                throw ScenarioError("the pool has refused the transactions that test the flood rules")
            }
        }
        if simulation.crowd?.isFlooded == true {
            result.floods.append("a node received over \(DiscoveryCrowd.floodLimit) discovery packets in a second")
        }
        if try !isAtHead || node.chain.chainStore.verifyState() == nil {
            result.stall = node.chain.snapshot.sync.warning ?? "the node lacks the state of the head"
        }
        return result
    }

    /// Acts as the node's consensus client for one slot. Returns whether the node has executed the slot's block by its
    /// end.
    private func playSlot(_ node: SimulatedNode) throws -> Bool {
        let block = try chain.grow(now: simulation.now)
        let command = ChainCommand.follow(block.hash, [HandedBlock(block)], ReplyTo { _ in })
        simulation.handle(.command(EthNode.name, command), at: node)
        simulation.run(for: .seconds(PublicChain.slotSeconds))
        result.records = simulation.crowd?.recordCount ?? 0
        if elapsed <= .seconds(60) {
            result.firstMinuteRecords = result.records
            result.firstMinutePackets = simulation.crowd?.datagramCount ?? 0
        }
        return try node.chain.chainStore.stateHead()?.block.hash == block.hash
    }

    private func observe(_ event: NodeEvent) {
        switch event {
        case .peerBook(.dialing(let id, _, _)):
            if let last = lastDials.updateValue(simulation.now, forKey: id),
                simulation.now - last < Self.inboundThrottle
            {
                result.floods.append("a node was dialed twice within 30 s")
            }
        case .peerBook(.connected(let id, _)):
            guard let client = clients[id] else { return }
            result.peers.append(client.profile.name)
            result.firstPeer = result.firstPeer ?? elapsed
            if client.servesState { result.firstUsefulPeer = result.firstUsefulPeer ?? elapsed }
        case .peerBook(.offence(let id, let offence, _)), .peerBook(.banned(let id, let offence, _)):
            result.penalties.append("\(clients[id]?.profile.name ?? "a node") was penalized for \(offence)")
        default: break
        }
    }

    // MARK: The network

    /// Builds the network, and returns its bootnodes. One in 1,000 live nodes is on the chain, and a tenth of those
    /// have free peer slots.
    private func addNetwork(_ identities: CrowdIdentities, liveCount: Int) throws -> [NodeContact] {
        var crowd = DiscoveryCrowd(identities, random: random.fork())
        let order = identities.keys.indices.shuffled(using: &random)
        crowd.dead = Set(order[liveCount...])
        for (rank, index) in order.prefix(liveCount / 1_000).enumerated() {
            let contact = identities.contact(index)
            let client = drawClient(mustServeState: rank == 0)
            var configuration = NodeConfiguration(
                key: identities.keys[index], clientID: "\(client.profile.name)/simulated", advertisedIP: contact.ip,
                udpPort: contact.udpPort, tcpPort: contact.tcpPort)
            configuration.discoveryEnabled = false
            if rank >= liveCount / 10_000 { configuration.maxPeers = 0 }
            try simulation.add(configuration, hosts: client.hosts(networkID: PublicChain.id, forkID: chain.forkID))
            clients[contact.id] = client
            crowd.forkIDs[index] = chain.forkID
        }
        simulation.surround(with: crowd)
        return order[..<liveCount].filter(CrowdIdentities.speaksV5).suffix(4).map(identities.contact)
    }

    /// All clients have pruned the first blocks, so the node can't avoid snap sync by executing this short chain.
    private func drawClient(mustServeState: Bool) -> ClientServer {
        let profiles = ClientProfile.all.filter { !mustServeState || $0.snap == .served }
        var client = ClientServer(.draw(from: profiles, using: &random), chain: chain.store)
        client.earliest = .random(in: 10...100, using: &random)
        client.holes = Set((0..<2).map { _ in .random(in: 10...150, using: &random) })
        client.minItemBytes = 256 << 10
        if !mustServeState, Int.random(in: 0..<5, using: &random) == 0 {
            client.staleHead =
                Bool.random(using: &random) ? 0 : .random(in: 1..<PublicChain.initialHead, using: &random)
        }
        return client
    }

    /// Adds the node under test, with the defaults of `starling node` on a public network.
    private func addNode(bootnodes: [NodeContact]) throws -> SimulatedNode {
        guard let consensus = Follow(genesis: chain.genesis, key: nil) else {
            preconditionFailure("the chain uses proof of stake")
        }
        var configuration = ChainNodeConfiguration(
            key: PrivateKey.generate(using: &random), clientID: "starling/simulated", genesis: chain.genesis,
            networkID: PublicChain.id, consensus: consensus, executor: EVMExecutor(), advertisedIP: .v4(0x5000_0001),
            udpPort: 30_303, tcpPort: 30_303)
        configuration.node.bootnodes = bootnodes.map { .contact($0) }
        configuration.node.reach = ReachOptions()
        configuration.chain.trust = .nobody
        configuration.chain.sync = .snap
        let node = try simulation.add(configuration)
        node.eventLimit = 0
        return node
    }
}
