public import StarlingBlocks
import StarlingKeyValue
public import StarlingPrimitives

/// An executor that runs contracts: an EVM, in this process or another one.
///
/// Implement `execute`, which computes the result of one transaction. The default implementations validate the transaction, apply
/// the result to the state, and create the receipt. They support the forks from Byzantium up to, but not including, Amsterdam.
/// From Cancun on, also implement `callAsSystem`.
public protocol ContractExecutor: BlockExecutor {
    /// Executes a transaction, and returns what it changes. The state is only read.
    ///
    /// The sender needn't have signed the transaction, because `eth_call` uses this method too.
    ///
    /// - Parameter gasUsed: the gas used by the block's previous transactions.
    /// - Throws: `refused` if the transaction can't be at this position of the block; `executorFailed`; errors from
    ///   reading the state.
    func execute(
        _ transaction: RecoveredTransaction, on state: inout WorldState, in context: BlockContext,
        gasUsed: UInt64, config: ChainConfig
    ) throws(ExecutionError) -> TransactionResult
}

extension ContractExecutor {
    public func apply(
        _ transaction: RecoveredTransaction, on state: inout WorldState, in context: BlockContext,
        gasUsed: UInt64, config: ChainConfig
    ) throws(ExecutionError) -> Receipt {
        try transaction.checkRules(in: context, config: config)
        let account = try transaction.payingAccount(in: &state)
        try transaction.checkPosition(after: account, in: context, gasUsed: gasUsed)
        try transaction.checkBlobFee(in: context, config: config)
        // Earlier forks need a state root in each receipt, and some keep empty accounts.
        guard config.fork(number: context.number, time: context.timestamp) >= .byzantium else {
            throw .refused("contract execution isn't supported before the Byzantium fork")
        }
        let result = try execute(transaction, on: &state, in: context, gasUsed: gasUsed, config: config)
        guard result.gasUsed <= transaction.transaction.gasLimit else {
            throw .executorFailed("the executor reports that a transaction used more gas than its limit")
        }
        try state.apply(result)
        let hasReturned = if case .returned = result.ending { true } else { false }
        return Receipt(
            type: transaction.transaction.type.rawValue, status: hasReturned ? .succeeded : .failed,
            cumulativeGasUsed: gasUsed + result.gasUsed, logs: result.logs)
    }

    public func check(
        _ transaction: RecoveredTransaction, on state: inout WorldState, in context: BlockContext, config: ChainConfig
    ) throws(ExecutionError) {
        try transaction.checkRules(in: context, config: config)
        _ = try transaction.payingAccount(
            in: &state, acceptsContracts: underlyingEVM?.acceptsContracts ?? false)
        try transaction.checkGasLimit(in: context)
    }
}

extension WorldState {
    /// Applies the changes of a transaction or a system call.
    mutating func apply(_ result: TransactionResult) throws(ExecutionError) {
        for address in result.removed { try setAccount(nil, at: address) }
        try apply(result.changes)
    }

    /// Returns the result of BLOCKHASH: a block's hash, or zero unless it is one of the 256 blocks before the
    /// context's.
    ///
    /// - Throws: `storage`, also if the store lacks the context's parent or one of its ancestors.
    public func blockHash(_ number: UInt64, in context: BlockContext) throws(ExecutionError) -> Hash32 {
        var ancestors = ancestors
        return try reading { () throws(StorageError) in try ancestors.hash(of: number, in: context, reader) }
    }
}
