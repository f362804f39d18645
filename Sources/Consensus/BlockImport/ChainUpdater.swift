package import StarlingBlocks
package import StarlingConsensusAPI
package import StarlingExecution
import StarlingKeyValue
import StarlingPrimitives
package import StarlingSansIO
package import StarlingStorage

/// Performs one operation on a chain: a request of the consensus engine, or an import of blocks from peers.
///
/// The node runs it in a job, and the consensus fuzzer runs it inline. Both pass the result to `ChainTip.apply`.
package struct ChainUpdater: Sendable {
    package var importer: ChainImporter
    package let tip: ChainTip
    /// The Unix time.
    package let now: Instant
    /// Transactions from the pool: the candidates for a new block, or those of the imported block, whose senders then
    /// need no recovery.
    package var transactions: [RecoveredTransaction] = []
    /// The gas limit that new blocks approach; nil for the default.
    package var targetGasLimit: UInt64?
    /// Whether new blocks may include blob transactions.
    package var includesBlobs: Bool = false
    /// The time limit for building a block; nil for half of the block period, and at least a second.
    package var buildTime: Duration?

    package init(importer: ChainImporter, tip: ChainTip, now: Instant) {
        (self.importer, self.tip, self.now) = (importer, tip, now)
    }

    /// The cached results that an import can reuse.
    package var known: ImportKnowledge {
        var known: ImportKnowledge = ImportKnowledge()
        known.executions = tip.executions
        known.pendingDiff = tip.pendingDiff
        known.state = tip.keptState
        known.senders = Dictionary(transactions.map { ($0.transaction.hash, $0.sender) }) { first, _ in first }
        return known
    }

    private var store: ChainStore { importer.chain }

    /// Imports blocks until one fails.
    package func importBlocks(_ blocks: [Block], known: ImportKnowledge, durable: Bool = false) -> ChainUpdate {
        ChainUpdate(importer.importBlocks(blocks, known: known, durable: durable, now: now), in: store)
    }

    /// Performs a request. The result has a response unless the request is `reportFailure`.
    package func perform(_ request: ChainRequest) -> ChainUpdate {
        var update: ChainUpdate = ChainUpdate()
        switch request {
        case .build(let draft):
            do throws(BuildError) {
                let built: BuiltBlock = try build(draft, timedOut: &update.timedOut)
                (update.response, update.execution) = (.built(built, draft), built.execution)
            } catch {
                update.response = .notBuilt(error, draft)
            }
        case .judge(let block):
            do throws(ImportError.Reason) {
                update.execution = try judge(block)
                update.response = .judged(block, nil)
            } catch {
                update.response = .judged(block, ImportError(number: block.number, hash: block.hash, reason: error))
            }
        case .commit(let block):
            update = importBlocks([block], known: known, durable: true)
            update.response = .committed(block, update.outcome.failure?.error)
        case .insert(let handed): update = insert(handed)
        case .setHead(let hash):
            update = ChainUpdate(importer.setHead(hash, pendingDiff: tip.pendingDiff, now: now), in: store)
            update.response = .headSet(hash, update.outcome.failure?.error)
        case .chooseHead: update = chooseHead()
        case .declare(let finality, let hash):
            do throws(ImportError.Reason) {
                try importer.declare(finality, hash)
                update.finality = try? Finalities(reading: store)
                update.response = .declared(finality, hash, nil)
            } catch {
                update.response = .declared(finality, hash, ImportError(error, for: hash, in: store))
                if finality == .finalized, let header = try? store.header(hash) {
                    update.outcome.conflict = try? FinalityConflict(header, in: store)
                }
            }
        case .reportFailure: break
        }
        return update
    }

    /// Lets the rules choose among the head and the stored blocks with votes. A failure names the former head.
    private func chooseHead() -> ChainUpdate {
        var known = ImportKnowledge()
        known.pendingDiff = tip.pendingDiff
        var run = ImportRun(importer: importer, known: known, now: now)
        do throws(ImportError.Reason) {
            try run.chooseHead()
        } catch {
            run.outcome.failure = ImportFailure(index: 0, error: ImportError(error, for: tip.head.hash, in: store))
        }
        var update = ChainUpdate(run.finish(), in: store)
        update.response = .headChosen(update.outcome.failure?.error)
        return update
    }

    private func insert(_ handed: HandedBlock) -> ChainUpdate {
        let block: Block = handed.block
        var known = known
        known.accessLists[block.hash] = handed.accessList
        var update: ChainUpdate = ChainUpdate(importer.insert(block, known: known, now: now), in: store)
        let error: ImportError? = update.outcome.failure?.error
        if error == nil, let accessList = handed.accessList {
            var batch: WriteBatch = WriteBatch()
            batch.put(accessList: accessList, number: block.number, hash: block.hash)
            // If this fails, the list is downloaded.
            try? store.store.write(batch, durable: false)
        }
        let isVerified: Bool =
            importer.executor != nil && error == nil && (try? store.hasReachedState(after: block.hash)) ?? false
        update.response = .inserted(block, isVerified: isVerified, error)
        return update
    }

    /// Validates a proposal. If gas doesn't bound its execution, a time limit does: otherwise one proposal with an
    /// infinite loop would occupy every validator for ever.
    private func judge(_ block: Block) throws(ImportError.Reason) -> BlockExecution {
        guard let executor = importer.executor, executor.limitsProposalTime,
            block.header.gasLimit > RecoveredTransaction.maxBoundingGas
        else {
            return try importer.judge(block, known: known)
        }
        let timed = executor.forNewBlock(within: max(.seconds(20), timeLimit(after: tip.head) * 10))
        do {
            return try ChainImporter(chain: store, config: importer.config, rules: importer.rules, executor: timed)
                .judge(block, known: known)
        } catch {
            if case .execution(let cause) = error, cause.isTimeLimit { throw .tooSlowToVote }
            throw error
        }
    }

    /// The time limit for building a block on `parent`.
    package func timeLimit(after parent: ChainHead) -> Duration {
        let period =
            importer.config.period(after: parent.number, time: parent.timestamp, initial: importer.rules.period) ?? 0
        return buildTime ?? max(.seconds(1), .seconds(UInt32(clamping: period)) / 2)
    }

    private func build(_ draft: BlockDraft, timedOut: inout RecoveredTransaction?) throws(BuildError) -> BuiltBlock {
        guard let executor = importer.executor else { throw .execution(.notExecuting) }
        var builder: BlockBuilder = BlockBuilder(
            chain: store, config: importer.config, executor: executor, chosenGasLimit: targetGasLimit)
        builder.takesBlobs = includesBlobs
        let parent: ChainHead?
        do throws(StorageError) {
            parent = draft.parent == tip.head.hash ? tip.head : try store.head(draft.parent)
        } catch {
            throw .execution(.storage(error))
        }
        guard let parent else { throw .unknownParent }
        var budget = BuildBudget(executor, time: timeLimit(after: parent), fillTime: draft.maxExecutionTime)
        defer { timedOut = budget.timedOut }
        return try builder.build(on: parent, transactions: transactions, draft: draft, budget: &budget)
    }
}

/// The result of one operation on a chain.
package struct ChainUpdate: Sendable {
    package var outcome: ImportOutcome = ImportOutcome()
    /// The response, if the operation was a request of the consensus engine.
    package var response: ChainResponse?
    /// The transaction that was abandoned because it exceeded the time limit for building a block.
    package fileprivate(set) var timedOut: RecoveredTransaction?
    /// The result of executing a block that was built or judged.
    @Indirect fileprivate(set) var execution: BlockExecution?
    /// The checkpoints after the operation; nil if they can't have changed, or couldn't be read.
    fileprivate(set) var finality: Finalities?

    /// Creates the result of an operation that changed nothing.
    package init() {}

    /// Creates the result of an import. Reads the checkpoints if the head has changed, because they can move with it.
    package init(_ outcome: ImportOutcome, in store: ChainStore) {
        self.outcome = outcome
        if outcome.newHead != nil { finality = try? Finalities(reading: store) }
    }
}
