public import StarlingBlocks
public import StarlingExecution
public import StarlingPrimitives

/// The executor of a chain with applications. It routes each transaction to its application, or else to a contract
/// executor.
public struct ApplicationExecutor: ContractExecutor {
    /// Executes the transactions that belong to no application.
    package let contracts: any ContractExecutor
    /// `contracts`, or its time-limited variant while this node builds a block.
    private var blocks: any BlockExecutor
    private var runs: [Address: ApplicationRun] = [:]
    /// Returns whether the time for building the current block has run out.
    private var isLate: (@Sendable () -> Bool)?

    /// - Parameters:
    ///   - applications: at least those that the genesis names; others are ignored. If two have the same name, the
    ///     first is used.
    ///   - contracts: executes all other transactions.
    /// - Throws: `missing`, `unsupportedFork`.
    public init(
        _ applications: [any Application], genesis: Genesis, contracts: any ContractExecutor = EVMExecutor()
    ) throws(ApplicationSetupError) {
        self.contracts = contracts
        blocks = contracts
        guard genesis.config.amsterdamTime == nil else { throw .unsupportedFork(.amsterdam) }
        for name in genesis.applications {
            guard let application = applications.first(where: { $0.name == name }),
                let address = Address(application: name)
            else { throw .missing(name) }
            runs[address] = ApplicationRun(application: application, address: address)
        }
    }

    /// The chain's applications, by ascending name.
    package var names: [(name: String, address: Address)] {
        runs.map { (name: $0.value.application.name, address: $0.key) }.sorted { $0.name < $1.name }
    }

    /// Whether this is the address of one of the chain's applications.
    package func hasApplication(at address: Address) -> Bool { runs[address] != nil }

    /// Whether an application executes this transaction.
    package func isForApplication(_ transaction: Transaction) -> Bool { run(of: transaction) != nil }

    /// Queries an application on a state.
    ///
    /// - Parameter gas: the query's gas limit.
    /// - Returns: `returned` with the response, `reverted` with the application's reason as `Error(string)`, or
    ///   `halted`.
    /// - Throws: `refused` if the chain has no such application; `executorFailed`; errors of the state.
    public func query(
        _ name: String, _ request: [UInt8], on state: inout WorldState, in context: BlockContext,
        gas: UInt64 = 200_000_000
    ) throws(ExecutionError) -> TransactionResult.Ending {
        guard let run = Address(application: name).flatMap({ runs[$0] }) else {
            throw .refused("this chain has no application \(name)")
        }
        return try run.query(request, on: &state, in: context, gas: gas)
    }

    public func execute(
        _ transaction: RecoveredTransaction, on state: inout WorldState, in context: BlockContext,
        gasUsed: UInt64, config: ChainConfig
    ) throws(ExecutionError) -> TransactionResult {
        let executor: any ContractExecutor = if let run = run(of: transaction.transaction) { run } else { contracts }
        return try executor.execute(transaction, on: &state, in: context, gasUsed: gasUsed, config: config)
    }

    public func apply(
        _ transaction: RecoveredTransaction, on state: inout WorldState, in context: BlockContext,
        gasUsed: UInt64, config: ChainConfig
    ) throws(ExecutionError) -> Receipt {
        guard let run = run(of: transaction.transaction) else {
            return try blocks.apply(transaction, on: &state, in: context, gasUsed: gasUsed, config: config)
        }
        if (isLate ?? state.deadline?.check(timedBy: contracts.underlyingEVM))?() == true { throw .blockTimeOver }
        return try run.apply(transaction, on: &state, in: context, gasUsed: gasUsed, config: config)
    }

    public func check(
        _ transaction: RecoveredTransaction, on state: inout WorldState, in context: BlockContext, config: ChainConfig
    ) throws(ExecutionError) {
        try contracts.check(transaction, on: &state, in: context, config: config)
        guard let run = transaction.transaction.to.flatMap({ runs[$0] }) else { return }
        guard isForApplication(transaction.transaction) else {
            throw .refused("\(run.application.name): an application accepts no ether, blobs or authorizations")
        }
        try run.admit(transaction, on: &state, in: context, config: config)
    }

    public func callAsSystem(
        _ contract: Address, _ input: [UInt8], on state: inout WorldState, in context: BlockContext, config: ChainConfig
    ) throws(ExecutionError) -> TransactionResult {
        try blocks.callAsSystem(contract, input, on: &state, in: context, config: config)
    }

    public func forNewBlock(within time: Duration) -> any BlockExecutor {
        limited(to: time, contracts.forNewBlock(within: time))
    }

    public var limitsProposalTime: Bool { true }

    public var contractEVM: EVMExecutor? { contracts.contractEVM }

    public func forNewBlock(within time: Duration, fillTime: Duration) -> any BlockExecutor {
        // Ignore `fillTime` with plugins: one that hangs could use it up before any contract runs.
        let hasPlugins = runs.values.contains { $0.application is any RemoteApplication }
        return limited(
            to: hasPlugins ? time : fillTime,
            contracts.forNewBlock(within: time, fillTime: hasPlugins ? time : fillTime))
    }

    private func limited(to time: Duration, _ blocks: any BlockExecutor) -> any BlockExecutor {
        var executor = self
        executor.blocks = blocks
        executor.isLate = contracts.underlyingEVM?.timer?(time)
        executor.runs = runs.mapValues { run in
            guard let remote = run.application as? any RemoteApplication else { return run }
            // Each plugin gets only a share of the time, so that one that hangs leaves time for other transactions.
            return ApplicationRun(
                application: remote.forNewBlock(within: time / (runs.count + 1)), address: run.address)
        }
        return executor
    }

    /// Returns the application that executes a transaction, if any. A transaction with ether, blobs or authorizations
    /// has none: it calls the account's code, which reverts.
    private func run(of transaction: Transaction) -> ApplicationRun? {
        guard transaction.value.isZero, transaction.type != .blob, transaction.type != .setCode else { return nil }
        return transaction.to.flatMap { runs[$0] }
    }
}
