import Chain
import Consensus
import Execution
import Primitives
import Storage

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
        var known = ImportKnowledge.checkedBodies
        known.executions = [built.execution]
        for candidate in plan.transactions { known.senders[candidate.transaction.hash] = candidate.sender }
        // The header check would reject a gas limit or base fee that doesn't follow from the parent.
        if plan.limits != ChosenLimits() { known.headers[block.hash] = VerifiedHeader(author: plan.coinbase) }
        var mined = Self.transactions(of: built, senders: known.senders)
        if plan.explainsFailures { try explainFailures(in: built, &mined, executor) }
        update = updater.importBlocks([block], known: known, durable: true)
        if let failure = update.outcome.failure { throw .refused("\(failure.error)") }
        guard let newHead = update.outcome.newHead else { throw .refused("the block didn't become the head") }
        return DevelopmentResult(head: newHead, mined: mined, skipped: built.skipped)
    }

    private func build(_ plan: MiningPlan, _ executor: any BlockExecutor) throws(ExecutionError) -> BuiltBlock {
        let gasLimit = plan.limits.gasLimit(after: head.header)
        var builder = BlockBuilder(
            chain: store, config: importer.config, executor: executor, targetGasLimit: gasLimit)
        builder.takesBlobs = updater.includesBlobs
        // No block is due at a certain time, so a slow transaction is no reason to leave out others.
        builder.transactionTime = .seconds(3600)
        var draft = BlockDraft(parent: head.hash, timestamp: plan.timestamp, author: plan.coinbase)
        (draft.difficulty, draft.mixHash) = (.zero, plan.randomness)
        // The builder derives both limits from the parent. A parent that is exactly at its gas target passes them on unchanged.
        var parent = head
        if plan.limits.baseFee != nil || gasLimit != head.header.gasLimit {
            parent.header.baseFeePerGas = plan.limits.baseFee(after: head.header, config: importer.config)
            (parent.header.gasLimit, parent.header.gasUsed) = (gasLimit, gasLimit / GasRules.elasticityMultiplier)
        }
        do throws(BuildError) {
            return try builder.build(on: parent, transactions: plan.transactions, draft: draft)
        } catch {
            throw .refused("no block was mined: \(error)")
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

    /// Replays a block up to its last failed transaction. Before Byzantium, receipts have no status, so any may have failed.
    private func explainFailures(
        in built: BuiltBlock, _ mined: inout [IncludedTransaction], _ executor: any BlockExecutor
    ) throws(ExecutionError) {
        let (receipts, config) = (built.receipts, importer.config)
        guard let last = receipts.lastIndex(where: { $0.status != .succeeded }),
            let contracts = executor as? any ContractExecutor
        else { return }
        let context = BlockContext(built.block.header, author: built.block.header.beneficiary)
        var state = try WorldState(after: head.hash, in: store)
        try executor.begin(on: &state, in: context, config: config)
        for index in 0...last {
            let transaction = mined[index].transaction
            let gasUsed = index == 0 ? 0 : receipts[index - 1].cumulativeGasUsed
            if receipts[index].status != .succeeded {
                let ending =
                    try contracts.execute(transaction, on: &state, in: context, gasUsed: gasUsed, config: config).ending
                if case .returned = ending {} else { mined[index].failure = ending }
            }
            guard index < last else { break }
            _ = try executor.apply(transaction, on: &state, in: context, gasUsed: gasUsed, config: config)
        }
    }
}
