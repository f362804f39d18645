import StarlingBlocks
import StarlingDevP2P
import StarlingNodeCore
import StarlingPrimitives
import StarlingSansIO
import StarlingTestKernel
import Testing

@testable import StarlingEthNode

@Suite("A node that runs through a fork needs no restart")
struct LiveForkTests {
    private func stage(amsterdam time: UInt64?, genesisTime: UInt64 = 0) throws -> Stage {
        var genesis = Genesis.devnet(timestamp: genesisTime)
        genesis.config.clique = nil
        genesis.config.terminalTotalDifficulty = .zero
        genesis.extraData = []
        genesis.difficulty = .zero
        genesis.config.amsterdamTime = time
        return try Stage(genesis)
    }

    private func snapVersions(_ stage: Stage) -> [UInt64] {
        let hello = stage.node.localHello
        return hello.capabilities.map(\.name).filter { $0.name == "snap" && $0 != hello.withheld }.map(\.version)
            .sorted()
    }

    @Test func snap2IsOfferedFromAmsterdamOn() throws {
        var stage = try stage(amsterdam: Stage.start.unixSeconds + 20)
        #expect(snapVersions(stage) == [1])
        stage.run(for: .seconds(19))
        #expect(snapVersions(stage) == [1])
        stage.run(for: .seconds(20))
        #expect(snapVersions(stage) == [1, 2])
    }

    @Test func theHeadCountsIfItIsAheadOfTheClock() throws {
        let time = Stage.start.unixSeconds + 1_000
        #expect(snapVersions(try stage(amsterdam: time, genesisTime: time)) == [1, 2])
        #expect(snapVersions(try stage(amsterdam: nil, genesisTime: time)) == [1])
    }

    @Test func headAnnouncementsFollowTheBlockPeriod() throws {
        var genesis = try Forge.genesis()
        genesis.config.sections["clique@3"] = ["blockperiodseconds": 30]
        var stage = try Stage(genesis, signer: try Forge.signer())
        stage.run(for: .seconds(20))
        #expect(stage.head == 2 && !stage.node.ethNode.relay.isStale(now: stage.now))
        #expect(stage.node.ethNode.relay.isStale(now: stage.now + .seconds(60)))
    }
}
