public import Chain
package import EVM
public import Primitives

/// Executes transactions, contracts included, with the EVM of this program.
public struct EVMExecutor: ContractExecutor {
    /// Measures a time, and says whether it is over. Nil where time is virtual, as in a simulation.
    package var timer: (@Sendable (Duration) -> @Sendable () -> Bool)?
    /// Whether contracts may send transactions, against EIP-3607: on a development chain, where their user sends in any name.
    package var acceptsContracts = false
    /// Polled during system calls. A simulation needs it, because its client can replace the code of the system contracts.
    package var isSystemCallCancelled: (@Sendable () -> Bool)?
    /// Whether the time for the block that is being made is over. No transaction starts after that.
    private var isLate: (@Sendable () -> Bool)?
    /// The time after which a transaction of a new block is abandoned, if its gas doesn't bound it (`mayRunLong`).
    private var transactionTimeout: Duration?
    /// The gas that such a transaction may use in any case.
    private var guaranteedGas: UInt64 = 0

    public init() {}

    /// This executor itself.
    public var underlyingEVM: EVMExecutor? { self }

    public func forNewBlock(within time: Duration) -> any BlockExecutor {
        var executor = self
        executor.isLate = timer?(time)
        executor.transactionTimeout = time
        return executor
    }

    public func apply(
        _ transaction: RecoveredTransaction, on state: inout WorldState, in context: BlockContext,
        gasUsed: UInt64, config: ChainConfig
    ) throws(ExecutionError) -> Receipt {
        if let isLate, isLate() { throw .blockTimeOver }
        var options = Options()
        options.guaranteedGas = guaranteedGas
        // A builder's time must predict that of the other nodes, whose caches differ.
        options.cachesPrecompiles = transactionTimeout == nil
        if let transactionTimeout, transaction.mayRunLong { options.isOver = timer?(transactionTimeout) }
        do throws(ExecutionError) {
            return try apply(transaction, on: &state, in: context, gasUsed: gasUsed, config: config, options: options)
        } catch {
            throw error == .cancelled || error == .uninterruptible ? .timedOut : error
        }
    }

    /// As the other `apply`, for blocks that aren't part of the chain.
    package func apply(
        _ transaction: RecoveredTransaction, on state: inout WorldState, in context: BlockContext,
        gasUsed: UInt64, config: ChainConfig, options: Options
    ) throws(ExecutionError) -> Receipt {
        try transaction.checkRules(in: context, config: config)
        let account = try transaction.payingAccount(in: &state, acceptsContracts: acceptsContracts)
        // Where the state's growth is limited separately, so is the gas that is left (EIP-8037).
        try transaction.checkPosition(after: account, in: context, gasUsed: state.record == nil ? gasUsed : 0)
        try state.record?.checkRoom(for: transaction.transaction.gasLimit, in: context)
        try transaction.checkBlobFee(in: context, config: config)
        let effect = try TransactionRun(transaction, in: context, config: config, options).run(on: &state)
        state.apply(effect.records)
        state.record?.finishTransaction(executionGas: effect.executionGas, stateGas: effect.stateGas)
        // Before Byzantium, a receipt has the state root after its transaction instead of a status (EIP-658).
        let isByzantium = config.fork(number: context.number, time: context.timestamp) >= .byzantium
        let status: Receipt.Status =
            isByzantium ? (effect.ending == .returned ? .succeeded : .failed) : .root(try state.root())
        return Receipt(
            type: transaction.transaction.type.rawValue, status: status,
            cumulativeGasUsed: gasUsed + effect.gasUsed, logs: effect.logs)
    }

    public func execute(
        _ transaction: RecoveredTransaction, on state: inout WorldState, in context: BlockContext,
        gasUsed: UInt64, config: ChainConfig
    ) throws(ExecutionError) -> TransactionResult {
        try execute(transaction, on: &state, in: context, config: config, options: Options())
    }

    public func callAsSystem(
        _ contract: Address, _ input: [UInt8], on state: inout WorldState, in context: BlockContext, config: ChainConfig
    ) throws(ExecutionError) -> TransactionResult {
        let call: SystemCall = SystemCall(contract, input, in: context, config: config)
        return TransactionResult(try call.run(on: &state, until: isSystemCallCancelled))
    }

