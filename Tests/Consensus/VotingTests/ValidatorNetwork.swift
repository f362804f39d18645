import Starling
import Testing

/// Whole nodes in the simulator, each a validator of one chain with a block a second, and each connected to all others.
struct ValidatorNetwork<Plugin: ConsensusPlugin> {
    let simulation: Simulation
    var nodes: [SimulatedNode] { simulation.nodes }

    /// - Parameter weights: one for each node.
    init(_ count: Int, weights: [UInt64] = [], seed: UInt64 = 1) throws {
        simulation = Simulation(seed: seed)
        let keys = (0..<count).map { DevAccounts.nodeKey($0) }
        let accounts = keys.map(\.publicKey.address)
        var genesis = Genesis.devnet()
        Plugin.configure(&genesis, producers: accounts.sorted(), period: 1)
        GenesisValidators.setWeights(
            Dictionary(uniqueKeysWithValues: zip(accounts, weights)), in: &genesis, title: Plugin.title)
        for (index, key) in keys.enumerated() {
            var configuration = ChainNodeConfiguration(
                key: key, clientID: "node\(index)", genesis: genesis, networkID: genesis.config.chainID,
                consensus: try #require(Plugin(genesis: genesis, key: key)), executor: TransferExecutor(),
                advertisedIP: .v4(0x0a00_0001 + UInt32(index)), udpPort: 30303, tcpPort: 30303)
            configuration.node.discoveryEnabled = false
            configuration.node.staticPeers = simulation.nodes.map { node in
                let (key, endpoint) = (node.configuration.key.publicKey, node.endpoint)
                return .contact(NodeContact(publicKey: key, ip: endpoint.ip, udpPort: 30303, tcpPort: 30303))
            }
            try simulation.add(configuration)
        }
    }

    func run(_ seconds: Int) { simulation.run(for: .seconds(seconds)) }

    /// Cuts some nodes off from the others, until `heal`.
    func separate(_ indices: Int...) {
        for index in indices { simulation.setSide(1, of: nodes[index]) }
        simulation.block(from: 0, to: 1)
        simulation.block(from: 1, to: 0)
    }

    func head(_ index: Int) -> ChainHead { nodes[index].chain.status.head }

    func has(_ block: ChainHead, at index: Int) throws -> Bool {
        try ChainStore(nodes[index].store).isCanonical(block.hash)
    }

    /// The number of the block that is final at all running nodes. They must agree on it.
    func finalHeight(location: SourceLocation = #_sourceLocation) throws -> UInt64 {
        let stores = nodes.filter(\.isRunning).map { ChainStore($0.store) }
        let height = try stores.map { try $0.newest(.finalized)?.number ?? 0 }.min() ?? 0
        #expect(Set(try stores.map { try $0.canonicalHash(height) }).count == 1, sourceLocation: location)
        return height
    }

    /// What a node has told its operator about blocks that it can't make.
    func failures(_ index: Int) -> [String] {
        nodes[index].events.compactMap {
            if case .sealingFailed(let why)? = $0.event(of: EthNode.self) { why } else { nil }
        }
    }
}
