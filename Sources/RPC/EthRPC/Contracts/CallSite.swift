import StarlingApplications
package import StarlingBlocks
package import StarlingExecution
package import StarlingJSONRPC
package import StarlingPrimitives

/// The environment in which calls are executed: a state and a block context, both with the client's overrides.
package struct CallSite {
    package let chain: ChainReader
    /// The header of the block whose post-state is used.
    package let header: Header
    package var state: WorldState
    package var context: BlockContext
    /// An override for the blob base fee; nil to derive it from `context`.
    var blobBaseFee: UInt256?
    /// The relocated precompiles; see `Environment.movedPrecompiles`.
    var precompiles: [Address: Address] = [:]
    /// Whether nonces and the base fee are enforced as in a real block (`validation` of `eth_simulateV1`).
    var isValidating = false
    /// Whether a transaction's execution gas limit (EIP-8037) applies, because the call stands for a real transaction.
    var limitsExecutionGas: Bool = false
    /// Collects the `console.log` messages of calls that have no other tracer.
    var console: ConsoleTracer?
    package var limits: CallLimits

    /// - Throws: go-ethereum's error if the block is unknown, or an error that names the available range of blocks if
    ///   its state isn't stored.
    package init(at selector: BlockSelector, _ chain: ChainReader, _ limits: CallLimits) throws(RPCError) {
        try self.init(after: try chain.header(selector), chain, limits)
    }

    package init(after header: Header, _ chain: ChainReader, _ limits: CallLimits) throws(RPCError) {
        self.chain = chain
        self.header = header
        self.limits = limits
        state = try chain.state(after: header)
        context = BlockContext(header, author: chain.author(header))
    }

    package var config: ChainConfig { chain.config }
    package var fork: Fork { config.fork(number: context.number, time: context.timestamp) }

    /// The most that a call may spend on execution. Further gas pays only for state growth (EIP-8037).
    var maxExecutionGas: UInt64 { limitsExecutionGas && fork >= .amsterdam ? Transaction.maxGasLimit : .max }

    /// - Throws: an internal error if the state can't be read.
    package mutating func account(_ address: Address) throws(RPCError) -> Account {
        do throws(ExecutionError) {
            return try state.account(address) ?? Account()
        } catch {
            throw .internalError("\(error)")
        }
    }

    package mutating func apply(_ block: BlockOverrides?, _ accounts: StateOverrides?) throws(RPCError) {
        if let block {
            try block.apply(to: &context)
            blobBaseFee = block.blobBaseFee
        }
        try accounts?.apply(to: &state, &precompiles, at: fork, within: limits)
    }

    /// Executes a call, and returns its output (`eth_call`).
    package mutating func output(of call: CallRequest) throws(RPCError) -> [UInt8] {
        let gasLimit = limits.gasLimit(of: call)
        let result: TransactionResult
        do throws(CallFailure) {
            result = try run(call, gasLimit: gasLimit)
        } catch {
            throw error.answer(cap: limits.cap(of: call)) { "err: \($0) (supplied gas \(gasLimit))" }
        }
        return try result.ending.output(note: note(of: limits.cap(of: call), for: result, call, gasLimit: gasLimit))
    }

    /// Executes a call without changing the state.
    ///
    /// If the call's gas price is zero, contracts see a base fee of zero, as in go-ethereum. The same holds for blob
    /// fees.
    package mutating func run(
        _ call: CallRequest, gasLimit: UInt64, _ tracer: (any BudgetedTracer)? = nil
    ) throws(CallFailure) -> TransactionResult {
        let prices = (context.baseFee, blobBaseFee)
        defer { (context.baseFee, blobBaseFee) = prices }
        if context.baseFee != nil, call.price(baseFee: context.baseFee).isZero { context.baseFee = .zero }
        if call.blobHashes != nil, call.maxFeePerBlobGas?.isZero ?? true { blobBaseFee = .zero }
        let transaction = try checked(call, nonce: call.nonce ?? 0, gasLimit: gasLimit)
        if let result = try executeByApplication(transaction, tracer) { return result }
        return try execute(transaction, tracer) { (site, options) throws(ExecutionError) in
            options.isDryRun = true
            options.maxExecutionGas = site.maxExecutionGas
            return try EVMExecutor().execute(
                transaction, on: &site.state, in: site.context, config: site.config, options: options)
        }
    }

    /// Executes a call as the next transaction of a simulated block.
    package mutating func append(
        _ call: CallRequest, nonce: UInt64, gasLimit: UInt64, _ tracer: any BudgetedTracer
    ) throws(CallFailure) -> TransactionResult {
        let transaction = try checked(call, nonce: nonce, gasLimit: gasLimit)
        if let result = try executeByApplication(transaction, tracer, isKept: true) { return result }
        return try execute(transaction, tracer) { (site, options) throws(ExecutionError) in
            options.maxExecutionGas = site.maxExecutionGas
            return try EVMExecutor().perform(
                transaction, on: &site.state, in: site.context, config: site.config, options: options)
        }
    }

    /// Re-executes a mined transaction, and applies its changes to the state.
    package mutating func replay(
        _ transaction: RecoveredTransaction, _ tracer: (any BudgetedTracer)?
    ) throws(CallFailure) -> TransactionResult {
        if let result = try executeByApplication(transaction, tracer, isKept: true) { return result }
        return try execute(transaction, tracer) { (site, options) throws(ExecutionError) in
            try EVMExecutor().perform(
                transaction, on: &site.state, in: site.context, config: site.config, options: options)
        }
    }

    /// Re-executes a mined transaction, and returns its changes without applying them; nil for an application
    /// transaction.
    package mutating func changes(of transaction: RecoveredTransaction) throws(CallFailure) -> TransactionChanges? {
        guard chain.applications?.isForApplication(transaction.transaction) != true else { return nil }
        return try execute(transaction, nil) { (site, options) throws(ExecutionError) in
            try EVMExecutor().changes(
                of: transaction, on: &site.state, in: site.context, config: site.config, options: options)
        }
    }

    /// Executes a transaction that is addressed to an application (docs/guides/applications.md); nil for any other.
    ///
    /// - Parameter isKept: whether to apply the changes to the state.
    private mutating func executeByApplication(
        _ transaction: RecoveredTransaction, _ tracer: (any BudgetedTracer)?, isKept: Bool = false
    ) throws(CallFailure) -> TransactionResult? {
        guard let applications = chain.applications, applications.isForApplication(transaction.transaction) else {
            return nil
        }
        guard tracer == nil else {
            throw .failed(.failed("an application transaction doesn't run on the EVM, and can't be traced"))
        }
        return try execute(transaction, nil) { (site, _) throws(ExecutionError) in
            let (context, config) = (site.context, site.config)
            let result = try applications.execute(transaction, on: &site.state, in: context, gasUsed: 0, config: config)
            if isKept { try site.state.apply(result.changes) }
            return result
        }
    }

    private mutating func execute<Value>(
        _ transaction: RecoveredTransaction, _ tracer: (any BudgetedTracer)?,
        _ body: (inout CallSite, inout EVMExecutor.Options) throws(ExecutionError) -> Value
    ) throws(CallFailure) -> Value {
        var options = EVMExecutor.Options()
        options.tracer = tracer ?? console
        options.movedPrecompiles = precompiles
        options.blobBaseFee = blobBaseFee
        options.maxPrecompileGas = limits.maxPrecompileGas
        let limits = limits
        return try limits.run(within: tracer?.budget) { (isOver) throws(ExecutionError) in
            options.isOver = isOver
            try (tracer as? any ResultTracer)?.begin(transaction, on: &state, in: context, until: isOver)
            return try body(&self, &options)
        }
    }
}

extension TransactionResult.Ending {
    /// Returns the call's output.
    ///
    /// - Throws: go-ethereum's error if the call has reverted or halted, with `note` at the end of its message.
    package func output(note: String = "") throws(RPCError) -> [UInt8] {
        switch self {
        case .returned(let output): return output
        case .reverted(let output): throw .reverted(output, note: note)
        case .halted(let why): throw .failed(why + note)
        }
    }
}
