public import StarlingBlocks
import StarlingPrimitives

/// Executes transfers of value between accounts without code. It has no EVM.
///
/// Transactions of the types 0, 1 and 2 have the same results as in any Ethereum client: calldata costs gas, the base
/// fee is burnt from London on, and the tip goes to the author. Transactions that need an EVM are refused: calls of
/// contracts, including precompiled ones, the creation of contracts, and the types 3 and 4.
public struct TransferExecutor: BlockExecutor {
    /// Creates an executor.
    public init() {}

    public func apply(
        _ transaction: RecoveredTransaction, on state: inout WorldState, in context: BlockContext,
        gasUsed: UInt64, config: ChainConfig
    ) throws(ExecutionError) -> Receipt {
        let account = try checkedSender(transaction, on: &state, in: context, config: config)
        try transaction.checkPosition(after: account, in: context, gasUsed: gasUsed)
        let fork = config.fork(number: context.number, time: context.timestamp)
        let snapshot = state.snapshot()
        let gas: UInt64
        do throws(ExecutionError) {
            gas = try transfer(transaction, from: account, on: &state, in: context, at: fork)
        } catch {
            state.roll(backTo: snapshot)
            throw error
        }
        state.finishTransaction(removingEmpty: config.removesEmptyAccounts(in: context))
        // Before Byzantium, a receipt has the state root after its transaction instead of a status (EIP-658).
        let status: Receipt.Status = fork >= .byzantium ? .succeeded : .root(try state.root())
        return Receipt(
            type: transaction.transaction.type.rawValue, status: status, cumulativeGasUsed: gasUsed + gas)
    }

    public func check(
        _ transaction: RecoveredTransaction, on state: inout WorldState, in context: BlockContext, config: ChainConfig
    ) throws(ExecutionError) {
        _ = try checkedSender(transaction, on: &state, in: context, config: config)
        try transaction.checkGasLimit(in: context)
    }

    // All checks except those that depend on earlier transactions of the block.
    private func checkedSender(
        _ transaction: RecoveredTransaction, on state: inout WorldState, in context: BlockContext, config: ChainConfig
    ) throws(ExecutionError) -> Account {
        try transaction.checkRules(in: context, config: config)
        let type = transaction.transaction.type
        switch type {
        case .legacy, .accessList, .dynamicFee: break
        case .blob, .setCode: throw .unsupportedType(type)
        }
        guard let recipient = transaction.transaction.to else { throw .contractCreation }
        let sender = try transaction.payingAccount(in: &state)
        let fork = config.fork(number: context.number, time: context.timestamp)
        let hasCode = try state.account(recipient)?.hasCode ?? false
        guard !hasCode, !BuiltInContracts.contain(recipient, at: fork) else { throw .contractCall(recipient) }
        return sender
    }

    // Transfers the value and the fee, and returns the used gas. After the checks, only the recipient's balance can
    // overflow.
    private func transfer(
        _ recovered: RecoveredTransaction, from account: Account, on state: inout WorldState,
        in context: BlockContext, at fork: Fork
    ) throws(ExecutionError) -> UInt64 {
        let transaction = recovered.transaction
        let gas = max(
            transaction.intrinsicGas(at: fork, sender: recovered.sender),
            transaction.floorDataGas(at: fork, sender: recovered.sender))
        var sender = account
        sender.nonce += 1
        // This buys gas up to the limit and refunds the rest in one step.
        let fee = transaction.gasPrice(baseFee: context.baseFee) &* UInt256(gas)
        sender.balance = sender.balance &- fee &- transaction.value
        try state.setAccount(sender, at: recovered.sender)
        if let recipient = transaction.to { try credit(transaction.value, to: recipient, on: &state, at: fork) }
        // The base fee, the rest of the fee, is burnt (EIP-1559).
        let tip = (transaction.effectiveTip(baseFee: context.baseFee) ?? .zero) &* UInt256(gas)
        try state.add(tip, to: context.author)
        return gas
    }

    private func credit(
        _ value: UInt256, to recipient: Address, on state: inout WorldState, at fork: Fork
    ) throws(ExecutionError) {
        // A value of zero doesn't create an account (EIP-161).
        if value.isZero, fork >= .spuriousDragon, try state.account(recipient) == nil { return }
        try state.add(value, to: recipient)
    }
}
