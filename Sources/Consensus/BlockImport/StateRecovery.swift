package import StarlingBlocks
import StarlingConsensusAPI
import StarlingExecution
package import StarlingKeyValue
import StarlingPrimitives
package import StarlingStorage

/// How a node gets a state after a reorg whose fork point is below the state history.
package enum StateRecovery: Sendable {
    /// The importer reports the state as lost, and its caller downloads another one.
    case download
    /// The importer executes the chain again from genesis. If it lacks the blocks for that, it refuses the reorg.
    indirect case reexecution(Genesis)
}

/// Implements `StateRecovery.reexecution`.
struct Reexecution {
    private let chain: ChainStore
    private let genesis: Genesis

    init(_ chain: ChainStore, genesis: Genesis) {
        self.chain = chain
        self.genesis = genesis
    }

    /// Returns nil if the importer doesn't recover states by execution.
    init?(_ importer: ChainImporter) {
        guard importer.executor != nil, case .reexecution(let genesis)? = importer.stateRecovery else { return nil }
        chain = importer.chain
        self.genesis = genesis
    }

    /// Refuses a reorg after which the state could never reach the head.
    ///
    /// - Parameter branch: the hashes of the stored blocks that would follow `ancestor`, ascending.
    /// - Throws: `stateNotKept` with the ancestor's hash.
    func checkReorg(at ancestor: BlockID, branch: [Hash32]) throws(ImportError.Reason) {
        do throws(StorageError) {
            if try !losesState(at: ancestor, branch: branch) { return }
        } catch {
            throw .storage(error)
        }
        throw .execution(.stateNotKept(ancestor.hash))
    }

    private func losesState(at ancestor: BlockID, branch: [Hash32]) throws(StorageError) -> Bool {
        // A state that is already lost must not prevent a reorg, which may lead back to its branch.
        guard let oldest = try chain.stateHead()?.rowsFrom, let oldestHash = try chain.canonicalHash(oldest),
            try chain.hasRecord(in: .states, number: oldest, hash: oldestHash)
        else { return false }
        let startsAtGenesis = ancestor.number < oldest
        if startsAtGenesis, try !hasAllBodies() { return true }
        // Missing bodies are downloaded later, except in the pruned range.
        let requiredBelow = startsAtGenesis ? UInt64.max : try chain.historyStart()
        for (number, hash) in zip((ancestor.number + 1)..., branch) where number < requiredBelow {
            if try chain.hasRecord(in: .bodies, number: number, hash: hash) { continue }
            if startsAtGenesis { return true }
            if try !chain.hasRecord(in: .states, number: number, hash: hash) { return true }
        }
        return false
    }

    private func hasAllBodies() throws(StorageError) -> Bool { try ChainHistory(chain).firstCompleteBlock() <= 1 }

    /// Replaces a lost state by the genesis state, in one batch.
    ///
    /// - Returns: the genesis block; nil if the chain can't be executed from there, in which case nothing changes.
    func resetStateToGenesis() throws(StorageError) -> BlockID? {
        guard try hasAllBodies(), let header = try chain.header(number: 0) else {
            return nil
        }
        let source = MemoryStore()
        guard (try? GenesisState.commit(genesis, into: ChainStore(source)))?.header.stateRoot == header.stateRoot else {
            throw .damaged(reason: "the genesis file doesn't produce the state root of the stored genesis block")
        }
        var batch = WriteBatch()
        batch.deleteState()
        for column in [Column.accounts, .slots, .trieNodes, .code] {
            try source.scan(column) { key, value in
                batch.put(column, key, value)
                return true
            }
        }
        let block = BlockID(number: 0, hash: header.hash)
        batch.finishState(after: block, root: header.stateRoot)
        try chain.store.write(batch, durable: true)
        return block
    }
}

extension StateRecovery {
    /// Gives up a state download. Execution continues from the old state if that is intact, and otherwise from genesis.
    ///
    /// - Returns: the block of the state; nil if blocks are missing, in which case nothing changes.
    package static func resetState(of chain: ChainStore, to genesis: Genesis) throws(StorageError) -> BlockID? {
        let incoming = try IncomingState(of: chain)
        let isIntact = try chain.stateProgress() == nil || incoming != nil
        guard isIntact, let block = try chain.stateHead()?.block, try chain.canonicalHash(block.number) == block.hash
        else { return try Reexecution(chain, genesis: genesis).resetStateToGenesis() }
        try incoming?.discard()
        return block
    }
}

extension ImportError {
    /// The cause and the remedy if only the operator can let the node follow this block; nil otherwise.
    package var lastingRefusal: String? {
        if case .header(.missingRules(let why)) = reason { return why }
        guard case .execution(.stateNotKept(let ancestor)) = reason, ancestor != hash else { return nil }
        return "a reorg that forks at block \(ancestor) is refused, because the blocks needed to compute its state "
            + "are pruned or missing; restore them with 'db import' and restart without --history, or restart with "
            + "--sync snap (on an archive node, add --state-history \(StateHead.rowsKept) --shrink-state-history)"
    }
}
