import StarlingBlocks
package import StarlingEngines
import StarlingExecution
import StarlingKeyValue
import StarlingSansIO
package import StarlingStorage

/// The store of a node that executes nothing: its state follows its chain by the access lists of the blocks.
package struct ListedStore {
    package let chain = ChainStore(MemoryStore())
    package let importer: ChainImporter
    private let now = Instant(unixSeconds: 2_000_000_000)

    /// A store with the genesis block.
    package init() throws {
        try GenesisState.commit(ListedBranch.genesis, into: chain)
        var rules = FollowRules(ListedBranch.genesis.config)
        rules.acceptsAnyChain = true
        importer = ChainImporter(chain: chain, config: ListedBranch.genesis.config, rules: rules, executor: nil)
    }

    /// Adds blocks. The chain moves to them if their branch is longer.
    package func add(_ blocks: [ListedBranch.Listed], withLists: Bool = true) throws {
        if let failure = importer.importBlocks(blocks.map(\.block), now: now).failure { throw failure.error }
        if withLists { try store(blocks) }
    }

    /// Stores the access lists of blocks.
    package func store(_ blocks: [ListedBranch.Listed]) throws {
        var batch = WriteBatch()
        for item in blocks { batch.put(accessList: item.list, number: item.block.number, hash: item.block.hash) }
        try chain.store.write(batch, durable: false)
    }

    /// Moves the state along the chain as far as possible.
    package func advance() -> StateAdvance {
        while true {
            let advance = importer.advanceState(now: now)
            if advance.end != .limit { return advance }
        }
    }
}
