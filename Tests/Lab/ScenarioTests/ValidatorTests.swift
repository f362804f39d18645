import Foundation
import StarlingBlocks
import StarlingEngines
import StarlingEthCrypto
import StarlingEthNode
import StarlingEthWire
import StarlingExecution
import StarlingKeyValue
import StarlingNodeCore
import StarlingPrimitives
import StarlingSansIO
import StarlingSimulator
import StarlingStorage
import Testing

@testable import StarlingLab
@testable import StarlingScenarios

/// Whole nodes with QBFT, in the situations in which chains of other clients have stood still.
@Suite("Validators that are whole nodes")
struct ValidatorTests {
    /// Nodes of a chain, of which the first ones are validators at genesis.
    private struct Validators {
        let network: Network
        let genesis: Genesis
        let simulation: Simulation
        private(set) var disks: [SimulatedDisk] = []

        init(
            nodes: Int, validators: Int, seed: UInt64 = 3, emptyPeriod: UInt64 = 0,
            configure: (inout EthConfiguration) -> Void = { _ in }
        ) throws {
            network = Network(nodes: nodes, signers: 0)
            var genesis = network.genesis
            QBFT.configure(
                &genesis, producers: network.keys.prefix(validators).map(\.publicKey.address).sorted(), period: 1)
            genesis.config.sections["qbft"]?.numbers["emptyblockperiodseconds"] = emptyPeriod
            self.genesis = genesis
            simulation = Simulation(seed: seed, crypto: .plain)
            for index in 0..<nodes {
                var configuration = try network.configuration(index)
                let consensus = try #require(QBFT(genesis: genesis, key: network.keys[index]))
                configuration.chain = EthConfiguration(
                    genesis: genesis, networkID: 4242, consensus: consensus, executor: TransferExecutor())
                configure(&configuration.chain)
                let disk = SimulatedDisk()
                disks.append(disk)
                try simulation.add(configuration, store: disk)
            }
        }

        var heights: [UInt64] { simulation.nodes.map(\.chain.status.head.number) }

        /// Whether all nodes have made new blocks, and the same ones.
        func goOn(_ blocks: UInt64 = 5, limit: Duration) throws -> Bool {
            let goal = (heights.max() ?? 0) + blocks
            let nodes = simulation.nodes
            let isReached = simulation.run(
                until: { _ in nodes.allSatisfy { $0.chain.status.head.number >= goal } }, limit: limit)
            for number in 0...goal {
                #expect(Set(try nodes.map { try $0.canonicalHash(number) }).count == 1, "block \(number)")
            }
            return isReached
        }

        /// Removes all data of a node, except its key.
        func erase(_ index: Int) throws {
            var batch = WriteBatch()
            for column in NodeCore.columns + EthConfiguration.columns {
                disks[index].scan(column, from: nil, reverse: false, limit: .max) { key, _ in
                    batch.delete(column, key)
                    return true
                }
            }
            try disks[index].write(batch, durable: true)
        }

        func vote(_ index: Int, for other: Int) {
            let vote = BFTExtraData.Vote(recipient: network.keys[other].publicKey.address, adds: true)
            simulation.handle(.command(QBFT.name, QBFT.Command.propose(vote)), at: simulation.nodes[index])
        }

        func validatorCount(of index: Int) throws -> Int? {
            let chain = simulation.nodes[index].chain
            return try chain.configuration.rules.producers(after: chain.status.head, chain: chain.chainStore)?.all.count
        }
    }

    @Test("blocks come each period, and are final")
    func steady() throws {
        let validators = try Validators(nodes: 5, validators: 4)
        validators.simulation.run(for: .seconds(20))
        #expect(validators.heights.allSatisfy { $0 >= 14 }, "\(validators.heights)")
        #expect(try validators.goOn(limit: .seconds(10)))
        let store = validators.simulation.nodes[4].chain.chainStore
        #expect(try store.newest(.finalized)?.number == store.head()?.number)
        #expect(try store.newest(.safe)?.number == store.head()?.number)
    }

    @Test(
        "all validators are restarted, with their data, without it, and some with and some without",
        arguments: [[], [1], [0, 1], [1, 2, 3]])
    func restarts(erased: [Int]) throws {
        let validators = try Validators(nodes: 4, validators: 4)
        validators.simulation.run(for: .seconds(12))
        for node in validators.simulation.nodes {
            validators.simulation.crash(node)
            validators.disks[node.index].loseUnsynced()
        }
        for index in erased { try validators.erase(index) }
        for node in validators.simulation.nodes { try validators.simulation.restart(node) }
        #expect(try validators.goOn(limit: .seconds(60)), "\(validators.heights)")
    }

