import StarlingBlocks
import StarlingExecution
import StarlingPrimitives

/// Executes the transactions of one application. Signature, nonce, fees and receipt work as for any other transaction.
struct ApplicationRun: ContractExecutor {
    let application: any Application
    let address: Address

    /// The result of one call to the application.
    private struct Outcome {
        var ending: TransactionResult.Ending
        var gasLeft: UInt64
        var refusal: ApplicationError?
        var written: [Hash32: UInt256] = [:]
        var logs: [Log] = []
    }

    func execute(
        _ recovered: RecoveredTransaction, on state: inout WorldState, in context: BlockContext,
        gasUsed: UInt64, config: ChainConfig
    ) throws(ExecutionError) -> TransactionResult {
        let (transaction, sender) = (recovered.transaction, recovered.sender)
        let (gas, floor) = try Self.gas(of: recovered, in: context, config)
        let price = transaction.gasPrice(baseFee: context.baseFee)
        let payer = try state.account(sender) ?? Account()
        let cost = price.multiplied(by: UInt256(transaction.gasLimit))
        guard let cost, cost <= payer.balance else {
            throw .insufficientFunds(required: cost ?? .max, balance: payer.balance)
        }
        let outcome = try call(on: &state, in: context, gas: gas) { (own) throws(ApplicationError) in
            try application.execute(Array(transaction.data), from: sender, on: &own)
            return []
        }
        let used = max(transaction.gasLimit - outcome.gasLeft, floor)
        let rest = payer.balance &- price &* UInt256(used)
        let author = try context.author == sender ? rest : state.account(context.author)?.balance ?? .zero
        let tip = transaction.effectiveTip(baseFee: context.baseFee) ?? .zero
        let changes = [
            AccountChange(address, slots: outcome.written),
            AccountChange(sender, balance: rest, nonce: payer.nonce &+ 1),
            AccountChange(context.author, balance: author &+ tip &* UInt256(used)),
        ]
        return TransactionResult(outcome.ending, gasUsed: used, logs: outcome.logs, changes: changes)
    }

    /// Asks the application whether the transaction may enter the pool.
    func admit(
        _ recovered: RecoveredTransaction, on state: inout WorldState, in context: BlockContext, config: ChainConfig
    ) throws(ExecutionError) {
        let gas = try Self.gas(of: recovered, in: context, config).left
        let outcome = try call(on: &state, in: context, gas: gas) { (own) throws(ApplicationError) in
            try application.check(Array(recovered.transaction.data), from: recovered.sender, on: &own)
            return []
        }
        if let refusal = outcome.refusal { throw .refused("\(application.name): \(refusal)") }
    }

    func query(
        _ request: [UInt8], on state: inout WorldState, in context: BlockContext, gas: UInt64
    ) throws(ExecutionError) -> TransactionResult.Ending {
        try call(on: &state, in: context, gas: gas) { (own) throws(ApplicationError) in
            try application.query(request, on: &own)
        }.ending
    }

    /// Returns the gas left after the intrinsic gas, and the minimum that the transaction is charged (EIP-7623).
    private static func gas(
        of recovered: RecoveredTransaction, in context: BlockContext, _ config: ChainConfig
    ) throws(ExecutionError) -> (left: UInt64, floor: UInt64) {
        let (transaction, fork) = (recovered.transaction, config.fork(number: context.number, time: context.timestamp))
        let intrinsic = transaction.intrinsicGas(at: fork, sender: recovered.sender)
        let floor = transaction.floorDataGas(at: fork, sender: recovered.sender)
        guard transaction.gasLimit >= intrinsic else {
            throw .invalidTransaction(.intrinsicGasTooLow(required: intrinsic))
        }
        guard transaction.gasLimit >= floor else { throw .invalidTransaction(.floorDataGasTooLow(required: floor)) }
        return (transaction.gasLimit - intrinsic, floor)
    }

    /// Runs `body` on the application's state. `state` is only read; it is moved in and out rather than copied, so that
    /// its caches grow in place.
    private func call(
        on state: inout WorldState, in context: BlockContext, gas: UInt64,
        _ body: (inout ApplicationState) throws(ApplicationError) -> [UInt8]
    ) throws(ExecutionError) -> Outcome {
        var own = ApplicationState(of: address, in: context, gas: gas)
        let result: Result<[UInt8], ApplicationError>
        swap(&own.world, &state)
        do throws(ApplicationError) { result = .success(try body(&own)) } catch { result = .failure(error) }
        swap(&own.world, &state)
        if let failure = own.failure { throw failure }
        switch own.isOutOfGas ? .failure(.outOfGas) : result {
        case .success(let output):
            return Outcome(ending: .returned(output), gasLeft: own.gasLeft, written: own.written, logs: own.logs)
        case .failure(let error):
            switch error.kind {
            case .refused: return Outcome(ending: .reverted(Self.encoded(error)), gasLeft: own.gasLeft, refusal: error)
            case .outOfGas: return Outcome(ending: .halted("\(error)"), gasLeft: 0, refusal: error)
            case .unavailable: throw .executorFailed("the application \(application.name): \(error)")
            case .postponed: throw .refused("\(application.name): \(error)")
            }
        }
    }

    /// A reason as Solidity's `Error(string)`, which wallets show.
    private static func encoded(_ error: ApplicationError) -> [UInt8] {
        let text = Array(error.description.utf8)
        var bytes: [UInt8] = [0x08, 0xc3, 0x79, 0xa0]
        for number in [32, UInt64(text.count)] { bytes += UInt256(number).bigEndian.bytes }
        return bytes + text + [UInt8](repeating: 0, count: (32 - text.count % 32) % 32)
    }
}
