import Foundation
import StarlingBencode
import StarlingDHT
import StarlingPrimitives
import StarlingStorage
import Synchronization
import Testing

@testable import StarlingHistory

@Suite("Published history isn't deleted by accident", .timeLimit(.minutes(5)))
struct DataSafetyTests {
    let swarm = LocalSwarm()

    /// A node that has pruned the blocks below 16, with a publisher's key.
    func heir(of publisher: HistoryNode) throws -> HistoryNode {
        let heir = try HistoryNode(swarm, blocks: 30)
        _ = try heir.chain.dropHistory(below: 16, limit: 100)
        try FileManager.default.createDirectory(atPath: heir.path + "/history", withIntermediateDirectories: true)
        try FileManager.default.copyItem(atPath: publisher.path + "/history/key", toPath: heir.path + "/history/key")
        return heir
    }

    @Test func aRestoredKeyKeepsTheNamesFilesAndLayout() async throws {
        let seed = try HistoryNode(swarm, blocks: 20)
        let old = try await seed.seed(state: true).manifest
        let heir = try heir(of: seed)
        var seeder = try heir.seeder(layout: HistoryManifest.Layout())
        let new = try await seeder.update(includesRest: true)
        #expect(new.files.map(\.blocks) == [0..<8, 8..<16, 16..<24, 24..<31])
        #expect(new.files.prefix(2) == old.files.prefix(2) && new.snapshot == old.snapshot)
        #expect(heir.hasReported("already lists"))
    }

    @Test func aValueSignedWithoutSeeingTheNameLosesAndIsCorrected() async throws {
        let seed = try HistoryNode(swarm, blocks: 20)
        let name = try await seed.seed().name
        let original = try #require(seed.peer.resolve(name.publicKey))
        swarm.state.withLock { $0.values = [:] }
        let heir = try heir(of: seed)
        try await heir.seed()
        seed.peer.publish(original)
        try #require(seed.peer.resolve(name.publicKey) == original)
        try await heir.run(until: "published 4 files with blocks 0 to 30") { try await heir.keepSeeding() }
        #expect(try #require(seed.peer.resolve(name.publicKey)).sequence > original.sequence)
    }

    @Test func aPrunedNodeDoesNotReplaceAManifestThatItCannotRead() async throws {
        let seed = try HistoryNode(swarm, blocks: 20)
        let name = try await seed.seed().name
        let original = seed.peer.resolve(name.publicKey)
        seed.peer.leave()
        let heir = try heir(of: seed)
        var context = heir.context
        context.timing.patience = .zero
        var seeder = try HistorySeeder(
            HistoryExporter(heir.chain, network: "test", layout: HistoryNode.layout, depth: 0), context)
        await #expect(throws: HistoryError.self) { try await seeder.update(includesRest: true) }
        #expect(heir.peer.resolve(name.publicKey) == original)
    }