    @Test("a chain of one validator grows to two, then three")
    func votes() throws {
        let validators = try Validators(nodes: 3, validators: 1)
        #expect(try validators.goOn(limit: .seconds(30)))
        validators.vote(0, for: 1)
        #expect(try validators.goOn(limit: .seconds(30)))
        #expect(try validators.validatorCount(of: 2) == 2)
        validators.vote(0, for: 2)
        validators.vote(1, for: 2)
        #expect(try validators.goOn(10, limit: .seconds(60)))
        #expect(try validators.validatorCount(of: 0) == 3)
    }

    @Test("without transactions blocks may be rare; a transaction or a vote doesn't wait for that")
    func emptyPeriod() throws {
        let validators = try Validators(nodes: 2, validators: 1, emptyPeriod: 60)
        let simulation = validators.simulation
        simulation.run(for: .seconds(90))
        let before = validators.heights[0]
        #expect(before <= 2)
        let transfer = LegacyTransaction(
            nonce: 0, gasPrice: 10_000_000_000, gasLimit: 21_000, to: .zero, value: 1
        ).signed(by: validators.network.accounts[0], chainID: validators.genesis.config.chainID)
        simulation.handle(.submit(transfer), at: simulation.nodes[1])
        simulation.run(for: .seconds(4))
        #expect(validators.heights[0] == before + 1)
        validators.vote(0, for: 1)
        simulation.run(for: .seconds(3))
        #expect(validators.heights[0] == before + 2)
        #expect(try validators.validatorCount(of: 0) == 2)
    }

    @Test("a validator that was cut off catches up, and is needed again at once")
    func lagging() throws {
        let validators = try Validators(nodes: 4, validators: 4)
        let simulation = validators.simulation
        simulation.run(for: .seconds(8))
        simulation.setSide(1, of: simulation.nodes[3])
        simulation.block(from: 0, to: 1)
        simulation.block(from: 1, to: 0)
        simulation.run(for: .seconds(20))
        #expect(validators.heights[3] + 5 < validators.heights[0], "\(validators.heights)")
        simulation.heal()
        simulation.run(for: .seconds(15))
        // Without another one, the three others need it.
        simulation.crash(simulation.nodes[0])
        let before = validators.heights[1]
        simulation.run(for: .seconds(30))
        #expect(validators.heights[1] >= before + 5 && validators.heights[3] >= before + 5, "\(validators.heights)")
    }

    @Test("validators that aren't neighbours reach each other through other nodes")
    func sparse() throws {
        var scenario = try ScenarioFileTests.parse(
            """
            { nodes: 16, seconds: 50, start_within: 3, max_peers: 4, blocks: { signers: 4, period: 2 } }
            """)
        scenario.consensus = QBFT.self
        let run = try ScenarioRun(scenario, seed: 2, crypto: .plain)
        try run.run()
        let report = run.report(realSeconds: 1)
        #expect(report.verdicts.filter { $0.outcome == .fails }.map(\.name) == [] && report.height >= 12)
    }

    @Test("a node returns after a long outage, and syncs from validators that have pruned the blocks it missed")
    func prunedPeers() throws {
        let validators = try Validators(nodes: 2, validators: 1) { ($0.history, $0.sync) = (128, .snap) }
        let (simulation, late) = (validators.simulation, validators.simulation.nodes[1])
        simulation.run(for: .seconds(5))
        simulation.crash(late)
        simulation.run(for: .seconds(300))
        #expect(simulation.nodes[0].chain.servedRange.earliest > 100)
        try simulation.restart(late)
        #expect(try validators.goOn(20, limit: .seconds(120)), "\(validators.heights)")
        #expect(late.events.contains { if case .stateFetched? = $0.ofChain { true } else { false } })
        #expect(try ChainStore(late.store).stateHead()?.block.hash == late.chain.status.head.hash)
    }

