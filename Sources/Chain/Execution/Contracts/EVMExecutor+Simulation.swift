package import StarlingBlocks

extension EVMExecutor {
    /// Like `execute`, but also applies the changes, to simulate a sequence of transactions.
    package func perform(
        _ transaction: RecoveredTransaction, on state: inout WorldState, in context: BlockContext, config: ChainConfig,
        options: Options
    ) throws(ExecutionError) -> TransactionResult {
        let effect = try TransactionRun(transaction, in: context, config: config, options).run(on: &state)
        state.apply(executed: TransactionChanges(effect))
        return TransactionResult(effect)
    }

    /// Like `execute`, for a caller that needs only the changes.
    package func changes(
        of transaction: RecoveredTransaction, on state: inout WorldState, in context: BlockContext, config: ChainConfig,
        options: Options
    ) throws(ExecutionError) -> TransactionChanges {
        TransactionChanges(try TransactionRun(transaction, in: context, config: config, options).run(on: &state))
    }
}
