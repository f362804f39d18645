import Foundation
import StarlingBencode
import StarlingDevP2P
import StarlingEthCrypto
import StarlingPrimitives
import StarlingSansIO
import StarlingStorage
import StarlingTestChains
import Testing

@testable import StarlingHistory

@Suite("Repair and redundancy of a running history", .timeLimit(.minutes(5)))
struct RepairTests {
    let swarm = LocalSwarm()

    /// Deletes every second file and changes a byte of the others. Then waits until all are as before.
    func damageAndAwaitRepair(_ areas: [HistoryDirectory.Area], of node: HistoryNode) async throws {
        let manager = FileManager.default
        let paths = try areas.map { node.context.directory.path($0) }.flatMap { root in
            try manager.subpathsOfDirectory(atPath: root).sorted().map { "\(root)/\($0)" }
        }
        let files = paths.compactMap { path in manager.contents(atPath: path).map { (path, $0) } }
        try #require(files.count >= 5)
        for (index, (path, intact)) in files.enumerated() {
            var damaged = intact
            damaged[damaged.count / 2] ^= 1
            if index % 2 == 0 {
                unlink(path)
            } else {
                try damaged.write(to: URL(fileURLWithPath: path), options: .atomic)
            }
        }
        try await eventually { files.allSatisfy { manager.contents(atPath: $0) == $1 } }
    }

    @Test func aRunningHolderRepairsItsFiles() async throws {
        let (seed, holder) = try (HistoryNode(swarm, blocks: 20), HistoryNode(swarm))
        let name = try await seed.seed().name
        let task = Task { try await holder.keepHolding(name, key: 0) }
        defer { task.cancel() }
        try await holder.wait(for: "for all 3 files")
        try await damageAndAwaitRepair([.shards, .manifests, .names], of: holder)
        #expect(holder.hasReported("is damaged") && holder.hasReported("is missing"))
    }

    @Test func aRunningPublisherRepairsFromItsDatabaseOrFromHolders() async throws {
        let (seed, holder) = try (HistoryNode(swarm, blocks: 20), HistoryNode(swarm))
        let (name, manifest) = try await seed.seed(state: true)
        try await holder.hold(name, key: 0, share: "1/1", until: "for all 4 files")
        _ = try seed.chain.dropHistory(below: 16, limit: 100)
        let task = Task { try await seed.keepSeeding() }
        defer { task.cancel() }
        try await eventually { !seed.health.namedMetrics.isEmpty }
        try await damageAndAwaitRepair([.files, .manifests], of: seed)
        try await seed.wait(for: "restored \(manifest.files[0].name) from the holders")
    }

    @Test func downloadersShareFilesForAWhile() async throws {
        let (seed, first, second) = try (HistoryNode(swarm, blocks: 20), HistoryNode(swarm), HistoryNode(swarm))
        let (name, manifest) = try await seed.seed()
        var context = first.context
        context.timing.sharing = .seconds(3_600)
        var retriever = FileRetriever(context)
        for file in manifest.files {
            _ = try await retriever.retrieve(file, manifest.layout, held: [:]) { _, _ in }
            try await retriever.tidy()
            seed.peer.remove(file.infoHash)
        }
        try await second.hold(name, key: 0, until: "for all 3 files")
        // The second node's sharing time is zero.
        #expect(first.names(in: .downloads).count == 3 && second.names(in: .downloads).isEmpty)
        #expect(manifest.files.allSatisfy { second.peer.peerCount(of: $0.infoHash) == nil })
    }

    @Test func theCensusCountsOnlyCurrentHeartbeats() async throws {
        let node = try HistoryNode(swarm)
        func census(_ key: Int?) -> HolderCensus {
            HolderCensus(
                name: HistoryName(.zero), node: key.map { Fixture.key($0).publicKey.nodeID }, context: node.context)
        }
        for key in 0..<5 {
            for period in 0...key { await census(key).announce([key * 2], HistoryNode.layout, period: period) }
        }
        for (period, spare) in [2, 1, 0, -1].enumerated() {
            #expect(await census(nil).count(HistoryNode.layout, period: period).spareHolders == spare)
        }
        for key in 0..<2 { await census(key).announce([key, 5, 11], HistoryNode.layout, period: 9) }
        #expect(
            await census(nil).count(HistoryNode.layout, period: 9)
                == Redundancy([[0, 5, 11], [1, 5, 11]], requiredShards: 3))
    }

    @Test func spareHoldersNeverExceedTheWorstCase() {
        var random = NodeRandom(seed: 1)
        for round in 0..<200 {
            let sizes = round % 2 == 0 ? [1, 1, 1, 4] : [1, 2, 2, 3]
            let shares = (0..<round % 9).map { Set((0..<7).shuffled(using: &random).prefix(sizes[$0 % 4])) }
            let fatalLosses = (0..<1 << shares.count).filter { lost in
                Set(shares.indices.filter { lost >> $0 & 1 == 0 }.flatMap { shares[$0] }).count < 4
            }
            let exact = (fatalLosses.map(\.nonzeroBitCount).min() ?? 0) - 1
            let spare = Redundancy(shares, requiredShards: 4).spareHolders
            #expect(round % 2 == 0 ? spare == exact : spare <= exact && (spare < 0) == (exact < 0), "\(shares)")
        }
    }
}
