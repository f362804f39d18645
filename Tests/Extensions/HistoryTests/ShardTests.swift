import StarlingBencode
import StarlingDHT
import StarlingEthCrypto
import StarlingPrimitives
import StarlingTestChains
import Synchronization
import Testing

@testable import StarlingHistory

@Suite("History in shards", .timeLimit(.minutes(5)))
struct ShardTests {
    let swarm = LocalSwarm()

    /// The first node keys that choose different shards.
    func distinctKeys(_ count: Int) throws -> [Int] {
        let share = try #require(HistoryShare("1/3"))
        var seen: Set<[Int]> = []
        let keys = (0..<40).filter {
            seen.insert(share.indices(of: Fixture.key($0).publicKey.nodeID, in: HistoryNode.layout)).inserted
        }
        return Array(keys.prefix(count))
    }

    @Test func holdersOutliveThePublisherAndTheirOwnRestart() async throws {
        let (seed, keys) = try (HistoryNode(swarm, blocks: 20), distinctKeys(6))
        let name = try await seed.seed().name
        let holders = try keys.map { _ in try HistoryNode(swarm) }
        for (holder, key) in zip(holders, keys).prefix(5) {
            try await holder.hold(name, key: key, until: "for all 3 files")
        }
        #expect(holders[0].names(in: .shards).count == 3 && holders[0].names(in: .downloads).isEmpty)

        for node in [seed] + holders { node.peer.leave() }
        swarm.state.withLock { $0.values = [:] }
        for (holder, key) in zip(holders, keys).prefix(3) {
            try await holder.hold(name, key: key, until: "for all 3 files")
        }
        // A new holder computes its own shards from the others', and then replaces one of them.
        try await holders[5].hold(name, key: keys[5], until: "for all 3 files")
        holders[0].peer.leave()
        let node = try HistoryNode(swarm, headers: 20)
        try await node.fetch(name)
        #expect(try node.completeBlocks() == Array(1...20) && node.hasReported("stored blocks 0 to 7 from shards"))
    }

    @Test func aHolderFollowsTheNameAndRepairsItsShards() async throws {
        let (seed, holder) = try (HistoryNode(swarm, blocks: 10), HistoryNode(swarm))
        let first = try await seed.seed()
        try await holder.hold(first.name, key: 0, until: "for all 2 files")
        let index = try #require(HistoryShare("1/3")).indices(
            of: Fixture.key(0).publicKey.nodeID, in: HistoryNode.layout)[0]
        let file = first.manifest.files[0]
        let shard = "\(file.shards[index].hex)/\(file.shardName(index))"
        let intact = HistoryDirectory.smallFile(holder.context.directory.path(.shards, shard))
        try holder.context.directory.write([1], as: shard, in: .shards)
        try seed.grow(to: 20)
        let second = try await seed.seed().manifest
        try await holder.hold(first.name, key: 0, until: "for all 3 files")
        #expect(holder.names(in: .shards) == second.files.map { $0.shards[index].hex }.sorted())
        #expect(intact != nil && HistoryDirectory.smallFile(holder.context.directory.path(.shards, shard)) == intact)
    }

    @Test func aShardThatDiffersFromTheManifestIsNotKept() async throws {
        let (liar, holder) = try (HistoryNode(swarm, blocks: 3), HistoryNode(swarm))
        var (name, manifest) = try await liar.seed()
        manifest.files[0].shards.reverse()
        try await liar.publish(manifest)
        try await holder.hold(name, key: 0, until: "doesn't match the manifest")
        #expect(holder.names(in: .shards).isEmpty)
    }

    @Test func sharesRoundUpAndSpreadOverAllShards() throws {
        for text in ["", "1", "0/8", "9/8", "1/0", "1/8/2", "-1/8", "1/256"] {
            #expect(HistoryShare(text) == nil, "\(text)")
        }
        let nodes = (0..<1_000).map { NodeID(Keccak256.hash("\($0)".utf8).bytes) }.compactMap(\.self)
        let counts = ["1/100", "1/8", "1/3", "1/1"].map { HistoryShare($0)?.indices(of: nodes[0], in: .init()).count }
        #expect(counts == [1, 1, 3, 8])
        let share = try #require(HistoryShare("1/8"))
        #expect(Set(nodes.flatMap { share.indices(of: $0, in: .init()) }) == Set(0..<64))
    }

    @Test func shardsStartOnlyWhileOtherSourcesStall() {
        var plan = SourcePlan(HistoryNode.layout, held: [0], recent: [], timing: HistoryTiming())
        plan.progressed(.whole, to: 10, now: .seconds(2))
        #expect(plan.takeActions(now: .seconds(4)).isEmpty)
        #expect(plan.takeActions(now: .seconds(5)) == (1..<12).map { .locate(shard: $0) })
        for index in 1..<12 { plan.located(shard: index, hasProviders: index % 2 == 1, now: .seconds(5)) }
        #expect(plan.takeActions(now: .seconds(5)) == [.download(shard: 1), .download(shard: 3)])
        plan.progressed(.shard(3), to: 4, now: .seconds(7))
        #expect(plan.takeActions(now: .seconds(8)) == [.download(shard: 5)])
        plan.completed(shard: 3)
        #expect(!plan.hasEnoughShards)
        plan.completed(shard: 1)
        #expect(plan.hasEnoughShards && plan.takeActions(now: .seconds(60)).isEmpty)

        var next = SourcePlan(HistoryNode.layout, held: [0], recent: plan.complete, timing: HistoryTiming())
        #expect(next.takeActions(now: .zero) == [.download(shard: 1), .download(shard: 3)])
    }
}
