import Starling
import Testing

@testable import hotstuff
@testable import rotation
@testable import stake

/// The examples whose validators vote.
@Suite("Examples/HotStuff, Rotation and Stake", .timeLimit(.minutes(2)))
struct FinalityTests {
    /// A block becomes final each second; without one of four validators some still do; with two halves none; after a power cut at
    /// all nodes they do again.
    private func survivesFaults<Plugin>(_ network: ValidatorNetwork<Plugin>) throws {
        network.run(20)
        let healthy = try network.finalHeight()
        #expect(healthy >= 12)
        #expect(network.nodes.indices.flatMap(network.failures) == [])

        network.simulation.crash(network.nodes[3])
        network.run(30)
        #expect(try network.finalHeight() >= healthy + 3)
        try network.simulation.restart(network.nodes[3])
        network.run(15)

        network.separate(0, 1)
        let before = network.head(0).number
        network.run(15)
        #expect(try network.finalHeight() <= before)
        for node in network.nodes { network.simulation.crash(node) }
        network.simulation.heal()
        for node in network.nodes { try network.simulation.restart(node) }
        network.run(45)
        #expect(try network.finalHeight() >= network.head(0).number - 4 && network.head(0).number >= before + 15)
    }

    @Test(arguments: [1, 2] as [UInt64])
    func hotStuff(seed: UInt64) throws { try survivesFaults(ValidatorNetwork<HotStuff>(4, seed: seed)) }

    @Test(arguments: [1, 2] as [UInt64])
    func stake(seed: UInt64) throws { try survivesFaults(ValidatorNetwork<Stake>(4, seed: seed)) }

    @Test func rotation() throws { try survivesFaults(ValidatorNetwork<Rotation>(4)) }

    @Test(
        "stake counts, not heads: one validator with three quarters of it makes most blocks, and makes them final alone"
    )
    func weights() throws {
        let network = try ValidatorNetwork<Stake>(4, weights: [9, 1, 1, 1])
        network.run(10)
        network.separate(0)
        network.run(30)
        let stores = network.nodes.map { ChainStore($0.store) }
        let (rich, poor) = (try stores[0].newest(.finalized), try stores[1].newest(.finalized))
        #expect(try #require(rich).number >= 20 && (poor?.number ?? 0) <= 10)
        #expect(network.head(1).number > 10 && network.head(1).number < network.head(0).number)
        network.simulation.heal()
        network.run(40)
        #expect(try network.finalHeight() > 50)
    }
}
