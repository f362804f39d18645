public import StarlingBlocks
package import StarlingEVM
public import StarlingPrimitives

/// Executes transactions with the built-in EVM.
public struct EVMExecutor: ContractExecutor {
    /// Starts a timer, and returns a closure that reports whether it has expired. If nil, as in simulations with
    /// virtual time, there are no time limits.
    package var timer: (@Sendable (Duration) -> @Sendable () -> Bool)?
    /// Whether accounts with code may send transactions, contrary to EIP-3607. Development chains need it for
    /// impersonation.
    package var acceptsContracts = false
    /// Polled during system calls. JSON-RPC simulations need it, because a state override can replace a system
    /// contract's code.
    package var isSystemCallCancelled: (@Sendable () -> Bool)?
    /// Whether the time for building the block has run out. No transaction starts after that.
    private var isLate: (@Sendable () -> Bool)?
    /// The time after which a transaction of a new block is abandoned, if its gas doesn't bound it (`mayRunLong`).
    private var transactionTimeout: Duration?
    /// The gas that such a transaction may use before `transactionTimeout` applies.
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
        let isImportOver = state.deadline?.check(timedBy: self)
        if (isLate ?? isImportOver)?() == true { throw .blockTimeOver }
        var options = Options()
        options.guaranteedGas = guaranteedGas
        // A builder bypasses the cache, so that its execution time predicts that of other nodes, whose caches differ.
        options.cachesPrecompiles = transactionTimeout == nil
        if transaction.mayRunLong { options.isOver = transactionTimeout.flatMap { timer?($0) } ?? isImportOver }
        do throws(ExecutionError) {
            return try apply(transaction, on: &state, in: context, gasUsed: gasUsed, config: config, options: options)
        } catch {
            throw error == .cancelled || error == .uninterruptible ? .timedOut : error
        }
    }

    /// Like the public `apply`, but with explicit options, and without the time limits of block building.
    package func apply(
        _ transaction: RecoveredTransaction, on state: inout WorldState, in context: BlockContext,
        gasUsed: UInt64, config: ChainConfig, options: Options
    ) throws(ExecutionError) -> Receipt {
        try transaction.checkRules(in: context, config: config)
        let account = try transaction.payingAccount(in: &state, acceptsContracts: acceptsContracts)
        // From Amsterdam on, `checkRoom` checks the block's remaining gas instead, for each kind of gas (EIP-8037).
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

    /// Executes a system call, applies its changes, and records its reads for the block access list.
    ///
    /// - Returns: the contract's output; nil, with the state unchanged, if the call fails.
    func applySystemCall(
        _ contract: Address, _ input: [UInt8], on state: inout WorldState, in context: BlockContext, config: ChainConfig
    ) throws(ExecutionError) -> [UInt8]? {
        let call: SystemCall = SystemCall(contract, input, in: context, config: config)
        let effect: TransactionEffect = try call.run(on: &state, until: isSystemCallCancelled)
        state.apply(effect.records)
        return effect.ending == .returned ? effect.output : nil
    }

    /// Options for tracing, limiting or simulating a transaction. The defaults give consensus behavior.
    package struct Options {
        package var tracer: (any Tracer)?
        /// Polled during execution. Once it returns true, the run throws `executorFailed`.
        package var isOver: (() -> Bool)?
        /// As `Machine.guaranteedGas`.
        var guaranteedGas: UInt64 = 0
        /// As `Machine.maxPrecompileGas`.
        package var maxPrecompileGas: UInt64 = .max
        /// Whether precompile outputs are read from and added to the store's cache.
        var cachesPrecompiles: Bool = false
        /// Whether the changes are discarded, as in `eth_call`. If the gas price is zero, the block author's account then
        /// isn't read.
        package var isDryRun = false
        /// The cap on execution gas from Amsterdam on; gas above it pays only for state growth (EIP-8037). Simulated
        /// calls may lift it.
        package var maxExecutionGas: UInt64 = Transaction.maxGasLimit
        /// Maps the new address of each moved precompile to its original one (`eth_simulateV1`). An address that maps
        /// to zero is no longer a precompile.
        package var movedPrecompiles: [Address: Address] = [:]
        /// Overrides the context's blob base fee.
        package var blobBaseFee: UInt256?

        package init() {}
    }

    /// Executes a transaction, and returns what it changes. The state is only read.
    ///
    /// This skips the checks of `apply`, such as those of the nonce, the sender's code, the base fee and the block's
    /// gas.
    package func execute(
        _ transaction: RecoveredTransaction, on state: inout WorldState, in context: BlockContext,
        config: ChainConfig, options: Options
    ) throws(ExecutionError) -> TransactionResult {
        TransactionResult(try TransactionRun(transaction, in: context, config: config, options).run(on: &state))
    }
}

extension EVMExecutor {
    public var limitsProposalTime: Bool { true }

    public func forNewBlock(within time: Duration, fillTime: Duration) -> any BlockExecutor {
        var executor = self
        executor.isLate = timer?(fillTime)
        executor.transactionTimeout = time
        executor.guaranteedGas = RecoveredTransaction.maxBoundingGas
        return executor
    }
}

/// The result of a transaction or system call, with state changes that are not yet applied.
struct TransactionEffect {
    var ending: Outcome.Ending
    var output: [UInt8]
    /// The gas used, after refunds.
    var gasUsed: UInt64
    /// The gas used before refunds, which the gas limit must cover.
    var gasBeforeRefunds: UInt64 = 0
    /// The execution gas and state gas that count toward the block's limits, from Amsterdam on (EIP-8037).
    var executionGas: UInt64 = 0
    var stateGas: UInt64 = 0
    var refund: UInt64 = 0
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
        settlement = GasSettlement(execution: effect.executionGas, state: effect.stateGas, refund: effect.refund)
        for record in effect.records {
            if record.original != nil, record.current == nil || record.isStorageCleared {
                removed.append(record.address)
            }
            if let change = AccountChange(record) { changes.append(change) }
        }
    }
}

extension AccountChange {
    /// Returns nil if the account was deleted or is unchanged.
    fileprivate init?(_ record: Journal.Record) {
        guard let current = record.current else { return nil }
        // A self-destructed account that keeps its balance (EIP-8246) is written as a new account.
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
