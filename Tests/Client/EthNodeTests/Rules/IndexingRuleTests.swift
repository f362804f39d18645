import StarlingBlocks
import StarlingEthNode
import StarlingKeyValue
import StarlingPrimitives
import StarlingStorage
import Testing

@Suite("Rules: the indexes are built in the background")
struct IndexingRuleTests {
    private static let job = "index logs and state history"

    @Test("for a chain that the node downloads") func downloaded() throws {
        let forge = try Forge(Forge.genesis(), blocks: 70, transfers: 1)
        let store = MemoryStore()
        var stage = try Stage(forge.genesis, store: store)
        #expect(!stage.jobs.contains(Self.job))
        stage.servers = [1: (forge.store, 100)]
        try stage.join(1, sharing: [Stage.eth69], head: forge.heads[69])
        #expect(stage.head == 70)
        #expect(try ChainIndexer(ChainStore(store)).step().isIdle && store.count(.stateIndex) > 0)
    }

    @Test("for an existing database, with progress") func existing() throws {
        let forge = try Forge(Forge.genesis(), blocks: 1, transfers: 1)
        var header = forge.blocks[0].header
        var batch = WriteBatch()
        for _ in 0..<5_200 {
            header.parentHash = header.hash
            header.number += 1
            let block = Block(header: header, body: BlockBody())
            batch.put(block: block, receipts: [], totalDifficulty: 1)
            batch.putCanonical(block)
            batch.putHead(block.hash)
        }
        try forge.store.store.write(batch, durable: false)
        let stage = try Stage(forge.genesis, store: forge.store.store) { $0.chain.executor = nil }
        var reports: [Int] = []
        for case .indexing(let left)? in stage.events.map({ ChainEvent($0) }) { reports.append(left) }
        #expect(reports == [5_201 - 4_096, 0])
    }
}
