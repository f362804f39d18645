import StarlingBlocks
import StarlingEngines
import StarlingEthNode
import StarlingExecution
import StarlingKeyValue
import StarlingSansIO
import StarlingStorage
import StarlingSync
import Testing

/// The headers of a node's chain came first, as with `--sync snap`, or it kept nothing else until now.
@Suite("Rules: a chain that is ahead of its bodies")
struct BodyRuleTests {
    /// A node without an executor, whose blocks after the genesis block have no bodies.
    private func stage(_ forge: Forge) throws -> Stage {
        var genesis = forge.genesis
        genesis.config.clique = nil
        let chain = ChainStore(MemoryStore())
        try GenesisState.commit(genesis, into: chain)
        var rules = FollowRules(genesis.config)
        rules.acceptsAnyChain = true
        let importer = ChainImporter(chain: chain, config: genesis.config, rules: rules, executor: nil)
        #expect(importer.importBlocks(forge.blocks, now: Stage.start).failure == nil)
        var batch = WriteBatch()
        batch.delete(.bodies, from: [0, 0, 0, 0, 0, 0, 0, 1], to: nil)
        let first = forge.blocks[0].hash
        batch.put(receipts: try #require(try forge.store.receipts(first)), number: 1, hash: first)
        try chain.store.write(batch, durable: false)
        return try Stage(genesis, store: chain.store) { $0.chain.executor = nil }
    }

    @Test("it says how far they are, until all have come")
    func progress() throws {
        // All other blocks are empty, which their headers show.
        let forge = try Forge(Forge.genesis(), blocks: 20, transfers: 1)
        var stage = try stage(forge)
        #expect(stage.head == 20 && stage.node.ethNode.snapshot.bodies == DownloadProgress(current: 19, target: 20))
        stage.servers = [1: (forge.store, 100)]
        try stage.join(1, sharing: [Stage.eth69], head: forge.heads[19])
        #expect(stage.node.ethNode.snapshot.bodies == nil)
    }
}
