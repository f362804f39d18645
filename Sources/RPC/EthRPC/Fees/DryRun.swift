import StarlingBlocks
import StarlingExecution
import StarlingJSONRPC
import StarlingPlugins
import StarlingPrimitives

/// Executes a call on a copy of the state with the node's configured executor, for a node without the built-in EVM.
struct DryRun {
    private let request: CallRequest
    private let header: Header
    private let chain: ChainReader
    private let executor: any BlockExecutor
    private let fork: Fork

    init(
        _ request: CallRequest, at selector: BlockSelector, _ chain: ChainReader, _ executor: (any BlockExecutor)?
    ) throws(RPCError) {
        guard let executor else {
            throw .internalError("this node doesn't execute transactions: start it with --executor")
        }
        try request.checkChain(chain.config)
        self.request = request
        self.chain = chain
        self.executor = executor
        header = try chain.header(selector)
        fork = chain.config.fork(number: header.number, time: header.timestamp)
        try request.checkFeeFields(at: fork)
        do throws(CallFailure) { try request.checkTypedFields(at: fork) } catch { throw error.answer { $0 } }
    }

    /// Returns the call's output, which is empty if the account has no code.
    ///
    /// - Throws: go-ethereum's error if the transaction is invalid, reverts or halts.
    func output() throws(RPCError) -> [UInt8] {
        var state = try state()
        let result = try run(&state, gasLimit: try limit(&state))
        if let error = error(of: result.ending) { throw error }
        return if case .returned(let bytes) = result.ending { bytes } else { [] }
    }

    /// Returns the gas that the transaction needs: exact for a transfer, and at most 1/64 too high for a contract.
    ///
    /// - Throws: the same errors as `output`.
    func gasNeeded() throws(RPCError) -> UInt64 {
        var state = try state()
        var high = try limit(&state)
        let result = try run(&state, gasLimit: high)
        if let error = error(of: result.ending) { throw error }
        // Any other executor supports only transfers, and has changed the state, so there is no search.
        guard executor is any ContractExecutor else { return result.gasUsed }
        func suffices(_ limit: UInt64) throws(RPCError) -> Bool {
            if case .returned = try run(&state, gasLimit: limit).ending { true } else { false }
        }
        // The limit may have to exceed the gas used, because of refunds and the 63/64 rule (EIP-150).
        var low = result.gasUsed
        if try suffices(low) { return low }
        while high - low > high / 64 {
            let middle = min(low + (high - low) / 2, 2 * low)
            if try suffices(middle) { high = middle } else { low = middle }
        }
        return high
    }

    private func state() throws(RPCError) -> WorldState {
        do throws(ExecutionError) {
            return try WorldState(after: header.hash, in: chain.store)
        } catch .stateNotKept {
            throw try chain.stateNotKept(header)
        } catch {
            throw Self.answer(to: error, limit: 0)
        }
    }

    /// Executes the transaction. Only a `ContractExecutor` leaves the state as it is.
    private func run(_ state: inout WorldState, gasLimit: UInt64) throws(RPCError) -> TransactionResult {
        guard PluginCall.isCancelled?() != true else { throw .stopping }
        // As in go-ethereum, the gas costs nothing: no base fee, and a price of zero.
        var context = BlockContext(header, author: chain.author(header))
        context.baseFee = nil
        do throws(ExecutionError) {
            let sender = request.from ?? .zero
            let account = try state.account(sender) ?? Account()
            let transaction = RecoveredTransaction(
                transaction(nonce: account.nonce, gasLimit: gasLimit), sender: sender)
            if let executor = executor as? any ContractExecutor {
                guard request.value <= account.balance else {
                    throw .insufficientFunds(required: request.value, balance: account.balance)
                }
                return try executor.execute(transaction, on: &state, in: context, gasUsed: 0, config: chain.config)
            }
            let receipt = try executor.apply(transaction, on: &state, in: context, gasUsed: 0, config: chain.config)
            return TransactionResult(.returned([]), gasUsed: receipt.cumulativeGasUsed)
        } catch {
            throw Self.answer(to: error, limit: gasLimit)
        }
    }

    /// The caller's gas limit, reduced to what the block and the balance allow.
    private func limit(_ state: inout WorldState) throws(RPCError) -> UInt64 {
        var limit = min(request.gas ?? header.gasLimit, header.gasLimit)
        if fork == .osaka { limit = min(limit, Transaction.maxGasLimit) }
        if fork >= .amsterdam { limit = min(limit, Transaction.maxTotalGasLimit) }
        let balance: UInt256
        do throws(ExecutionError) {
            balance = try state.account(request.from ?? .zero)?.balance ?? .zero
        } catch {
            throw Self.answer(to: error, limit: limit)
        }
        let price = request.feeCap
        guard !price.isZero, let left = balance.subtracting(request.value),
            let affordable = left.dividedBy(price)?.quotient
        else { return limit }
        return affordable.uint64.map { min(limit, $0) } ?? limit
    }

    /// Returns the transaction, signed with an arbitrary key because the executor gets the sender separately.
    private func transaction(nonce: UInt64, gasLimit: UInt64) -> Transaction {
        if let accessList = request.accessList, !accessList.isEmpty {
            return AccessListTransaction(
                chainID: chain.config.chainID, nonce: nonce, gasPrice: .zero, gasLimit: gasLimit, to: request.to,
                value: request.value, data: request.input, accessList: accessList
            ).signed(by: DevAccounts.key(0))
        }
        return LegacyTransaction(
            nonce: nonce, gasPrice: .zero, gasLimit: gasLimit, to: request.to, value: request.value,
            data: request.input
        ).signed(by: DevAccounts.key(0), chainID: nil)
    }

    private func error(of ending: TransactionResult.Ending) -> RPCError? {
        switch ending {
        case .returned: nil
        case .reverted(let output): .reverted(output)
        case .halted(let why): .failed(why)
        }
    }

    private static func answer(to error: ExecutionError, limit: UInt64) -> RPCError {
        switch error {
        case .insufficientFunds: .failed("insufficient funds for transfer")
        case .invalidTransaction(.intrinsicGasTooLow), .invalidTransaction(.floorDataGasTooLow):
            .failed("gas required exceeds allowance (\(limit))")
        case .stateNotKept, .state, .storage, .identity, .malformedState, .notExecuting, .executorFailed:
            .internalError(error.description)
        default: .failed(error.description)
        }
    }
}
