import Chain
import EthNode
import Foundation
import KeyValue
import NodeCore
import Primitives
import RocksStore
import Storage
import Testing

@testable import Commands

@Suite("The data directories of earlier releases")
struct IndexFolderTests {
    @Test(
        "give the same answers before, during and after indexing",
        arguments: ["1-clique", "2-clique", "2-qbft", "2-snap/complete", "2-history/publisher"])
    func answers(name: String) throws {
        let copy = FileManager.default.temporaryDirectory.appendingPathComponent("starling-\(UUID().uuidString)")
        try FileManager.default.copyItem(at: OldFolder.all.appendingPathComponent(name), to: copy)
        defer { try? FileManager.default.removeItem(at: copy) }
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
