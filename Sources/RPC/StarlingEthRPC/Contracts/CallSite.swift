import Applications
package import Chain
import EVM
package import Execution
package import Primitives
package import StarlingJSONRPC

/// Where calls are executed: the state after a block, and the block that they see, both as the client has changed them.
package struct CallSite {
    package let chain: ChainReader
    /// The block whose state it is.
    package let header: Header
    package var state: WorldState
    package var context: BlockContext
    /// The price of blob gas, if it isn't the one that follows from the context.
    var blobBaseFee: UInt256?
    /// As in `Environment.movedPrecompiles`.
    var precompiles: [Address: Address] = [:]
    /// Whether nonces count, and a call must pay the base fee, as in a block.
    var isValidating = false
    /// Whether a call has only as much execution gas as a transaction may have, because one will be sent in its place.
    var limitsExecutionGas: Bool = false
    /// As in `EVMExecutor.Options`.
    var blockHash: ((UInt64) throws(ExecutionError) -> Hash32)?
    /// Watches the calls that have no other tracer.
    var console: ConsoleTracer?
    package var limits: CallLimits

    /// - Throws: go-ethereum's errors if the block is unknown; which blocks have a state if its own isn't kept.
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

    /// What a call returns (eth_call).
    package mutating func output(of call: CallRequest) throws(RPCError) -> [UInt8] {
        let gasLimit = limits.gasLimit(of: call)
        let result: TransactionResult
        do throws(CallFailure) {
            result = try run(call, gasLimit: gasLimit)
        } catch {
            throw error.answer { "err: \($0) (supplied gas \(gasLimit))" }
        }
        return try result.ending.output()
    }

    /// Executes a call outside a block, and leaves the state as it is.
    ///
    /// If it pays nothing, contracts read that the block takes nothing, as in go-ethereum.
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
            site.configureDryRun(&options)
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
            site.configureDryRun(&options)
            return try EVMExecutor().perform(
                transaction, on: &site.state, in: site.context, config: site.config, options: options)
        }
    }

    private func configureDryRun(_ options: inout EVMExecutor.Options) {
        options.isDryRun = true
        if !limitsExecutionGas, !isValidating { options.maxExecutionGas = .max }
    }

    /// Executes a transaction of the chain again.
    package mutating func replay(
        _ transaction: RecoveredTransaction, _ tracer: (any BudgetedTracer)?
    ) throws(CallFailure) -> TransactionResult {
        if let result = try executeByApplication(transaction, tracer, isKept: true) { return result }
        return try execute(transaction, tracer) { (site, options) throws(ExecutionError) in
            try EVMExecutor().perform(
                transaction, on: &site.state, in: site.context, config: site.config, options: options)
        }
    }

    /// Executes a transaction of the chain again, and leaves the state as it is. Returns nil for an application transaction.
    package mutating func changes(of transaction: RecoveredTransaction) throws(CallFailure) -> TransactionChanges? {
        guard chain.applications?.isForApplication(transaction.transaction) != true else { return nil }
        return try execute(transaction, nil) { (site, options) throws(ExecutionError) in
            try EVMExecutor().changes(
                of: transaction, on: &site.state, in: site.context, config: site.config, options: options)
        }
    }

    /// Nil unless the transaction is an application's.
    ///
    /// - Parameter isKept: whether the state gets the changes.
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
        options.blockHash = blockHash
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
    /// What a call has returned.
    ///
    /// - Throws: go-ethereum's error if it has failed.
    package func output() throws(RPCError) -> [UInt8] {
        switch self {
        case .returned(let output): return output
        case .reverted(let output): throw .reverted(output)
        case .halted(let why): throw .failed(why)
        }
    }
}
