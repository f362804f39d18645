package import StarlingBlocks
package import StarlingConsensusAPI
package import StarlingPrimitives
package import StarlingStorage

/// The result of an import. If a block fails, the blocks before it stay imported.
package struct ImportOutcome: Sendable {
    /// The blocks that are in the store now, in the given order, including those that the store already had.
    package var imported: [ChainHead] = []
    /// The number of `imported` blocks that the store already had. Their given bodies were not checked.
    package var knownCount = 0
    /// The new head of the chain; nil if the head is the same.
    package var newHead: ChainHead?
    /// The number of blocks that left the canonical chain.
    package var droppedBlocks = 0
    /// The transactions that left the canonical chain with their blocks, without those that another block includes
    /// now, by ascending block number. A pool adds them again. At most `maxDroppedTransactions`.
    package var droppedTransactions: [Transaction] = []
    /// The transactions of blocks that joined the canonical chain, by ascending block number. A pool removes them.
    /// Once a reorganization has listed `maxDroppedTransactions`, it omits those of further blocks, except the new head's.
    package var addedTransactions: [Transaction] = []
    /// The failure at which the import stopped; nil if all blocks were imported.
    package var failure: ImportFailure?
    /// The conflict with a final block that has caused the failure.
    package var conflict: FinalityConflict?
    /// The number of the finalized block that has left the chain (`ChainImporter.mayLeaveFinalized`).
    package var abandonedFinalized: UInt64?
    /// The time limit that has caused the failure.
    package var timeout: ImportTimeout?
    /// The state after the last block that was executed on a side branch, for the next import.
    package var state: KeptState?
    /// The state changes of the last block that was executed and didn't become the head.
    var pendingDiff: PendingDiff?
    /// Whether the state tables have moved ahead of the chain, which makes an earlier `pendingDiff` obsolete.
    var hasLedState: Bool = false
    /// The new values of the accounts that may differ between the old and the new head. Nil unless the import was a
    /// single executed block on top of the old head.
    package var changedAccounts: [Address: Account]?

    /// The maximum number of `droppedTransactions`. Further ones are lost, which leaves nonce gaps for their senders.
    package static let maxDroppedTransactions = 65_536

    /// Creates the outcome of an import without blocks.
    package init() {}
}

/// The block at which an import stopped.
package struct ImportFailure: Error, Hashable, Sendable {
    /// The index of the block in the given array.
    package var index: Int
    /// The reason why it was not imported.
    package var error: ImportError

    package init(index: Int, error: ImportError) {
        self.index = index
        self.error = error
    }
}
