public import StarlingBlocks
public import StarlingExecution

/// A block without its seal, and the transactions that could not be included.
public struct BuiltBlock: Sendable {
    /// The block.
    public var block: Block
    /// The execution result, which lets the import of the sealed block skip execution.
    public var execution: BlockExecution
    /// The transactions that couldn't be executed. Those that didn't fit are neither here nor in the block.
    public var skipped: [SkippedTransaction]

    package init(block: Block, execution: BlockExecution, skipped: [SkippedTransaction]) {
        (self.block, self.execution, self.skipped) = (block, execution, skipped)
    }

    /// The receipts of the block's transactions.
    public var receipts: [Receipt] { execution.outcome.receipts }
    /// The block's execution requests, each prefixed with its type (EIP-7685); nil before Prague.
    public var requests: [[UInt8]]? { execution.outcome.requests }

    /// The executor failure that excluded possibly valid transactions; nil if there was none.
    package var hindrance: ExecutionError? { skipped.hindrance }
}

/// A transaction that couldn't be included, and the reason.
public struct SkippedTransaction: Hashable, Sendable {
    /// The transaction.
    public var transaction: Transaction
    /// The reason why it couldn't be executed.
    public var error: ExecutionError

    package init(transaction: Transaction, error: ExecutionError) {
        (self.transaction, self.error) = (transaction, error)
    }
}

extension [SkippedTransaction] {
    /// The first failure of the executor; nil if there was none.
    package var hindrance: ExecutionError? {
        first { if case .executorFailed = $0.error { true } else { false } }?.error
    }
}

/// The reason why no block was built.
public enum BuildError: Error, Hashable, Sendable {
    /// The draft names another parent.
    case otherParent
    /// No transaction could be executed, and the draft doesn't allow an empty block.
    case nothingToSeal
    /// Blocks of this fork can't be built here.
    case unsupportedFork(Fork)
    /// The base fee can't be computed from the parent.
    case baseFee
    /// The parent isn't in the store.
    case unknownParent
    /// Too many requests from the consensus engine are pending.
    case queueFull
    /// The state can't be read, or one of `BlockDraft.transactions` can't be included (`inTransaction`).
    case execution(ExecutionError)
}

extension BuildError: CustomStringConvertible {
    /// One sentence for the user.
    public var description: String {
        switch self {
        case .otherParent: "the head changed while the block was being built"
        case .nothingToSeal: "there are no transactions, and an empty block isn't due"
        case .unsupportedFork(let fork):
            "can't build blocks of the \(fork) fork: from Amsterdam on, the executor must be an unwrapped EVMExecutor"
        case .baseFee: "the base fee can't be computed from the parent"
        case .unknownParent: "the parent is unknown"
        case .queueFull: "too many requests from the consensus engine are queued"
        case .execution(.inTransaction(let index, .refused(let why))): "can't include transaction \(index), \(why)"
        case .execution(let error): "\(error)"
        }
    }
}
