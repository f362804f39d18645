public import StarlingBlocks
public import StarlingPrimitives
import StarlingTrie

/// The properties of a block that its transactions depend on.
public struct BlockContext: Hashable, Sendable {
    /// The block number.
    public var number: UInt64
    /// Seconds since the Unix epoch.
    public var timestamp: UInt64
    /// The gas limit of the block.
    public var gasLimit: UInt64
    /// The base fee in wei per unit of gas; nil before London (EIP-1559).
    public var baseFee: UInt256?
    /// The account that gets the tips. In Clique this is the signer, not the header's beneficiary.
    public var author: Address
    /// The header's difficulty, which contracts can read.
    public var difficulty = UInt256.zero
    /// The value of PREVRANDAO (EIP-4399), from the header's mix hash. It is nil if the difficulty isn't zero, because
    /// the mix hash may then be part of the seal.
    public var randomness: Hash32?
    /// The parent's hash, which selects the branch that BLOCKHASH reads.
    public var parentHash = Hash32()
    /// The header's excess blob gas, which determines the blob base fee (EIP-4844); nil before Cancun.
    public var excessBlobGas: UInt64?
    /// The root of the parent beacon block, which contracts can read (EIP-4788); nil before Cancun.
    public var parentBeaconBlockRoot: Hash32?
    /// The beacon chain's slot, which contracts can read (EIP-7843); nil before Amsterdam.
    package var slotNumber: UInt64?
    /// The block's ommers, used only for rewards. It is nil if the executor pays no reward: on chains without Ethash,
    /// after the merge, or if the caller pays the reward itself.
    package var ommers: [Ommer]?

    public init(number: UInt64, timestamp: UInt64, gasLimit: UInt64, baseFee: UInt256?, author: Address) {
        self.number = number
        self.timestamp = timestamp
        self.gasLimit = gasLimit
        self.baseFee = baseFee
        self.author = author
    }

    /// Creates the context of the block with this header.
    public init(_ header: Header, author: Address) {
        self.init(
            number: header.number, timestamp: header.timestamp, gasLimit: header.gasLimit,
            baseFee: header.baseFeePerGas, author: author)
        difficulty = header.difficulty
        randomness = header.difficulty.isZero ? header.mixHash : nil
        parentHash = header.parentHash
        excessBlobGas = header.excessBlobGas
        parentBeaconBlockRoot = header.parentBeaconBlockRoot
        slotNumber = header.slotNumber
    }

    /// Creates the context of a block.
    package init(_ block: Block, author: Address, config: ChainConfig) {
        self.init(block.header, author: author)
        guard config.usesEthash, !block.header.difficulty.isZero else { return }
        ommers = block.body.ommers.map { Ommer(author: $0.beneficiary, number: $0.number) }
    }

    /// Returns the value of PREVRANDAO; nil if that opcode is still DIFFICULTY.
    ///
    /// A chain without proof of stake has no RANDAO. As in Besu, the opcode then returns a constant from Shanghai on:
    /// the fixed mix hash of QBFT and IBFT 2, or zero on other chains, whose mix hash may be part of the seal.
    package func randomness(_ config: ChainConfig) -> Hash32? {
        if let randomness { return randomness }
        guard config.isActive(.shanghai, number: number, time: timestamp) else { return nil }
        return config.isBFT ? .bftMixHash : .zero
    }

    /// The price of a unit of blob gas in wei; nil before Cancun, and if the genesis file doesn't have the parameters.
    public func blobBaseFee(_ config: ChainConfig) -> UInt256? {
        excessBlobGas.flatMap { BlobGas.price(excess: $0, at: timestamp, config: config) }
    }
}

/// A transaction with its sender. Recovering the sender from the signature takes about 40 microseconds.
public struct RecoveredTransaction: Hashable, Sendable {
    /// The transaction.
    public var transaction: Transaction
    /// The account that signed it.
    public var sender: Address

    /// Creates a transaction whose sender is already known. The sender isn't checked.
    public init(_ transaction: Transaction, sender: Address) {
        self.transaction = transaction
        self.sender = sender
    }

