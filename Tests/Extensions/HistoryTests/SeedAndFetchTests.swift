import Foundation
import StarlingBencode
import StarlingBlocks
import StarlingDHT
import StarlingEngines
import StarlingKeyValue
import StarlingPrimitives
import StarlingStorage
import StarlingTestChains
import StarlingTorrent
import Synchronization
import Testing

@testable import StarlingHistory

@Suite("Seeding and fetching history", .timeLimit(.minutes(5)))
struct SeedAndFetchTests {
    let swarm = LocalSwarm()

    @Test func anEmptyDirectoryExecutesTheFiles() async throws {
        let (seed, node) = try (HistoryNode(swarm, blocks: 30), HistoryNode(swarm))
        let (name, manifest) = try await seed.seed(depth: 4)
        #expect(manifest.files.map(\.blocks) == [0..<8, 8..<16, 16..<24, 24..<27])
        try await node.fetch(name)
        #expect(try node.completeBlocks() == Array(1...26))
        #expect(try node.chain.stateHead()?.block.number == 26)
        #expect(node.names(in: .downloads).isEmpty)
    }

    @Test func fetchingPausesWhileTheDiskIsLow() async throws {
        let seed = try HistoryNode(swarm, blocks: 30)
        let node = try HistoryNode(swarm)
        let importer = HistoryImporter(node.chain, length: nil, mode: .offline(node.importer()))
        var fetcher = try await HistoryFetcher(seed.seed().name, into: importer, node.context)
        fetcher.isDiskLow = { (try? node.chain.head())?.number ?? 0 >= 7 }
        let error = await #expect(throws: HistoryError.self) { try await fetcher.fetch(importsState: false) }
        #expect(error.map { "\($0)" }?.contains("the disk is nearly full") == true)
        #expect(try node.completeBlocks() == Array(1...7))
        fetcher.isDiskLow = { false }
        _ = try await fetcher.fetch(importsState: false)
        #expect(try node.completeBlocks() == Array(1...30))
    }

    @Test func aFinalizedBlockOverridesTheDepth() async throws {
        let seed = try HistoryNode(swarm, blocks: 30)
        var batch = WriteBatch()
        batch.put(.finalized, try HistoryNode.blocks.get()[9].hash)
        try seed.chain.store.write(batch, durable: false)
        #expect(try await seed.seed().manifest.files.map(\.blocks) == [0..<8, 8..<11])
    }

    @Test func aLaterRunReusesFilesOfPrunedBlocksUnderTheSameName() async throws {
        let (seed, node) = try (HistoryNode(swarm, blocks: 18), HistoryNode(swarm))
        let first = try await seed.seed()
        try await node.fetch(first.name)
        try seed.grow(to: 30)
        _ = try seed.chain.dropHistory(below: 16, limit: 100)
        let second = try await seed.seed()
        #expect(second.name == first.name && !seed.hasReported("can't be exported"))
        #expect(second.manifest.files.prefix(2) == first.manifest.files.prefix(2))
        #expect(seed.names(in: .files) == ["checksums.txt", "index.html"] + second.manifest.files.map(\.name).sorted())
        let before = swarm.downloads.count
        try await node.fetch(first.name)
        #expect(try node.completeBlocks() == Array(1...30))
        // After the manifest, only the files with new blocks.
        #expect(Array(swarm.downloads.dropFirst(before + 1)) == second.manifest.files.suffix(2).map(\.infoHash))
    }

    @Test func aDamagedFileIsExportedAgainOrStaysListed() async throws {
        let seed = try HistoryNode(swarm, blocks: 18)
        let manifest = try await seed.seed().manifest
        for file in manifest.files { try seed.context.directory.write([1], as: file.name, in: .files) }
        _ = try seed.chain.dropHistory(below: 8, limit: 100)
        #expect(try await seed.seed().manifest == manifest)
        #expect(seed.hasReported("8 of the blocks 0 to 7 can't be exported"))
        let sizes = manifest.files.map { HistoryDirectory.size(of: seed.context.directory.path(.files, $0.name)) }
        #expect(sizes == [1, manifest.files[1].size, manifest.files[2].size])
        #expect(throws: HistoryError.self) { try seed.seeder(layout: HistoryManifest.Layout()) }
    }

    @Test func aRunningNodePublishesFullFiles() async throws {
        let seed = try HistoryNode(swarm, blocks: 12)
        let task = Task {
            var seeder = try seed.seeder(depth: 2)
            await seeder.follow()
        }
        try await seed.wait(for: "published 1 file with blocks 0 to 7")
        try seed.grow(to: 24)
        try await seed.wait(for: "published 2 files with blocks 0 to 15")
        task.cancel()
        try await task.value
    }

    @Test func gapsAreFilledWithinTheHistoryLength() async throws {
        let (seed, node) = try (HistoryNode(swarm, blocks: 30), HistoryNode(swarm, headers: 30))
        let (name, manifest) = try await seed.seed()
        try await node.fetch(name, length: 10)
        #expect(try node.completeBlocks() == Array(21...30))
        #expect(try node.chain.body(HistoryNode.blocks.get()[19].hash) == nil)
        #expect(Array(swarm.downloads.dropFirst()) == [manifest.files[3].infoHash, manifest.files[2].infoHash])
        try await node.fetch(name)
        #expect(try node.completeBlocks() == Array(1...30) && ChainHistory(node.chain).firstCompleteBlock() == 0)
    }

    @Test func prunedBlocksAreRestored() async throws {
        let (seed, node) = try (HistoryNode(swarm, blocks: 30), HistoryNode(swarm, blocks: 30))
        _ = try node.chain.dropHistory(below: 20, limit: 100)
        try await node.fetch(seed.seed().name)
        #expect(try node.completeBlocks() == Array(1...30) && ChainHistory(node.chain).firstCompleteBlock() == 0)
    }

