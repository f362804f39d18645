import StarlingBlocks
import StarlingEngines
import StarlingExecution
import StarlingKeyValue
import StarlingPrimitives
import StarlingStorage

// Mining one block of a development chain.
extension ChainJob {
    /// Builds a block on the head and imports it.
    func mine(_ plan: MiningPlan, _ update: inout ChainUpdate) throws(ExecutionError) -> DevelopmentResult {
        guard let executor = importer.executor else { throw .notExecuting }
        let built = try build(plan, executor)
        let block = built.block
        guard plan.allowsEmptyBlock || !block.transactions.isEmpty else {
            return DevelopmentResult(head: head, skipped: built.skipped)
        }
        let known = Self.knowledge(of: built, plan)
        var mined = Self.transactions(of: built, senders: known.senders)
        if plan.isLogged { try replayForLog(built, &mined, executor) }
        update = updater.importBlocks([block], known: known, durable: true)
        if let failure = update.outcome.failure { throw .refused("\(failure.error)") }
        guard let newHead = update.outcome.newHead else { throw .refused("the block didn't become the head") }
        return DevelopmentResult(head: newHead, mined: mined, skipped: built.skipped)
    }

    /// Returns a view of the chain in which the planned block has been mined.
    func preview(_ plan: MiningPlan) throws(ExecutionError) -> ChainStore {
        guard let executor = importer.executor else { throw .notExecuting }
        let built = try build(plan, executor)
        var view: ChainStore
        do throws(StorageError) { view = ChainStore(OverlayStore(try store.store.snapshot())) } catch {
            throw .storage(error)
        }
        view.statesKept = store.statesKept
        let outcome = ChainImporter(chain: view, config: importer.config, rules: importer.rules, executor: executor)
            .importBlocks([built.block], known: Self.knowledge(of: built, plan), now: now)
        if let failure = outcome.failure { throw .refused("\(failure.error)") }
        guard outcome.newHead != nil else { throw .refused("the block didn't become the head") }
        return view
    }

    private static func knowledge(of built: BuiltBlock, _ plan: MiningPlan) -> ImportKnowledge {
        var known = ImportKnowledge.checkedBodies
        known.executions = [built.execution]
        for candidate in plan.transactions { known.senders[candidate.transaction.hash] = candidate.sender }
        // The header check would reject a gas limit or base fee that doesn't follow from the parent.
        if plan.limits != ChosenLimits() { known.headers[built.block.hash] = VerifiedHeader(author: plan.coinbase) }
        return known
    }

    private func build(_ plan: MiningPlan, _ executor: any BlockExecutor) throws(ExecutionError) -> BuiltBlock {
        let gasLimit = plan.limits.gasLimit(after: head.header)
        var builder = BlockBuilder(
            chain: store, config: importer.config, executor: executor, targetGasLimit: gasLimit)
        builder.takesBlobs = updater.includesBlobs
        // A development block has no deadline, so a slow transaction is no reason to leave out others.
        builder.transactionTime = .seconds(3600)
        var draft = BlockDraft(parent: head.hash, timestamp: plan.timestamp, author: plan.coinbase)
        (draft.difficulty, draft.mixHash) = (.zero, plan.randomness)
        // The builder derives the gas limit and base fee from the parent. A parent that is exactly at its gas target
        // passes both on unchanged, so give the builder such a parent with the chosen values.
        var parent = head
        if plan.limits.baseFee != nil || gasLimit != head.header.gasLimit {
            parent.header.baseFeePerGas = plan.limits.baseFee(after: head.header, config: importer.config)
            (parent.header.gasLimit, parent.header.gasUsed) = (gasLimit, gasLimit / GasRules.elasticityMultiplier)
        }
        do throws(BuildError) {
            return try builder.build(on: parent, transactions: plan.transactions, draft: draft)
        } catch {
            throw .refused("block \(parent.number + 1) wasn't mined: \(error)")
        }
    }

    private static func transactions(of built: BuiltBlock, senders: [Hash32: Address]) -> [IncludedTransaction] {
        var gasBefore: UInt64 = 0
        return zip(built.block.transactions, built.receipts).map { transaction, receipt in
            defer { gasBefore = receipt.cumulativeGasUsed }
            return IncludedTransaction(
                transaction: RecoveredTransaction(transaction, sender: senders[transaction.hash] ?? .zero),
                gasUsed: receipt.cumulativeGasUsed - gasBefore)
        }
    }

    /// Replays a block to find failure reasons and `console.log` calls, which receipts lack. Plain transfers have neither.
    private func replayForLog(
        _ built: BuiltBlock, _ mined: inout [IncludedTransaction], _ executor: any BlockExecutor
    ) throws(ExecutionError) {
        let (receipts, config) = (built.receipts, importer.config)
        guard
            let last = mined.indices.last(where: { receipts[$0].status != .succeeded || mined[$0].gasUsed != 21_000 }),
            let contracts = executor as? any ContractExecutor
        else { return }
        let context = BlockContext(built.block.header, author: built.block.header.beneficiary)
        var state = try WorldState(after: head.hash, in: store)
        try executor.begin(on: &state, in: context, config: config)
        for index in 0...last {
            let (transaction, console) = (mined[index].transaction, ConsoleTracer())
            let result: TransactionResult
            // Not `underlyingEVM`: `perform` changes the state, which would bypass a wrapper's `apply`.
            if let evm = executor as? EVMExecutor {
                result = try evm.perform(transaction, on: &state, in: context, config: config, options: console.options)
            } else {
                // An executor with applications accepts no tracer, so trace on the plain EVM, where application
                // transactions run no code.
                _ = try? EVMExecutor().execute(
                    transaction, on: &state, in: context, config: config, options: console.options)
                let gasUsed = index == 0 ? 0 : receipts[index - 1].cumulativeGasUsed
                result = try contracts.execute(transaction, on: &state, in: context, gasUsed: gasUsed, config: config)
                if index < last {
                    _ = try executor.apply(transaction, on: &state, in: context, gasUsed: gasUsed, config: config)
                }
            }
            mined[index].console = console.calls
            if case .returned = result.ending {} else { mined[index].failure = result.ending }
        }
    }
}