    /// Recovers the sender from the signature.
    ///
    /// - Parameter fork: signatures with a high `s` are valid only before Homestead (EIP-2).
    /// - Throws: `invalidTransaction` if no public key can be recovered.
    public init(recovering transaction: Transaction, at fork: Fork = .homestead) throws(ExecutionError) {
        do throws(ChainError) {
            self.init(transaction, sender: try transaction.sender(allowsHighS: fork < .homestead))
        } catch {
            throw .invalidTransaction(error)
        }
    }
}

/// The result of executing a block, except for the new state.
public struct ExecutionOutcome: Hashable, Sendable {
    /// One receipt per transaction, in order.
    public var receipts: [Receipt] = []
    /// The gas used by all transactions. From Amsterdam on, `end` sets it to the larger of execution gas and state gas.
    public var gasUsed: UInt64 = 0
    /// The union of the receipts' blooms.
    public var bloom = Bloom()
    /// The blob gas of all transactions (EIP-4844).
    public var blobGasUsed: UInt64 = 0
    /// The execution requests, each prefixed with its type byte (EIP-7685); nil before Prague.
    public var requests: [[UInt8]]?
    /// The RLP of the block access list (EIP-7928); nil before Amsterdam.
    package var accessList: [UInt8]?
    /// Whether the access list has more addresses and slots than the block's gas limit allows (EIP-7928).
    package var isAccessListTooLarge: Bool = false

    /// Creates the outcome of a block without transactions.
    public init() {}

    /// Adds the next transaction with its receipt.
    public mutating func add(_ transaction: Transaction, _ receipt: Receipt) {
        gasUsed = receipt.cumulativeGasUsed
        blobGasUsed += transaction.blobGas
        if !receipt.logs.isEmpty { bloom.formUnion(receipt.bloom) }
        receipts.append(receipt)
    }

    /// The `receiptsRoot` of the block's header.
    public var receiptsRoot: Hash32 {
        // Encoding a receipt hashes its logs for the bloom.
        OrderedTrie.root(
            of: ParallelLoop.current.get().map(count: receipts.count, chunkSize: 128) { receipts[$0].consensusEncoding }
        )
    }
}

/// Executes transactions. To plug in a virtual machine, implement the simpler `ContractExecutor`.
///
/// An executor has no state of its own. Everything that it reads and writes is in its arguments.
public protocol BlockExecutor: Sendable {
    /// Executes a transaction and returns its receipt. Afterwards its changes can't be rolled back.
    ///
    /// - Parameter gasUsed: the gas used by the block's previous transactions.
    /// - Throws: the reason why the transaction can't be at this position in the block; the state is then unchanged.
    func apply(
        _ transaction: RecoveredTransaction, on state: inout WorldState, in context: BlockContext,
        gasUsed: UInt64, config: ChainConfig
    ) throws(ExecutionError) -> Receipt

    /// Checks whether the transaction may be executed on this state or a later one. The checks are those of `apply`,
    /// except that the nonce may be above the account's, and the fee cap below the base fee. The transaction pool calls
    /// this before it adds a transaction.
    func check(
        _ transaction: RecoveredTransaction, on state: inout WorldState, in context: BlockContext, config: ChainConfig
    ) throws(ExecutionError)

    /// Executes a system call and returns its changes, without applying them.
    ///
    /// Blocks make system calls from Cancun on (EIP-4788). The caller is `SystemContracts.caller`. The call has 30
    /// million gas, which is free and doesn't count toward the block's gas.
    ///
    /// - Throws: as `ContractExecutor.execute`; `contractCall`, the default, if this executor has no EVM.
    func callAsSystem(
        _ contract: Address, _ input: [UInt8], on state: inout WorldState, in context: BlockContext, config: ChainConfig
    ) throws(ExecutionError) -> TransactionResult

    /// Returns the executor for building a block under a time limit. It may refuse transactions that take too long,
    /// whose senders then pay nothing. The default is this executor, without a limit.
    ///
    /// - Parameter time: how long all of the block's transactions together should take.
    func forNewBlock(within time: Duration) -> any BlockExecutor

