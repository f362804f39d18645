import StarlingBlocks
import StarlingEVM
import StarlingPrimitives

/// Executes one transaction on the EVM (Yellow Paper, section 6.2): buys the gas, runs the message, refunds the unused
/// gas, and pays the tip to the block's author.
struct TransactionRun {
    let transaction: Transaction
    let sender: Address
    private let context: BlockContext
    let options: EVMExecutor.Options
    private let environment: Environment
    let gas: GasPurchase

    private var fork: Fork { environment.fork }

    /// A transaction's gas amounts and prices.
    struct GasPurchase {
        var limit: UInt64
        var intrinsic: UInt64
        /// The calldata floor: the minimum gas charged (EIP-7623).
        var floor: UInt64
        /// The effective gas price in wei. `tip` is its part above the base fee.
        var price: UInt256
        var tip: UInt256
        var blobFee: UInt256
    }

    init(
        _ recovered: RecoveredTransaction, in context: BlockContext, config: ChainConfig, _ options: EVMExecutor.Options
    ) throws(ExecutionError) {
        (transaction, sender) = (recovered.transaction, recovered.sender)
        (self.context, self.options) = (context, options)
        var environment = Environment(context, config)
        let fork = environment.fork
        let baseFee = context.baseFee
        if let blobBaseFee = options.blobBaseFee { environment.blobBaseFee = blobBaseFee }
        let price = transaction.gasPrice(baseFee: baseFee)
        // Only a simulated call can offer less than the blob base fee.
        let blobPrice: UInt256 = min(environment.blobBaseFee, transaction.maxFeePerBlobGas ?? .zero)
        gas = GasPurchase(
            limit: transaction.gasLimit, intrinsic: transaction.intrinsicGas(at: fork, sender: sender),
            floor: transaction.floorDataGas(at: fork, sender: sender), price: price,
            tip: transaction.effectiveTip(baseFee: baseFee) ?? .zero,
            blobFee: blobPrice &* UInt256(transaction.blobGas))
        guard gas.limit >= gas.intrinsic else {
            throw .invalidTransaction(.intrinsicGasTooLow(required: gas.intrinsic))
        }
        guard gas.limit >= gas.floor else { throw .invalidTransaction(.floorDataGasTooLow(required: gas.floor)) }
        environment.origin = sender
        environment.gasPrice = price
        environment.blobHashes = transaction.blobHashes
        environment.movedPrecompiles = options.movedPrecompiles
        self.environment = environment
    }

    /// Executes the transaction without changing `state`.
    func run(on state: inout WorldState) throws(ExecutionError) -> TransactionEffect {
        let available = try state.account(sender)?.balance ?? .zero
        let cost = gas.price.multiplied(by: UInt256(gas.limit))?.adding(gas.blobFee)?.adding(transaction.value)
        guard let cost, cost <= available else {
            throw .insufficientFunds(required: cost ?? .max, balance: available)
        }
        return try StateLoan.with(&state, in: context) { (source) throws(Interruption) in
            try run(on: Journal(source, at: fork), options.cachesPrecompiles ? source : nil)
        }
    }

    private func run(
        on journal: Journal, _ precompileCache: (any PrecompileCache)?
    ) throws(Interruption) -> TransactionEffect {
        let account = try journal.account(sender) ?? Account()
        let price = gas.price &* UInt256(gas.limit) &+ gas.blobFee
        try journal.setBalance(account.balance &- price, of: sender)
        try journal.setNonce(account.nonce &+ 1, of: sender)
        if fork >= .berlin { warm(journal) }
        var machine = Machine(environment, journal)
        (machine.tracer, machine.isOver) = (options.tracer, options.isOver)
        machine.guaranteedGas = options.guaranteedGas
        (machine.maxPrecompileGas, machine.precompileCache) = (options.maxPrecompileGas, precompileCache)
        let message = Message(
            from: sender, to: transaction.to, value: transaction.value, input: Array(transaction.data),
            gas: gas.limit - gas.intrinsic)
        let outcome: Outcome
        if fork >= .amsterdam {
            outcome = try runWithStateGas(machine, message, nonce: account.nonce)
        } else {
            try authorize(on: journal)
            outcome = try machine.run(message)
        }
        let (gasUsed, beforeRefunds, refund) = try settle(outcome, on: journal)
        let stateGas = UInt64(max(0, outcome.stateGas.used))
        return TransactionEffect(
            ending: outcome.ending, output: outcome.output, gasUsed: gasUsed, gasBeforeRefunds: beforeRefunds,
            executionGas: max(beforeRefunds - min(stateGas, beforeRefunds), gas.floor), stateGas: stateGas,
            refund: refund, logs: journal.logs, records: journal.finish())
    }