    @Test func aHolderKeepsDroppedFilesUntilTheyAreListedAgain() async throws {
        let (seed, holder, node) = try (HistoryNode(swarm, blocks: 20), HistoryNode(swarm), HistoryNode(swarm))
        var (name, manifest) = try await seed.seed(state: true)
        let complete = try SignedManifest.infoHash(in: #require(seed.peer.resolve(name.publicKey)))
        try await holder.hold(name, key: 0, share: "1/1", until: "for all 4 files")
        let shards = holder.names(in: .shards)
        manifest.files.removeFirst(2)
        manifest.snapshot = nil
        try await seed.publish(manifest)
        try await holder.hold(name, key: 0, share: "1/1", until: "for all 1 files")
        try #require(holder.names(in: .shards) == shards)
        for stopped in [seed, holder] { stopped.peer.leave() }
        try await holder.hold(name, key: 0, share: "1/1", until: "--merge \(complete.hex)")
        let heir = try heir(of: seed)
        var seeder = try heir.seeder()
        try await seeder.merge(complete)
        try await seeder.update(includesRest: true)
        try await node.fetch(name)
        #expect(try node.completeBlocks() == Array(1...30))
        try await holder.hold(name, key: 0, share: "1/1", until: "for all 5 files")
        #expect(holder.names(in: .pins).count == 1 && heir.hasReported("published 4 files"))
    }

    @Test func aHolderKeepsTheShardsOfAnotherNameAndOfTheCanonicalBranch() async throws {
        let (seed, holder) = try (HistoryNode(swarm, blocks: 5), HistoryNode(swarm, headers: 20))
        let name = try await seed.seed().name
        try await holder.hold(name, key: 0, until: "for all 1 files")
        let shards = Set(holder.names(in: .shards))
        let other = try HistoryNode(swarm, blocks: 20)
        try await holder.hold(other.seed().name, key: 0, until: "for all 3 files")
        #expect(shards.isSubset(of: holder.names(in: .shards)))
        let fork = try HistoryNode(swarm)
        fork.add(try HistoryNode.makeBlocks(9, value: 2))
        try await seed.publish(fork.seed().manifest)
        try await holder.hold(name, key: 0, until: "for all 2 files")
        #expect(shards.isSubset(of: holder.names(in: .shards)))
    }

    @Test func aSmallerShareOrAnotherNodeKeyDeletesNoShard() async throws {
        let (seed, holder) = try (HistoryNode(swarm, blocks: 5), HistoryNode(swarm))
        let name = try await seed.seed().name
        try await holder.hold(name, key: 0, share: "1/1", until: "for all 1 files")
        let shards = Set(holder.names(in: .shards))
        try await holder.hold(name, key: 1, until: "for all 1 files")
        #expect(shards.isSubset(of: holder.names(in: .shards)) && holder.hasReported("outside its share"))
    }

    @Test func aLaterRunKeepsTheSnapshotNewerFilesAndUnknownFiles() async throws {
        let seed = try HistoryNode(swarm, blocks: 20)
        let manifest = try await seed.seed(state: true).manifest
        try seed.context.directory.write([1], as: "notes.txt", in: .files)
        let names = seed.names(in: .files)
        var seeder = try seed.seeder(depth: 10)
        #expect(try await seeder.update(includesRest: false) == manifest)
        #expect(seed.names(in: .files) == names)
        try seed.grow(to: 22)
        let newer = try await seed.seed(state: true).manifest.snapshot
        #expect(seed.names(in: .files).filter { $0.hasSuffix(".snapshot") } == [newer?.name])
    }

    @Test(arguments: [false, true]) func aNewDatabaseDeletesNoFile(isOnAnotherBranch: Bool) async throws {
        let (seed, reset) = try (HistoryNode(swarm, blocks: 20), HistoryNode(swarm))
        let old = try await seed.seed().manifest
        reset.add(try HistoryNode.makeBlocks(9, value: isOnAnotherBranch ? 2 : 1))
        try FileManager.default.copyItem(atPath: seed.path, toPath: reset.path)
        let new = try await reset.seed().manifest
        #expect(new.files.last?.blocks == (isOnAnotherBranch ? 8..<10 : 16..<21))
        #expect(Set(old.files.map(\.name)).isSubset(of: reset.names(in: isOnAnotherBranch ? .orphaned : .files)))
    }

    @Test(arguments: [0, 12, 16] as [UInt64]) func anotherLayoutNeedsAllPublishedBlocks(prunedBelow: UInt64)
        async throws
    {
        let seed = try HistoryNode(swarm, blocks: 18)
        let old = try await seed.seed().manifest
        _ = try seed.chain.dropHistory(below: prunedBelow, limit: 100)
        try FileManager.default.removeItem(atPath: seed.context.directory.path(.names))
        var layout = HistoryNode.layout
        layout.fileBlocks = 4
        var exporter = HistoryExporter(seed.chain, network: "test", layout: layout, depth: 0)
        exporter.layoutOptions = { [layout] _ in layout }
        var seeder = try HistorySeeder(exporter, seed.context)
        let new = try? await seeder.update(includesRest: true)
        #expect(new?.files.count == (prunedBelow == 0 ? 5 : nil))
        for file in (new ?? old).files {
            #expect(try seed.context.directory.infoHash(of: file.name, in: .files) == file.infoHash)
        }
    }
}
