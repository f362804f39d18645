import Starling
import Testing

@testable import own_chain

/// Nodes whose chain has the consensus `Turns`.
@Suite(.timeLimit(.minutes(5)))
struct TurnsTests {
    /// A node of a chain whose blocks the first `count` nodes make, one a second.
    private func node(_ index: Int, of count: Int, at ip: IPAddress, port: UInt16, vote: ValidatorWeight? = nil) throws
        -> ChainNodeConfiguration
    {
        var genesis = Genesis.devnet()
        let producers = (0..<count).map { DevAccounts.nodeKey($0).publicKey.address }
        Turns.configure(&genesis, producers: producers.sorted(), period: 1)
        if vote != nil { genesis.config.sections[Turns.title] = ["period": 1, "epoch": 8] }
        let key = DevAccounts.nodeKey(index)
        var engine = try #require(Turns(genesis: genesis, key: key))
        engine.vote = vote
        var configuration = ChainNodeConfiguration(
            key: key, clientID: "node\(index)", genesis: genesis, networkID: genesis.config.chainID,
            consensus: engine, executor: TransferExecutor(), advertisedIP: ip,
            udpPort: port, tcpPort: port)
        configuration.node.discoveryEnabled = false
        return configuration
    }

    private static func contact(_ node: NodeConfiguration) -> NodeContact {
        NodeContact(
            publicKey: node.key.publicKey, ip: node.advertisedIP, udpPort: node.udpPort, tcpPort: node.tcpPort)
    }

    @Test("two nodes on sockets make one chain")
    func sockets() async throws {
        var services: [NodeService] = []
        for index in 0..<2 {
            let configured = try node(index, of: 2, at: .loopback, port: 0)
            var configuration = NodeServiceConfiguration(node: configured.node)
            configuration.bindHost = "127.0.0.1"
            let service = NodeService(configuration: configuration, store: MemoryStore(), hosts: [configured.chain])
            try await service.start()
            if let first = services.first { try await service.addPeer(first.snapshot.contact) }
            services.append(service)
        }
        var heads: [ChainHead] = []
        // The time limit ends a test whose nodes don't agree.
        while heads.count < 2 || heads[0].number < 3 || heads[0].hash != heads[1].hash {
            try await Task.sleep(for: .milliseconds(50))
            heads = []
            for service in services { heads.append(try #require(try await service.snapshot.chain).status.head) }
        }
        for service in services { await service.stop() }
    }

    /// The command `fuzz` searches longer, and measures more validators.
    @Test("it tolerates lost and forged messages, twins, restarts and wrong clocks")
    func verdict() {
        let verdict = ConsensusVerdict(of: Turns.self, schedules: 500)
        #expect(verdict.holds, "\(verdict)")
    }

    @Test("three validators in the simulator vote for a fourth, and make one chain")
    func simulator() throws {
        let simulation = Simulation(seed: 1)
        let vote = ValidatorWeight(account: DevAccounts.nodeKey(3).publicKey.address, weight: 1)
        var contacts: [NodeContact] = []
        for index in 0..<4 {
            var configuration = try node(index, of: 3, at: .v4(0x0a00_0001 + UInt32(index)), port: 30303, vote: vote)
            configuration.node.staticPeers = contacts.map { .contact($0) }
            contacts.append(Self.contact(configuration.node))
            try simulation.add(configuration)
        }
        // Half a second after a block.
        simulation.run(for: .milliseconds(20_500))
        let heads = simulation.nodes.map(\.chain.status.head)
        #expect(heads[0].number >= 10 && Set(heads.map(\.hash)).count == 1, "\(heads.map(\.number))")
        #expect(
            simulation.run(
                until: { $0.nodes[0].chain.status.head.header.beneficiary == vote.account }, limit: .seconds(5)))
    }
}