    /// Marks the addresses and slots that are warm from the start (EIP-2929, EIP-2930, EIP-3651).
    private func warm(_ journal: Journal) {
        journal.warm(sender)
        if let recipient = transaction.to { journal.warm(recipient) }
        if fork >= .shanghai { journal.warm(context.author) }
        for address in Precompile.addresses(at: fork) { journal.warm(address) }
        for entry in transaction.accessList {
            journal.warm(entry.address)
            for slot in entry.storageKeys { journal.warm(UInt256(bigEndian: slot), of: entry.address) }
        }
    }

    /// Refunds the unused gas, and pays the tip.
    ///
    /// - Returns: the gas used after and before the refund, and the refund.
    private func settle(
        _ outcome: Outcome, on journal: Journal
    ) throws(Interruption) -> (used: UInt64, beforeRefunds: UInt64, refund: UInt64) {
        let usedAtMost = gas.limit - min(outcome.gasLeft + outcome.stateGas.left, gas.limit)
        // London lowered the refund cap from a half to a fifth of the gas used (EIP-3529).
        let refund = min(UInt64(max(0, journal.refund)), usedAtMost / (fork >= .london ? 5 : 2))
        let used = max(usedAtMost - refund, gas.floor)
        let payer = try journal.account(sender)?.balance ?? .zero
        try journal.setBalance(payer &+ gas.price &* UInt256(gas.limit - used), of: sender)
        // The author's account is touched even without a tip, unless the changes are discarded.
        guard !options.isDryRun || !gas.price.isZero else { return (used, max(usedAtMost, gas.floor), refund) }
        let author = try journal.account(context.author)?.balance ?? .zero
        try journal.setBalance(author &+ gas.tip &* UInt256(used), of: context.author)
        return (used, max(usedAtMost, gas.floor), refund)
    }
}

// MARK: - Authorizations (EIP-7702)

extension TransactionRun {
    /// The cost of an authorization for an existing and for a new account. The intrinsic gas includes the higher cost.
    private static let authorizationGas: (existing: Int64, new: Int64) = (12_500, 25_000)

    /// Applies the authorization list, before Amsterdam.
    private func authorize(on journal: Journal) throws(Interruption) {
        for authorization in transaction.authorizations {
            guard let authority = try valid(authorization, on: journal) else { continue }
            if try journal.account(authority) != nil {
                journal.refund += Self.authorizationGas.new - Self.authorizationGas.existing
            }
            try apply(authorization, of: authority, on: journal)
        }
    }

    /// Returns the authority that signed an authorization; nil if the authorization is invalid, and must be skipped.
    func valid(_ authorization: Authorization, on journal: Journal) throws(Interruption) -> Address? {
        // Thousands of signature recoveries may precede the first instruction.
        if options.guaranteedGas == 0, let isOver = options.isOver, isOver() { throw .cancelled }
        guard authorization.chainID.isZero || authorization.chainID == UInt256(environment.chainID),
            authorization.nonce < .max, let authority = try? authorization.authority()
        else { return nil }
        journal.warm(authority)
        let code = try journal.code(of: authority).bytes
        guard code.isEmpty || code.isDelegation else { return nil }
        return try journal.account(authority)?.nonce ?? 0 == authorization.nonce ? authority : nil
    }

    func apply(
        _ authorization: Authorization, of authority: Address, on journal: Journal
    ) throws(Interruption) {
        try journal.setNonce(authorization.nonce + 1, of: authority)
        // The zero address ends the delegation.
        let code = authorization.address.isZero ? [] : [UInt8].delegation(to: authorization.address)
        if try journal.code(of: authority).bytes != code { try journal.setCode(ContractCode(code), of: authority) }
    }
}

extension [UInt8] {
    private static let delegationPrefix: [UInt8] = [0xef, 0x01, 0x00]

    static func delegation(to address: Address) -> [UInt8] { delegationPrefix + address.bytes }

    /// The target of this delegation designator (EIP-7702); nil for ordinary code.
    var delegate: Address? { isDelegation ? Address(self[3...]) : nil }
}

extension Environment {
    init(_ context: BlockContext, _ config: ChainConfig) {
        self.init(config.fork(number: context.number, time: context.timestamp), chainID: config.chainID)
        hasFirstNetStores = fork == .constantinople && config.petersburgBlock.map { $0 > context.number } ?? false
        isAmsterdamDraft = config.isAmsterdamDraft(at: context.timestamp)
        number = context.number
        timestamp = context.timestamp
        gasLimit = context.gasLimit
        baseFee = context.baseFee ?? .zero
        blobBaseFee = context.blobBaseFee(config) ?? .zero
        author = context.author
        difficulty = context.randomness(config).map { UInt256(bigEndian: $0) } ?? context.difficulty
        slotNumber = context.slotNumber ?? 0
        maxCodeSize = config.contractSizeLimit.map { Int(clamping: $0) }
    }
}