    /// Returns the executor for a block in which no transaction starts after `fillTime`. A transaction is abandoned after
    /// `time`, but not before it has used `RecoveredTransaction.maxBoundingGas`. The default ignores `fillTime`.
    func forNewBlock(within time: Duration, fillTime: Duration) -> any BlockExecutor

    /// Whether a validator also checks proposals with `forNewBlock(within:)`, if gas doesn't bound their execution. The
    /// default is false.
    var limitsProposalTime: Bool { get }

    /// The built-in EVM that this executor wraps. The default is nil.
    ///
    /// Return it only if every transaction that this executor accepts has the same result as in that EVM, and `check` never blocks.
    /// The node then uses the built-in EVM directly to prefetch state, and for JSON-RPC calls, gas estimates and traces.
    /// Importing and building blocks always use this executor's own `apply` and `callAsSystem`.
    var underlyingEVM: EVMExecutor? { get }

    /// The built-in EVM, if it runs this executor's contracts. Unlike `underlyingEVM`, which is the default, it may not run
    /// all transactions.
    var contractEVM: EVMExecutor? { get }
}

extension BlockExecutor {
    public var underlyingEVM: EVMExecutor? { nil }

    public func forNewBlock(within time: Duration) -> any BlockExecutor { self }

    public func forNewBlock(within time: Duration, fillTime: Duration) -> any BlockExecutor {
        forNewBlock(within: time)
    }

    public var limitsProposalTime: Bool { false }

    public var contractEVM: EVMExecutor? { underlyingEVM }

    public func callAsSystem(
        _ contract: Address, _ input: [UInt8], on state: inout WorldState, in context: BlockContext, config: ChainConfig
    ) throws(ExecutionError) -> TransactionResult { throw .contractCall(contract) }

    /// Executes a block: `begin`, its transactions in order, `end`.
    ///
    /// - Throws: `inTransaction`, or the errors of `begin` and `end`; the state is then undefined.
    public func execute(
        _ transactions: [RecoveredTransaction], withdrawals: [Withdrawal] = [], on state: inout WorldState,
        in context: BlockContext, config: ChainConfig
    ) throws(ExecutionError) -> ExecutionOutcome {
        try execute(count: transactions.count, withdrawals: withdrawals, on: &state, in: context, config: config) {
            transactions[$0]
        }
    }

    /// Executes a block whose transactions are obtained one at a time.
    package func execute(
        count: Int, withdrawals: [Withdrawal], on state: inout WorldState, in context: BlockContext,
        config: ChainConfig, transactionAt: (Int) throws(ExecutionError) -> RecoveredTransaction
    ) throws(ExecutionError) -> ExecutionOutcome {
        var outcome = ExecutionOutcome()
        outcome.receipts.reserveCapacity(count)
        try begin(on: &state, in: context, config: config)
        for index in 0..<count {
            do throws(ExecutionError) {
                let next: RecoveredTransaction = try transactionAt(index)
                let receipt: Receipt = try apply(
                    next, on: &state, in: context, gasUsed: outcome.gasUsed, config: config)
                outcome.add(next.transaction, receipt)
            } catch {
                throw .inTransaction(index: index, error)
            }
        }
        try end(&outcome, withdrawals: withdrawals, on: &state, in: context, config: config)
        return outcome
    }

    /// Recovers the senders of a block's transactions, and executes the block.
    ///
    /// - Throws: also `inTransaction` with `invalidTransaction`.
    public func execute(
        _ body: BlockBody, on state: inout WorldState, in context: BlockContext, config: ChainConfig
    ) throws(ExecutionError) -> ExecutionOutcome {
        let fork = config.fork(number: context.number, time: context.timestamp)
        let recovery: SenderRecovery = SenderRecovery(body.transactions, at: fork)
        defer { recovery.cancel() }
        return try execute(
            count: recovery.count, withdrawals: body.withdrawals ?? [], on: &state, in: context, config: config,
            transactionAt: recovery.transaction(at:))
    }
}

extension ChainConfig {
    /// Whether empty accounts are removed after the transaction that touched them (EIP-161).
    func removesEmptyAccounts(in context: BlockContext) -> Bool {
        fork(number: context.number, time: context.timestamp) >= .spuriousDragon
    }
}