    @Test("the disks of all validators are full for a minute; then the next block takes seconds")
    func fullDisks() throws {
        let validators = try Validators(nodes: 4, validators: 4)
        validators.simulation.run(for: .seconds(8))
        for disk in validators.disks { disk.refusesWrites = true }
        validators.simulation.run(for: .seconds(60))
        for disk in validators.disks { disk.refusesWrites = false }
        #expect(try validators.goOn(2, limit: .seconds(10)), "\(validators.heights)")
    }

    @Test("half of the validators are away for minutes; when they are back, the next block takes seconds")
    func standstill() throws {
        let validators = try Validators(nodes: 4, validators: 4)
        let simulation = validators.simulation
        simulation.run(for: .seconds(8))
        for index in [2, 3] { simulation.crash(simulation.nodes[index]) }
        simulation.run(for: .seconds(300))
        for index in [2, 3] { try simulation.restart(simulation.nodes[index]) }
        #expect(try validators.goOn(2, limit: .seconds(20)), "\(validators.heights)")
    }

    @Test("half of the validators lose power, and nobody learns of it; once they are back, they are heard in seconds")
    func unnoticedRestart() throws {
        let validators = try Validators(nodes: 4, validators: 4)
        let simulation = validators.simulation
        simulation.run(for: .seconds(20))
        let victims = simulation.nodes[2...]
        for node in victims { simulation.setSide(1, of: node) }
        simulation.block(from: 0, to: 1)
        simulation.block(from: 1, to: 0)
        for node in victims { simulation.crash(node) }
        simulation.run(for: .seconds(1))
        simulation.heal()
        for node in victims { try simulation.restart(node) }
        #expect(try validators.goOn(2, limit: .seconds(12)), "\(validators.heights)")
    }

    /// By then discovery has forgotten the other half, and the peer book has given it up.
    @Test("the network is in two halves for minutes; once it is whole again, the next block takes seconds")
    func halves() throws {
        let validators = try Validators(nodes: 5, validators: 4)
        let simulation = validators.simulation
        simulation.run(for: .seconds(8))
        for index in [2, 3] { simulation.setSide(1, of: simulation.nodes[index]) }
        simulation.block(from: 0, to: 1)
        simulation.block(from: 1, to: 0)
        simulation.run(for: .seconds(600))
        simulation.heal()
        #expect(try validators.goOn(1, limit: .seconds(10)), "\(validators.heights)")
    }

    @Test(
        "two pairs of validators no longer hear each other, and don't know it; other nodes relay the votes of the next round"
    )
    func deadConnections() throws {
        let validators = try Validators(nodes: 5, validators: 4)
        let simulation = validators.simulation
        simulation.run(for: .seconds(8))
        for (index, side) in [1, 1, 2, 2, 0].enumerated() { simulation.setSide(side, of: simulation.nodes[index]) }
        simulation.block(from: 1, to: 2)
        simulation.block(from: 2, to: 1)
        #expect(try validators.goOn(1, limit: .seconds(10)), "\(validators.heights)")
    }

    @Test("two pairs of validators are only connected by a node that was away when they asked for another round")
    func lostVotes() throws {
        let validators = try Validators(nodes: 5, validators: 4)
        let simulation = validators.simulation
        simulation.run(for: .seconds(8))
        func separate(_ sides: [(Int, Int)]) {
            for (one, other) in sides {
                simulation.block(from: one, to: other)
                simulation.block(from: other, to: one)
            }
        }
        for (index, side) in [1, 1, 2, 2, 0].enumerated() { simulation.setSide(side, of: simulation.nodes[index]) }
        separate([(0, 1), (0, 2), (1, 2)])
        simulation.run(for: .seconds(90))
        simulation.heal()
        separate([(1, 2)])
        #expect(try validators.goOn(2, limit: .seconds(60)), "\(validators.heights)")
    }

    /// These seeds, out of thousands, stalled their networks for half a minute or longer.
    @Test(
        "one chain, and soon new blocks after partitions and power cuts",
        arguments: [6, 126, 551, 1485, 1689, 1792, 5663, 9933] as [UInt64])
    func agreement(seed: UInt64) throws {
        var scenario = try ScenarioFile.load(
            ScenarioFileTests.folder.appendingPathComponent("agreement.json5").path)
        scenario.consensus = QBFT.self
        let run = try ScenarioRun(scenario, seed: seed, crypto: .plain)
        try run.run()
        let failures = run.report(realSeconds: 1).verdicts.filter { !$0.holds }
        #expect(failures.isEmpty, "\(failures)")
    }
}
