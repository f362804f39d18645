package import StarlingBlocks
package import StarlingConsensusAPI
import StarlingEthCrypto
package import StarlingExecution
import StarlingPrimitives
import StarlingRLP
package import StarlingStorage
import StarlingTrie

/// Builds blocks from the drafts of a consensus. It neither seals nor stores them.
package struct BlockBuilder: Sendable {
    /// The store with the parent and its state.
    package let chain: ChainStore
    /// The chain's config.
    package let config: ChainConfig
    /// The executor of transactions.
    package let executor: any BlockExecutor
    /// The gas limit that blocks approach, as far as the rules allow.
    package var targetGasLimit: UInt64
    /// Whether a parent's gas limit above `targetGasLimit` is kept.
    private var keepsHigherLimit: Bool = false
    package static let defaultGasLimit: UInt64 = 30_000_000

    /// The time limit for executing a block's transactions, if the executor supports one.
    package var transactionTime = Duration.seconds(1)

    /// Whether the block may have blob transactions. Something else, such as a beacon chain, must then store the blobs.
    package var takesBlobs = false

    /// Polled before each transaction. When it returns true, the block is finished without the rest.
    package var isCancelled: @Sendable () -> Bool = { false }

    /// The maximum size of all transactions in a block, in bytes. Drafts may only lower it.
    package static let maxTransactionBytes = BlockLimits.maxBuiltTransactionBytes

    /// The maximum number of executor failures per block. After that, the block is finished without further
    /// transactions.
    private static let maxFailures = 16

    /// Creates a builder for a chain.
    package init(
        chain: ChainStore, config: ChainConfig, executor: any BlockExecutor,
        targetGasLimit: UInt64 = 30_000_000
    ) {
        self.chain = chain
        self.config = config
        self.executor = executor
        self.targetGasLimit = targetGasLimit
    }

    /// - Parameter chosenGasLimit: the operator's target. With nil, the default applies, but a higher limit is never
    ///   lowered.
    package init(chain: ChainStore, config: ChainConfig, executor: any BlockExecutor, chosenGasLimit: UInt64?) {
        self.init(
            chain: chain, config: config, executor: executor, targetGasLimit: chosenGasLimit ?? Self.defaultGasLimit)
        keepsHigherLimit = chosenGasLimit == nil
    }

    /// Builds a block from the transactions in the given order. It leaves out those that can't be executed or don't
    /// fit, those at which the executor fails, and those with blobs unless `takesBlobs` is set.
    ///
    /// - Parameters:
    ///   - parent: the parent that the draft names.
    ///   - transactions: by descending profit, each sender's by ascending nonce. `draft.transactions` overrides them.
    /// - Throws: `nothingToSeal` if no transaction could be executed and the draft doesn't allow an empty block.
    /// - Complexity: executes every transaction at most once.
    package func build(
        on parent: ChainHead, transactions: [RecoveredTransaction], draft: BlockDraft
    ) throws(BuildError) -> BuiltBlock {
        var budget = BuildBudget(executor, time: transactionTime, fillTime: draft.maxExecutionTime)
        return try build(on: parent, transactions: transactions, draft: draft, budget: &budget)
    }

    func build(
        on parent: ChainHead, transactions: [RecoveredTransaction], draft: BlockDraft, budget: inout BuildBudget
    ) throws(BuildError) -> BuiltBlock {
        guard draft.parent == parent.hash else { throw .otherParent }
        var header = try self.header(on: parent.header, draft)
        var state: WorldState
        do throws(ExecutionError) {
            state = try WorldState(after: parent.hash, in: chain)
        } catch {
            throw .execution(error)
        }
        state.raiseCodeLimit()
        let context = BlockContext(header, author: draft.author)
        let executor = budget.executor
        do throws(ExecutionError) {
            try executor.begin(on: &state, in: context, config: config)
        } catch {
            throw .execution(error)
        }
        let chosen = try ChosenTransactions(
            draft, at: config.fork(number: header.number, time: header.timestamp), known: transactions)
        var content = try fill(chosen?.all ?? transactions, within: &budget, on: &state, in: context, draft)
        try chosen?.check(included: content.transactions, skipped: content.skipped)
        let withdrawals = header.withdrawalsRoot.map { _ in draft.withdrawals }
        guard draft.allowsEmptyBlock || !content.transactions.isEmpty else {
            throw content.skipped.hindrance.map(BuildError.execution) ?? .nothingToSeal
        }
        if header.blobGasUsed != nil { header.blobGasUsed = content.outcome.blobGasUsed }
        header.logsBloom = content.outcome.bloom
        header.transactionsRoot = OrderedTrie.root(of: content.transactions.map(\.encoded))
        let execution: BlockExecution
        do throws(ExecutionError) {
            try executor.end(
                &content.outcome, withdrawals: withdrawals ?? [], on: &state, in: context, config: config)
            execution = try BlockExecution(
                header, context: context, outcome: content.outcome, senders: content.senders, state: &state)
        } catch {
            throw .execution(error)
        }
        header.gasUsed = content.outcome.gasUsed
        header.requestsHash = content.outcome.requests.map(ExecutionRequests.hash)
        header.blockAccessListHash = content.outcome.accessList.map { Keccak256.hash($0) }
        header.receiptsRoot = execution.receiptsRoot
        header.stateRoot = execution.state.root
        let body = BlockBody(transactions: content.transactions, withdrawals: withdrawals)
        return BuiltBlock(
            block: Block(header: header, body: body), execution: execution, skipped: content.skipped)
    }

    /// The header fields that don't depend on the transactions.
    private func header(on parent: Header, _ draft: BlockDraft) throws(BuildError) -> Header {
        var header = Header()
        header.parentHash = draft.parent
        header.number = parent.number + 1
        header.timestamp = draft.timestamp
        header.difficulty = draft.difficulty
        header.beneficiary = draft.beneficiary
        header.nonce = draft.nonce
        header.mixHash = draft.mixHash
        header.extraData = draft.extraData
        let target: UInt64 = max(targetGasLimit, keepsHigherLimit ? parent.gasLimit : 0)
        header.gasLimit = GasRules.nextGasLimit(parent: parent, desired: target, config: config)
        if config.isActive(.london, number: header.number, time: header.timestamp) {
            guard let baseFee = GasRules.nextBaseFee(parent: parent, config: config) else { throw .baseFee }
            header.baseFeePerGas = baseFee
        }
        let fork = config.fork(number: header.number, time: header.timestamp)
        guard fork < .amsterdam || executor is EVMExecutor else { throw .unsupportedFork(fork) }
        if fork >= .shanghai { header.withdrawalsRoot = OrderedTrie.root(of: draft.withdrawals.map(\.rlp)) }
        if fork >= .cancun {
            header.blobGasUsed = 0
            header.excessBlobGas = BlobGas.nextExcess(parent: parent, time: header.timestamp, config: config) ?? 0
            header.parentBeaconBlockRoot = draft.parentBeaconBlockRoot
        }
        if fork >= .amsterdam { header.slotNumber = draft.slotNumber }
        return header
    }

    private struct Content {
        var transactions: [Transaction] = []
        var senders: [Address] = []
        var outcome = ExecutionOutcome()
        var skipped: [SkippedTransaction] = []
    }

    /// Executes the transactions that can be executed. A failed one doesn't change the state, so later ones of the
    /// same sender fail because of their nonces.
    private func fill(
        _ candidates: [RecoveredTransaction], within budget: inout BuildBudget, on state: inout WorldState,
        in context: BlockContext, _ draft: BlockDraft
    ) throws(BuildError) -> Content {
        var content = Content()
        var (bytes, failures) = (0, 0)
        let maxBytes = min(draft.maxTransactionBytes, Self.maxTransactionBytes)
        let maxBlobs = takesBlobs ? BlobGas.parameters(at: context.timestamp, config: config)?.max ?? 0 : 0
        let minGas = config.fork(number: context.number, time: context.timestamp).minTransactionGas
        for candidate in candidates
        where bytes + candidate.transaction.size <= maxBytes
            && (content.outcome.blobGasUsed + candidate.transaction.blobGas) / GasRules.gasPerBlob <= maxBlobs
        {
            let gasUsed = content.outcome.gasUsed
            let blockGas = state.separateBlockGas ?? gasUsed
            guard blockGas <= context.gasLimit, context.gasLimit - blockGas >= minGas,
                failures < Self.maxFailures, content.transactions.count < BlockLimits.maxTransactions, !isCancelled()
            else { break }
            guard let executor = budget.executor(for: candidate) else { continue }
            do throws(ExecutionError) {
                let receipt = try executor.apply(
                    candidate, on: &state, in: context, gasUsed: gasUsed, config: config)
                bytes += candidate.transaction.size
                content.transactions.append(candidate.transaction)
                content.senders.append(candidate.sender)
                content.outcome.add(candidate.transaction, receipt)
            } catch .state(let error) {
                throw .execution(.state(error))
            } catch .stateNotKept(let block) {
                throw .execution(.stateNotKept(block))
            } catch .malformedState(let address) {
                throw .execution(.malformedState(address))
            } catch .storage(let error) {
                throw .execution(.storage(error))
            } catch {
                if case .executorFailed = error { failures += 1 }
                if error == .timedOut { budget.recordTimeout(of: candidate) }
                content.skipped.append(SkippedTransaction(transaction: candidate.transaction, error: error))
            }
        }
        return content
    }
}
