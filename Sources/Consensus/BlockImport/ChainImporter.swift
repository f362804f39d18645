package import StarlingBlocks
package import StarlingConsensusAPI
package import StarlingExecution
package import StarlingKeyValue
package import StarlingPrimitives
package import StarlingSansIO
package import StarlingStorage

/// Verifies blocks, executes them and adds them to the store, with one atomic batch per block.
///
/// Use it in jobs: each method is a synchronous function of the store, the blocks and the time. Imports into one
/// store must not overlap.
///
/// A block is executed when it is imported, even on a side branch, so a branch never proves invalid in the middle of a
/// reorganization. The *state tables* hold the state after one block, normally the head. If the rules prefer a block to
/// the head, the batch that stores it also moves the canonical chain and the state tables to it. After a crash, the
/// store is therefore consistent as of one of the blocks.
///
/// The state may also be behind the head, because it was downloaded or because there is no executor. A block whose
/// parent's state is missing is then stored unexecuted, and `advanceState` moves the state along the chain. Once the
/// state has reached the head, blocks are executed on import again.
package struct ChainImporter: Sendable {
    /// The store that blocks are added to.
    package let chain: ChainStore
    /// The chain's config.
    package let config: ChainConfig
    /// The rules for headers.
    package let rules: any ConsensusRules
    /// The executor of transactions; nil if blocks are kept without executing them. Then their bodies are checked, but
    /// not their state and receipts, which aren't stored.
    package let executor: (any BlockExecutor)?
    /// The consensus engine's input to fork choice: its `ChainPort.forkChoice`.
    package var forkChoice = ForkChoice()
    /// Whether a trusted source, such as a consensus client, decides on the chain.
    package var hasTrustedSource: Bool = false
    /// How the state reaches a branch that forks below the state history; nil to refuse the blocks of such a branch.
    package var stateRecovery: StateRecovery?
    /// Whether a consensus client may move the chain to a branch without the finalized block. A rewind to an ancestor
    /// may never remove that block.
    package var mayLeaveFinalized: Bool = false
    /// The time limit for executing a block; nil for none.
    package var timeLimit: ImportTimeLimit?
    /// The maximum number of trie nodes, accounts and slots that a side branch keeps in memory: about 100 MB. Beyond it, the
    /// branch's next block replays all changes since the fork.
    var maxCachedState: Int = 500_000

    /// Creates an importer.
    ///
    /// - Parameter chain: a store that has at least the genesis block.
    package init(
        chain: ChainStore, config: ChainConfig, rules: any ConsensusRules, executor: (any BlockExecutor)?
    ) {
        self.chain = chain
        self.config = config
        self.rules = rules
        self.executor = executor
    }

    /// Whether the state tables may be ahead of the chain (`StateLead`).
    var allowsLead: Bool { hasTrustedSource && executor != nil }

    /// Returns the block that the state has reached, which is the head if the tables are ahead of it and may stay there.
    package func executedBlock() throws(StorageError) -> BlockID? {
        allowsLead ? try StateLead.executedBlock(of: chain) : try chain.stateHead()?.block
    }

    /// Imports blocks until one fails. The parent of each must be the previous block or a block in the store.
    ///
    /// Blocks that the store already has count as imported, and cost only reads.
    ///
    /// - Parameter durable: whether the last block must survive a power failure once the call has returned. A node
    ///   sets this for its own blocks.
    package func importBlocks(
        _ blocks: [Block], known: ImportKnowledge = ImportKnowledge(), durable: Bool = false, now: Instant
    ) -> ImportOutcome {
        var run = ImportRun(importer: self, known: known, now: now)
        for (index, block) in blocks.enumerated() {
            do throws(ImportError.Reason) {
                try run.add(
                    rules.stripped(block), descendants: blocks[(index + 1)...],
                    durable: durable && index == blocks.count - 1)
            } catch {
                let error = ImportError(number: block.number, hash: block.hash, reason: error)
                run.outcome.failure = ImportFailure(index: index, error: error)
                break
            }
        }
        return run.finish()
    }

    /// Like `importBlocks`, for blocks whose bodies aren't available. They leave a gap in the history, and the state
    /// doesn't advance.
    package func importHeaders(_ headers: [Header], now: Instant) -> ImportOutcome {
        var run: ImportRun = ImportRun(importer: self, known: ImportKnowledge(), now: now)
        for (index, header) in headers.enumerated() {
            do throws(ImportError.Reason) {
                try run.add(rules.strippingUnsignedBytes(from: header))
            } catch {
                let error: ImportError = ImportError(number: header.number, hash: header.hash, reason: error)
                run.outcome.failure = ImportFailure(index: index, error: error)
                break
            }
        }
        return run.finish()
    }

    /// Adds a block whose source is trusted, without making it the head.
    ///
    /// - Returns: as `importBlocks`.
    package func insert(_ block: Block, known: ImportKnowledge, now: Instant) -> ImportOutcome {
        var importer = ChainImporter(chain: chain, config: config, rules: rules.forTrustedSource, executor: executor)
        importer.hasTrustedSource = hasTrustedSource
        importer.stateRecovery = stateRecovery
        importer.maxCachedState = maxCachedState
        let lead = Result { () throws(StateError) -> Bool in
            allowsLead ? try LeadStep.perform(before: block.header, known.pendingDiff, in: chain) : false
        }
        var run = ImportRun(importer: importer, known: known, movesHead: false, now: now)
        do throws(ImportError.Reason) {
            run.outcome.hasLedState = try lead.mapError { ImportError.Reason.execution(ExecutionError($0)) }.get()
            try run.add(rules.stripped(block), durable: false)
        } catch {
            let error = ImportError(number: block.number, hash: block.hash, reason: error)
            run.outcome.failure = ImportFailure(index: 0, error: error)
        }
        return run.finish()
    }

    /// Makes a stored block the head, even if the rules prefer another one.
    ///
    /// - Returns: as `importBlocks`; the failure is `finalized` if a finalized block would leave the canonical chain, and
    ///   `stateNotKept` if the change needs a state or body that is pruned. After a failure, nothing has changed.
    package func setHead(_ hash: Hash32, now: Instant) -> ImportOutcome { setHead(hash, pendingDiff: nil, now: now) }

    func setHead(_ hash: Hash32, pendingDiff: PendingDiff?, checksRewind: Bool = true, now: Instant) -> ImportOutcome {
        var known: ImportKnowledge = ImportKnowledge()
        known.pendingDiff = pendingDiff
        var run = ImportRun(importer: self, known: known, now: now)
        do throws(ImportError.Reason) {
            try run.setHead(hash, checksRewind: checksRewind)
        } catch {
            run.outcome.failure = ImportFailure(index: 0, error: ImportError(error, for: hash, in: chain))
        }
        return run.finish()
    }

    /// Moves the state along the canonical chain towards its head, by a limited number of blocks: with an executor by executing stored
    /// blocks, otherwise by their access lists (EIP-7928). Each result is compared with the block's header, and written at once.
    ///
    /// If a reorganization has removed the state's block, the state first returns to the common ancestor.
    ///
    /// - Returns: the progress, and why the call ended. Call again if the reason is `limit`.
    package func advanceState(now: Instant) -> StateAdvance { StateRun(importer: self, now: now).run() }

    /// Declares a canonical block safe or finalized. This has no effect if a newer block was declared before.
    ///
    /// - Throws: `unknownParent` if the block isn't canonical.
    package func declare(_ finality: Finality, _ hash: Hash32) throws(ImportError.Reason) {
        do throws(StorageError) {
            if try chain.isCanonical(hash), let number = try chain.number(of: hash) {
                if let last = try chain.newest(finality), last.number >= number { return }
                var batch = WriteBatch()
                batch.put(finality, hash)
                return try chain.store.write(batch, durable: true)
            }
        } catch {
            throw .storage(error)
        }
        throw .unknownParent(hash)
    }

    /// Checks a block that has no seal yet: the rules that all chains share, and the execution. The block isn't
    /// stored.
    ///
    /// - Throws: the reason why the block couldn't be imported.
    package func judge(_ block: Block, known: ImportKnowledge) throws(ImportError.Reason) -> BlockExecution {
        let header = block.header
        let parent: ChainHead?
        do throws(StorageError) { parent = try chain.head(header.parentHash) } catch { throw .storage(error) }
        guard let parent else { throw .unknownParent(header.parentHash) }
        let author: Address
        do throws(ConsensusError) {
            try HeaderRules.checkPossible(header, parent: parent, config: config)
            author = try rules.author(of: header)
        } catch {
            throw .header(error)
        }
        if let broken = BodyRules.brokenRule(of: block.body, header: header) { throw .block(broken) }
        guard block.isProposable else { throw .tooLargeToVote }
        guard let executor else { throw .execution(.notExecuting) }
        let context = BlockContext(block, author: author, config: config)
        if let done = known.executions.first(where: { $0.isOf(header, context: context) }) {
            try done.check(against: header)
            return done
        }
        var state: WorldState
        do throws(ExecutionError) {
            state = try WorldState(after: parent.hash, in: chain)
        } catch {
            throw .execution(error)
        }
        return try execute(block, by: executor, on: &state, in: context, known)
    }

    /// Executes a stored block on its parent's state, and compares the results with the header.
    func execute(
        _ block: Block, by executor: any BlockExecutor, on state: inout WorldState
    ) throws(ImportError.Reason) -> BlockExecution {
        let author: Address
        do throws(ConsensusError) { author = try rules.author(of: block.header) } catch { throw .header(error) }
        return try execute(
            block, by: executor, on: &state, in: BlockContext(block, author: author, config: config), ImportKnowledge())
    }

    /// Executes a block on its parent's state, and compares the results with the header.
    func execute(
        _ block: Block, by executor: any BlockExecutor, on state: inout WorldState, in context: BlockContext,
        _ known: ImportKnowledge
    ) throws(ImportError.Reason) -> BlockExecution {
        let execution: BlockExecution
        state.raiseCodeLimit()
        do throws(ExecutionError) {
            let fork: Fork = config.fork(number: block.number, time: block.header.timestamp)
            let transactions: SenderRecovery = SenderRecovery(block.transactions, at: fork, known: known.senders)
            defer { transactions.cancel() }
            let withdrawals: [Withdrawal] = block.body.withdrawals ?? []
            let prefetch: Prefetch? = StatePrefetch(state, in: chain.store, executor, context, config)?
                .start(transactions, withdrawals, accessList: known.accessLists[block.hash])
            defer { prefetch?.cancel() }
            let outcome = try executor.execute(
                count: transactions.count, withdrawals: withdrawals, on: &state, in: context, config: config,
                transactionAt: transactions.transaction(at:))
            execution = try BlockExecution(
                block.header, context: context, outcome: outcome, senders: try transactions.allSenders(), state: &state)
        } catch {
            throw .execution(error)
        }
        try execution.check(against: block.header)
        return execution
    }
}

extension BlockExecution {
    /// Compares the results with the header.
    func check(against header: Header) throws(ImportError.Reason) {
        if let broken = brokenRule(of: header) { throw .block(broken) }
        guard hasAccessList(of: header) else { throw .header(.brokenRule(.accessListHash)) }
        if outcome.isAccessListTooLarge { throw .header(.brokenRule(.accessListSize)) }
    }
}

extension ImportError {
    /// Creates the error for a request that names a block by its hash. The number is 0 if the block is unknown.
    init(_ reason: Reason, for hash: Hash32, in chain: ChainStore) {
        self.init(number: (try? chain.number(of: hash)) ?? 0, hash: hash, reason: reason)
    }
}

extension HeaderRule {
    static let accessListHash = HeaderRule("the block access list must match its hash in the header")
    static let accessListSize = HeaderRule("the block access list may have one item for each 2,000 gas of the limit")
}