    @Test func blocksThatANodeStoredAreIndexedWithoutAnotherDownload() async throws {
        let (seed, node) = try (HistoryNode(swarm, blocks: 30), HistoryNode(swarm, headers: 30))
        let name = try await seed.seed().name
        try await node.run(until: "stored blocks 0 to 7") {
            var fetcher = try HistoryFetcher(
                name, into: HistoryImporter(node.chain, length: nil, mode: .online {}), node.context)
            await fetcher.follow()
        }
        #expect(try ChainHistory(node.chain).gaps()?.ranges == [1..<31])
        seed.peer.leave()
        try await node.fetch(name)
        #expect(try node.completeBlocks() == Array(1...30))
    }

    @Test func validBlocksOfAnotherBranchAreRejected() async throws {
        let (liar, node) = try (HistoryNode(swarm), HistoryNode(swarm, headers: 30))
        let branch = try HistoryNode.makeBlocks(7, value: 2)
        liar.add(branch)
        let error = await #expect(throws: HistoryError.self) { try await node.fetch(liar.seed().name) }
        #expect(error?.description.contains("block 1 doesn't match the header that this node trusts") == true)
        #expect(try branch.allSatisfy { try !node.chain.hasRecord(in: .bodies, number: $0.number, hash: $0.hash) })
    }

    @Test(arguments: [Column.bodies, .receipts]) func wrongContentUnderTrustedHeadersIsRejected(_ column: Column)
        async throws
    {
        let (liar, node) = try (HistoryNode(swarm, blocks: 7), HistoryNode(swarm, headers: 7))
        let blocks = try HistoryNode.blocks.get()
        var batch = WriteBatch()
        if column == .bodies { batch.put(body: blocks[0].body, number: 5, hash: blocks[4].hash) }
        if column == .receipts { batch.put(receipts: [], number: 5, hash: blocks[4].hash) }
        try liar.chain.store.write(batch, durable: false)
        let error = await #expect(throws: HistoryError.self) { try await node.fetch(liar.seed().name) }
        #expect(error?.description.contains("block 5 is damaged") == true)
        #expect(try !node.chain.hasRecord(in: column, number: 5, hash: blocks[4].hash))
    }

    @Test func aForgedSealDoesNotExtendTheChain() async throws {
        let (liar, node) = try (HistoryNode(swarm, blocks: 3), HistoryNode(swarm))
        let real = try HistoryNode.blocks.get()[3]
        let forged = Block(header: CliqueHeader.sealed(real.header, with: Fixture.key(8)), body: real.body)
        var batch = WriteBatch()
        let receipts = try liar.chain.receipts(real.header.parentHash)
        batch.put(
            block: forged, receipts: receipts, totalDifficulty: try #require(try liar.chain.head()).totalDifficulty &+ 2
        )
        batch.putCanonical(forged)
        batch.putHead(forged.hash)
        try liar.chain.store.write(batch, durable: false)
        await #expect(throws: HistoryError.self) { try await node.fetch(liar.seed().name) }
        #expect(try node.chain.head()?.number == 3)
    }

    @Test func anotherChainsNameIsRefused() async throws {
        let (seed, node) = try (
            HistoryNode(swarm, blocks: 3), HistoryNode(swarm, genesis: Fixture.genesis(signers: [Fixture.address(8)]))
        )
        let error = await #expect(throws: HistoryError.self) { try await node.fetch(seed.seed().name) }
        #expect(error?.description.contains("--network or --genesis") == true)
    }

    @Test func aTorrentLargerThanItsEntryIsRefused() async throws {
        let (liar, node) = try (HistoryNode(swarm, blocks: 3), HistoryNode(swarm))
        var (name, manifest) = try await liar.seed()
        manifest.files[0].size -= 1
        try await liar.publish(manifest)
        let error = await #expect(throws: HistoryError.self) { try await node.fetch(name) }
        #expect(
            error?.description.contains("at most \(manifest.files[0].size) bytes") == true
                && node.names(in: .downloads).isEmpty)
    }

    @Test func aReplayedOlderValueIsIgnored() async throws {
        let (seed, node) = try (HistoryNode(swarm, blocks: 3), HistoryNode(swarm))
        let name = try await seed.seed().name
        let (old, witness) = (seed.peer.resolve(name.publicKey), try HistoryNode(swarm))
        try await witness.fetch(name)
        try seed.grow(to: 5)
        let manifest = try await seed.seed().manifest
        try await node.fetch(name)
        var follower = NameFollower(name, genesis: manifest.genesis, node.context)
        try await follower.restore()
        swarm.state.withLock { $0.values[name.publicKey] = old }
        try await follower.refresh()
        #expect(follower.manifest == manifest && witness.names(in: .manifests).count == 1)
    }

    @Test func aSnapshotReplacesExecution() async throws {
        let (seed, node) = try (HistoryNode(swarm, blocks: 20), HistoryNode(swarm))
        try await node.fetch(seed.seed(depth: 2, state: true).name, state: true)
        #expect(try node.completeBlocks() == Array(1...18) && node.chain.stateHead()?.block.number == 18)
        #expect(node.hasReported("imported the state of block 18"))
    }

    @Test func aFetchSaysWhatItWaitsFor() async throws {
        let (seed, node) = try (HistoryNode(swarm, blocks: 3), HistoryNode(swarm))
        let name = try seed.seeder().name
        try await node.run(until: "waiting for the name") { try await node.fetch(name) }
        let file = try await seed.seed().manifest.files[0]
        seed.peer.remove(file.infoHash)
        try await node.run(until: "no peer delivers \(file.name), and 0 of its 3 required shards") {
            try await node.fetch(name)
        }
    }
}