    /// Makes a call of the system with its changes, and notes what it has read.
    ///
    /// - Returns: what the contract has returned; nil if it has failed, which changes nothing.
    func applySystemCall(
        _ contract: Address, _ input: [UInt8], on state: inout WorldState, in context: BlockContext, config: ChainConfig
    ) throws(ExecutionError) -> [UInt8]? {
        let call: SystemCall = SystemCall(contract, input, in: context, config: config)
        let effect: TransactionEffect = try call.run(on: &state, until: isSystemCallCancelled)
        state.apply(effect.records)
        return effect.ending == .returned ? effect.output : nil
    }

    /// How a transaction is executed that isn't part of a block.
    package struct Options {
        package var tracer: (any Tracer)?
        /// Asked from time to time whether the run shall end; then `executorFailed` is thrown.
        package var isOver: (() -> Bool)?
        /// As `Machine.guaranteedGas`.
        var guaranteedGas: UInt64 = 0
        /// As `Machine.maxPrecompileGas`.
        package var maxPrecompileGas: UInt64 = .max
        /// Whether precompile outputs are read from and added to the store's cache.
        var cachesPrecompiles: Bool = false
        /// eth_call and its like: nobody has signed it, so neither the nonce nor the sender's code nor limits of gas count. Fees are paid as
        /// the transaction offers them; one that offers none pays none, even below the base fee.
        package var isDryRun = false
        /// The most gas for execution from Amsterdam on; the rest pays only for state (EIP-8037). It limits transactions, not calls.
        package var maxExecutionGas: UInt64 = Transaction.maxGasLimit
        /// Precompiled contracts that are elsewhere, by their new address (eth_simulateV1). An address with zero has lost its own.
        package var movedPrecompiles: [Address: Address] = [:]
        /// The price of blob gas, if it isn't the one that follows from the context.
        package var blobBaseFee: UInt256?
        /// The hash of one of the 256 blocks before the context's, if some aren't in the store.
        package var blockHash: ((UInt64) throws(ExecutionError) -> Hash32)?

        package init() {}
    }

    /// Executes a transaction, and returns what it changes. The state is only read.
    ///
    /// What a block requires of its transactions isn't checked here: `apply` does it before.
    package func execute(
        _ transaction: RecoveredTransaction, on state: inout WorldState, in context: BlockContext,
        config: ChainConfig, options: Options
    ) throws(ExecutionError) -> TransactionResult {
        TransactionResult(try TransactionRun(transaction, in: context, config: config, options).run(on: &state))
    }
}

extension EVMExecutor: TimedExecutor {
    package func forNewBlock(within time: Duration, fillTime: Duration) -> any BlockExecutor {
        var executor = self
        executor.isLate = timer?(fillTime)
        executor.transactionTimeout = time
        executor.guaranteedGas = RecoveredTransaction.maxBoundingGas
        return executor
    }
}

/// What a message has done to the state, which doesn't have the changes yet.
struct TransactionEffect {
    var ending: Outcome.Ending
    var output: [UInt8]
    /// After refunds.
    var gasUsed: UInt64
    /// What the transaction must be able to pay for.
    var gasBeforeRefunds: UInt64 = 0
    /// What counts for the block, from Amsterdam on (EIP-8037).
    var executionGas: UInt64 = 0
    var stateGas: UInt64 = 0
    var logs: [Log]
    var records: [Journal.Record]
}

extension TransactionResult {
    init(_ effect: TransactionEffect) {
        let ending: Ending =
            switch effect.ending {
            case .returned: .returned(effect.output)
            case .reverted: .reverted(effect.output)
            case .halted(let halt): .halted("\(halt)")
            }
        self.init(ending, gasUsed: effect.gasUsed, logs: effect.logs)
        gasBeforeRefunds = max(effect.gasBeforeRefunds, effect.gasUsed)
        for record in effect.records {
            if record.original != nil, record.current == nil || record.isStorageCleared {
                removed.append(record.address)
            }
            if let change = AccountChange(record) { changes.append(change) }
        }
    }
}

extension AccountChange {
    /// Nil if the account is gone, or the same as before.
    fileprivate init?(_ record: Journal.Record) {
        guard let current = record.current else { return nil }
        // An account that begins anew has none of its former values.
        let original = record.isStorageCleared ? nil : record.original
        self.init(record.address)
        if current.balance != original?.balance { balance = current.balance }
        if current.nonce != original?.nonce { nonce = current.nonce }
        if current.codeHash != original?.codeHash ?? .emptyCodeHash { code = record.code?.bytes ?? [] }
        for (slot, values) in record.slots where values.current != (record.isStorageCleared ? .zero : values.original) {
            slots[slot.bigEndian] = values.current
        }
        if isEmpty { return nil }
    }
}
