import StarlingBlocks
import StarlingPrimitives

// The validity checks that all executors share, in go-ethereum's order.
extension RecoveredTransaction {
    /// Checks the stateless rules of the block's fork.
    func checkRules(in context: BlockContext, config: ChainConfig) throws(ExecutionError) {
        let fork = config.fork(number: context.number, time: context.timestamp)
        do throws(ChainError) {
            try transaction.check(
                at: fork, chainID: config.chainID, sender: sender, initCodeSizeLimit: config.initCodeSizeLimit,
                isDraft: config.isAmsterdamDraft(at: context.timestamp))
        } catch {
            throw .invalidTransaction(error)
        }
    }

    /// Returns the sender's account after checking that the transaction is valid on this state or a later one: the
    /// nonce is unused, the sender has no code except a delegation, and the balance covers the maximum cost.
    ///
    /// - Parameter acceptsContracts: as in `EVMExecutor`.
    func payingAccount(
        in state: inout WorldState, acceptsContracts: Bool = false
    ) throws(ExecutionError) -> Account {
        let account = try state.account(sender) ?? Account()
        guard transaction.nonce >= account.nonce else {
            throw .nonceTooLow(expected: account.nonce, found: transaction.nonce)
        }
        guard account.nonce < .max else { throw .nonceExhausted }
        if account.hasCode, !acceptsContracts, try !state.code(of: sender).isDelegation { throw .senderHasCode(sender) }
        // If the cost needs more than 256 bits, it exceeds every balance.
        let cost = transaction.maxCost
        guard let cost, cost <= account.balance else {
            throw .insufficientFunds(required: cost ?? .max, balance: account.balance)
        }
        return account
    }

    /// Checks that the transaction can be next in the block: its nonce, its fee cap, and the block's remaining gas.
    func checkPosition(after account: Account, in context: BlockContext, gasUsed: UInt64) throws(ExecutionError) {
        guard transaction.nonce == account.nonce else {
            throw .nonceTooHigh(expected: account.nonce, found: transaction.nonce)
        }
        if let baseFee = context.baseFee, transaction.maxFeePerGas < baseFee {
            throw .maxFeeBelowBaseFee(maxFee: transaction.maxFeePerGas, baseFee: baseFee)
        }
        let available = context.gasLimit - min(gasUsed, context.gasLimit)
        guard transaction.gasLimit <= available else {
            throw .blockGasLimitReached(required: transaction.gasLimit, available: available)
        }
    }

    /// Checks whether the transaction pays enough for its blobs. Their number is limited by the header's blob gas.
    func checkBlobFee(in context: BlockContext, config: ChainConfig) throws(ExecutionError) {
        guard let maxFee = transaction.maxFeePerBlobGas else { return }
        let price = context.blobBaseFee(config) ?? .max
        guard maxFee >= price else { throw .maxFeeBelowBlobBaseFee(maxFee: maxFee, blobBaseFee: price) }
    }

    /// Checks that the transaction's gas limit doesn't exceed the block's.
    func checkGasLimit(in context: BlockContext) throws(ExecutionError) {
        guard transaction.gasLimit <= context.gasLimit else {
            throw .blockGasLimitReached(required: transaction.gasLimit, available: context.gasLimit)
        }
    }
}

extension [UInt8] {
    /// Whether this code is a delegation designator, `ef0100 || address` (EIP-7702). An account with one can still send
    /// transactions.
    package var isDelegation: Bool { count == 23 && starts(with: [0xef, 0x01, 0x00]) }
}
