import StarlingBlocks
import StarlingConsensusAPI
import StarlingKeyValue
package import StarlingStorage

/// The in-memory view of a chain between two updates: its head, its checkpoints, and cached execution results.
package struct ChainTip: Sendable {
    /// The maximum number of cached results for blocks that were built or judged but not committed: the proposals of a
    /// few rounds.
    private static let maxExecutions: Int = 4
    /// After this many updates, about 64 slots, an unused `keptState` is released, with its snapshot of the database.
    private static let maxKeptAge: Int = 256

    package private(set) var head: ChainHead
    package private(set) var finality: Finalities
    /// The results of executing blocks that were built or judged since the head last changed.
    private(set) var executions: [BlockExecution] = []
    /// The state after the last block that was executed on a side branch.
    package private(set) var keptState: KeptState?
    /// The number of updates since that block.
    private var keptAge: Int = 0
    /// The state changes of the last executed block, kept until the state tables or the head reach its height.
    private(set) var pendingDiff: PendingDiff?

    package init(head: ChainHead, finality: Finalities) { (self.head, self.finality) = (head, finality) }

    /// Applies the result of an operation on the chain.
    ///
    /// - Parameter invalidatesState: whether the operation may have changed the stored state without importing a block.
    package mutating func apply(_ update: ChainUpdate, invalidatesState: Bool = false) {
        if let finality = update.finality { self.finality = finality }
        if let execution = update.execution { executions = executions.suffix(Self.maxExecutions - 1) + [execution] }
        keptAge = update.outcome.state == nil ? keptAge + 1 : 0
        keptState = invalidatesState || keptAge > Self.maxKeptAge ? nil : update.outcome.state ?? keptState
        if invalidatesState || update.outcome.hasLedState { pendingDiff = nil }
        // A child of the tables' block is the likelier next head, so a side branch doesn't displace its changes.
        if let new = update.outcome.pendingDiff, new.diff.hasNodes || pendingDiff?.diff.hasNodes != true {
            pendingDiff = new
        }
        guard let newHead = update.outcome.newHead else { return }
        head = newHead
        if update.outcome.droppedBlocks > 0 || pendingDiff?.block.number ?? 0 <= head.number { pendingDiff = nil }
        discardExecutions()
    }

    /// Discards the cached results of blocks that were built or judged.
    package mutating func discardExecutions() { executions = [] }
}

/// The newest blocks that were declared safe and finalized.
package struct Finalities: Sendable {
    package var safe: ChainHead?
    package var finalized: ChainHead?

    package init(safe: ChainHead? = nil, finalized: ChainHead? = nil) {
        (self.safe, self.finalized) = (safe, finalized)
    }

    init(reading store: ChainStore) throws(StorageError) {
        self.init(safe: try store.newest(.safe), finalized: try store.newest(.finalized))
    }
}
