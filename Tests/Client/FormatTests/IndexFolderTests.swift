import Foundation
import StarlingBlocks
import StarlingEthCrypto
import StarlingEthNode
import StarlingKeyValue
import StarlingNodeCore
import StarlingPrimitives
import StarlingRocksStore
import StarlingStorage
import StarlingTestIO
import Testing

@testable import StarlingNodeCommands

@Suite("The data directories of earlier releases")
struct IndexFolderTests {
    @Test(
        "give the same answers before, during and after indexing",
        arguments: ["1-clique", "2-clique", "2-qbft", "2-snap/complete", "2-history/publisher"])
    func answers(name: String) throws {
        let directory = TemporaryDirectory()
        let copy = URL(fileURLWithPath: directory.path("copy"))
        try FileManager.default.copyItem(at: OldFolder.all.appendingPathComponent(name), to: copy)
        let folder = ChainFolder(
            path: copy.path + "/chain", columns: NodeCore.columns + EthConfiguration.columns, say: { _ in })
        let store = try #require(try folder.open(isStopped: { false }))
        defer { store.close() }
        let chain = ChainStore(store)
        let hashes = try (0...#require(try chain.head()).number).compactMap { try chain.canonicalHash($0) }
        let logs = try hashes.map { try chain.receipts($0)?.flatMap(\.logs) ?? [] }
        #expect(name != "2-history/publisher" || logs.joined().count > 2)
        var accounts: [Hash32] = []
        try chain.state(after: hashes[hashes.count - 1]).forEachAccount { hash, _ in
            accounts.append(hash)
            return true
        }
        // These readers walk from the head to their block, and use no index.
        let states = try hashes.map { try accounts.map(#require(try StateReader(after: $0, in: store)).account) }
        var progress: IndexProgress
        repeat {
            for topic in Set(logs.joined().compactMap(\.topics.first)) {
                let expected = logs.joined().filter { $0.topics.first == topic }
                #expect(try Self.search(topic, through: UInt64(hashes.count - 1), in: chain) == expected)
            }
            #expect(try hashes.map { try accounts.map(chain.state(after: $0).account) } == states)
            progress = try ChainIndexer(chain).step(limit: 8)
        } while !progress.isIdle
        #expect(progress.missingBlocks == 0)
    }

    @Test("answer from their stored indexes, which aren't rebuilt") func storedIndexes() throws {
        let old = try OldFolder("2-indexes")
        let folder = ChainFolder(
            path: old.path + "/chain", columns: NodeCore.columns + EthConfiguration.columns, say: { _ in })
        let store = try #require(try folder.open(isStopped: { false }))
        defer { store.close() }
        let chain = ChainStore(store)
        let progress = try ChainIndexer(chain).step()
        #expect(progress.isIdle && progress.missingBlocks == 0)
        let logs = try #require(old.facts.logs)
        let storage = try #require(old.facts.storage)
        #expect(logs.count > 1)
        for (topic, positions) in logs {
            #expect(try Self.indexedLogs(topic, through: old.facts.number, in: chain) == positions)
        }
        #expect(try Self.storageHistory(old.facts, in: chain) == storage)

        // The answers change without the pages, so they came from the indexes.
        var batch = WriteBatch()
        batch.delete(.logIndex, from: [], to: nil)
        batch.delete(.stateIndex, from: [], to: nil)
        try store.write(batch, durable: false)
        for topic in logs.keys {
            #expect(try Self.indexedLogs(topic, through: old.facts.number, in: chain).isEmpty)
        }
        #expect(try Self.storageHistory(old.facts, in: chain) != storage)
    }

    /// Returns the block number and log index of each match. A search of bloom filters yields no log indices.
    private static func indexedLogs(_ topic: String, through last: UInt64, in chain: ChainStore) throws -> [[Int]] {
        let hash = try #require(Hash32(hex: topic))
        var found: [[Int]] = []
        var next: UInt64 = 0
        while next <= last {
            let step = try LogIndex(chain).search(next...last, for: LogQuery(addresses: [], topics: [[hash]]))
            for candidate in step.candidates {
                for index in candidate.logs ?? [] { found.append([Int(candidate.block.number), index]) }
            }
            next = step.next
        }
        return found
    }

    private static func storageHistory(_ facts: OldFolder.Facts, in chain: ChainStore) throws -> [UInt8] {
        let address = try #require(Address(hex: facts.contract))
        let slot = Keccak256.hash([UInt8](repeating: 0, count: 32))
        var values: [UInt8] = []
        for number in 0...facts.number {
            let hash = try #require(try chain.canonicalHash(number))
            let value = try chain.state(after: hash).slot(slot, of: Keccak256.hash(address.bytes))
            values.append(value?.last ?? 0)
        }
        return values
    }

    private static func search(_ topic: Hash32, through last: UInt64, in chain: ChainStore) throws -> [Log] {
        var found: [Log] = []
        var next: UInt64 = 0
        while next <= last {
            let step = try LogIndex(chain).search(next...last, for: LogQuery(addresses: [], topics: [[topic]]))
            for candidate in step.candidates {
                let listed = try candidate.logs.flatMap { try BlockItems(chain).logs(at: $0, of: candidate.block) }
                let all = try #require(try chain.receipts(candidate.block.hash)).flatMap(\.logs)
                found += listed?.map(\.log) ?? all.filter { $0.topics.first == topic }
            }
            next = step.next
        }
        return found
    }
}
