import Starling
import Testing

@testable import lottery

/// Nodes whose chain has the consensus of Examples/Lottery: the rules and the driver of `LeaderConsensus`.
@Suite("Examples/Lottery", .timeLimit(.minutes(1)))
struct LotteryTests {
    private static let keys = (0..<4).map { DevAccounts.nodeKey($0) }

    /// It ends half a second after the last block can have been made.
    private static let minute = Duration.milliseconds(60_500)

    private static let genesis: Genesis = {
        var genesis = Genesis.devnet()
        LeaderConsensus<Lottery>.configure(&genesis, producers: keys.map(\.publicKey.address).sorted(), period: 2)
        return genesis
    }()

    /// Some of the four validators, each connected to those before it.
    private func network(of validators: Range<Int>) throws -> Simulation {
        let simulation = Simulation(seed: 1)
        for (index, key) in Self.keys.enumerated() where validators.contains(index) {
            var configuration = ChainNodeConfiguration(
                key: key, clientID: "node\(index)", genesis: Self.genesis, networkID: Self.genesis.config.chainID,
                consensus: try #require(LeaderConsensus<Lottery>(genesis: Self.genesis, key: key)),
                executor: TransferExecutor(),
                advertisedIP: .v4(0x0a00_0001 + UInt32(index)), udpPort: 30303, tcpPort: 30303)
            configuration.node.discoveryEnabled = false
            configuration.node.staticPeers = simulation.nodes.map { node in
                let (key, endpoint) = (node.configuration.key.publicKey, node.endpoint)
                return .contact(NodeContact(publicKey: key, ip: endpoint.ip, udpPort: 30303, tcpPort: 30303))
            }
            try simulation.add(configuration)
        }
        return simulation
    }

    /// The headers of a node's chain, without the genesis.
    private func headers(of node: SimulatedNode) throws -> [Header] {
        let store = ChainStore(node.store)
        return try (0..<node.chain.status.head.number).map { try #require(try store.header(number: $0 + 1)) }
    }

    @Test("four validators make one chain, and all of them are drawn")
    func agreement() throws {
        let simulation = try network(of: 0..<4)
        simulation.run(for: Self.minute)
        #expect(Set(simulation.nodes.map(\.chain.status.head.hash)).count == 1)
        let headers = try headers(of: simulation.nodes[0])
        #expect(headers.count >= 25, "a block each two seconds")
        #expect(Set(headers.map(\.beneficiary)).count == 4)
        let rules = try #require(LeaderConsensus<Lottery>(genesis: Self.genesis, key: nil)?.rules)
        #expect(headers.dropFirst().allSatisfy(rules.isInTurn), "nobody is down, so only the first rank makes blocks")
    }

    @Test("while two of four validators are down, the chain goes on")
    func deadLeaders() throws {
        let simulation = try network(of: 0..<2)
        simulation.run(for: Self.minute)
        let headers = try headers(of: simulation.nodes[0])
        // On average a third of the blocks wait for a second, and a sixth for two.
        #expect(headers.count >= 16 && headers.count < 29, "\(headers.count)")
        #expect(simulation.nodes[0].chain.status.head.hash == simulation.nodes[1].chain.status.head.hash)
    }

    @Test("the side with more validators wins")
    func partition() throws {
        let simulation = try network(of: 0..<4)
        simulation.run(for: .seconds(10))
        simulation.setSide(1, of: simulation.nodes[0])
        simulation.block(from: 0, to: 1)
        simulation.block(from: 1, to: 0)
        simulation.run(for: .seconds(30))
        let larger = simulation.nodes[1].chain.status.head
        #expect(simulation.nodes[0].chain.status.head.hash != larger.hash)
        simulation.heal()
        simulation.run(for: .milliseconds(40_500))
        #expect(Set(simulation.nodes.map(\.chain.status.head.hash)).count == 1)
        #expect(try ChainStore(simulation.nodes[0].store).isCanonical(larger.hash))
    }

    @Test("a block is invalid before the time of its author's rank, and with another rank's weight")
    func rules() throws {
        let simulation = try network(of: 0..<4)
        simulation.run(for: .seconds(5))
        let store = ChainStore(simulation.nodes[0].store)
        let hashes = try (1...2).compactMap { try store.canonicalHash($0) }
        let (parent, next) = (try #require(try store.head(hashes[0])), try #require(try store.block(hashes[1])))
        let rules = try #require(LeaderConsensus<Lottery>(genesis: Self.genesis, key: nil)?.rules)
        #expect(rules.rank(of: Address(), after: parent) == nil)
        var ranks: Set<Int> = []
        for key in Self.keys {
            let rank = try #require(rules.rank(of: key.publicKey.address, after: parent))
            ranks.insert(rank)
            /// The block as this validator would make it, so many seconds after its parent.
            func verify(after seconds: UInt64, weight: UInt64, signer: PrivateKey) throws(ConsensusError) {
                var header = next.header
                (header.beneficiary, header.difficulty) = (key.publicKey.address, UInt256(weight))
                header.timestamp = parent.timestamp + seconds
                let seal = signer.sign(header.bftDigest(round: 0) ?? .zero)
                header = Block(header: header, body: next.body).sealed([seal]).header
                _ = try rules.verify(header, parent: parent, chain: store, now: simulation.now + .seconds(10))
            }
            let (time, weight) = (UInt64(2 + rank), UInt64(4 - rank))
            try verify(after: time, weight: weight, signer: key)
            #expect(throws: ConsensusError.brokenRule(.timestamp)) {
                try verify(after: time - 1, weight: weight, signer: key)
            }
            #expect(throws: ConsensusError.self) { try verify(after: time, weight: weight + 1, signer: key) }
            let other = key == Self.keys[0] ? Self.keys[1] : Self.keys[0]
            #expect(throws: ConsensusError.self) { try verify(after: time, weight: weight, signer: other) }
        }
        #expect(ranks == [0, 1, 2, 3])
    }
}
